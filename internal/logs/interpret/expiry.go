package interpret

import (
	"time"

	"locksim/internal/logs/oplog"
)

// slowestReply bounds how long before its return a blocking acquire is taken to have been granted.
const slowestReply = int64(time.Second)

// SilentExpiries returns, by grant, when its lease expired if nothing was logged under it afterwards,
// and otherwise 0. Such a holder may have been killed, or may have left its lock to expire.
func (h *Holds) SilentExpiries() []int64 {
	expiries := make([]int64, len(h.log.Operations))
	var logEnd int64
	for i := range h.log.Operations {
		o, grant := &h.log.Operations[i], h.Links[i].Grant
		logEnd = max(logEnd, o.To)
		switch {
		case grant == oplog.None || o.Verb == oplog.Exit:
		case o.Grants() && h.LeaseOf(o, grant) > 0:
			expiries[grant] = max(o.To, max(o.From, o.To-slowestReply)+min(int64(h.LeaseOf(o, grant)), StillHeld))
		case o.To > expiries[grant]:
			expiries[grant] = 0
		}
	}
	for grant, expiry := range expiries {
		if expiry > 0 && expiry > min(logEnd, h.EndOf(int32(grant))) {
			expiries[grant] = 0
		}
	}
	return expiries
}

// expires reports whether the belief in a grant ends with its lease.
func (h *Holds) expires(grant int32) bool { return h.expiries != nil && h.expiries[grant] > 0 }
