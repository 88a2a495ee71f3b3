package logbook

import "time"

// slowestReply bounds how long before its return a blocking acquire is taken to have been granted.
const slowestReply = int64(time.Second)

// silentExpiries returns, by grant, when its lease expired if nothing was logged under it afterwards,
// and otherwise 0. Such a holder may have been killed, or may have left its lock to expire.
func (c *converter) silentExpiries() []int64 {
	expiries := make([]int64, len(c.operations))
	var logEnd int64
	for i := range c.operations {
		o, grant := &c.operations[i], c.links[i].grant
		logEnd = max(logEnd, o.to)
		switch {
		case grant == none || o.verb == exit:
		case o.grants() && c.leaseOf(o, grant) > 0:
			expiries[grant] = max(o.to, max(o.from, o.to-slowestReply)+min(int64(c.leaseOf(o, grant)), stillHeld))
		case o.to > expiries[grant]:
			expiries[grant] = 0
		}
	}
	for grant, expiry := range expiries {
		if expiry > 0 && expiry > min(logEnd, c.endOf(int32(grant))) {
			expiries[grant] = 0
		}
	}
	return expiries
}

// expires reports whether the belief in a grant ends with its lease.
func (c *converter) expires(grant int32) bool { return c.expiries != nil && c.expiries[grant] > 0 }

// SilentHolder returns a process that is blamed for one of the incidents under r although it logs
// nothing under its grant once the lease has expired. It returns "" if there is none.
func (l *Log) SilentHolder(r Reading, incidents []Incident) string {
	if r.Expire || len(incidents) == 0 {
		return ""
	}
	expiries := l.newConverter(r).silentExpiries()
	for _, in := range incidents {
		for _, grant := range in.grants {
			if expiries[grant] > 0 && expiries[grant] <= int64(in.From) {
				return l.names[l.operations[grant].process]
			}
		}
	}
	return ""
}
