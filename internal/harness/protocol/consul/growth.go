package consul

import (
	"slices"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// This file reports what does harm only with more waiters or more keys than a run has.

// checkAge is for a request that names a session. The servers wait for twice the TTL, which hides one rival's turn.
func (c *conn) checkAge(id string) {
	isOverdrawn := c.Client.Role() == protocol.Subject && c.cluster.sessions[id].IsOverdrawn(c.Client.Process().World().Now())
	behaviours.CheckIf(isOverdrawn && !c.mayBeDelayed(), c.everywhere(), agedSession)
}

// mayBeDelayed reports whether the run has done more than to disturb the client's rivals.
func (c *conn) mayBeDelayed() bool {
	log := c.Client.Log()
	mayDelay := func(e history.Event) bool {
		isRival := func(q *evidence.Request) bool { return q.Client == e.Who && q.Client != c.agent() }
		return e.Kind == history.Fault && !slices.ContainsFunc(log.Requests, isRival)
	}
	return slices.ContainsFunc(c.Client.Process().World().History().Events, mayDelay) ||
		slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool { return q.Client == c.agent() && q.HeldBack > 0 })
}

func (c *conn) noteCreated(t transaction) {
	exists := func(key string) bool { return t.keys[key].exists() }
	isIndex := func(number int64) bool {
		for _, e := range t.keys { // The order cannot show.
			if e.ModifyIndex == uint64(number) || e.CreateIndex == uint64(number) {
				return true
			}
		}
		return false
	}
	for _, made := range t.changes {
		if !made.before.exists() && made.after.exists() {
			isSeries := c.NoteCreated(made.after.Key, exists) || c.NoteIndexed(made.after.Key, isIndex)
			behaviours.CheckIf(isSeries, c.everywhere(), numberedKeys)
			c.CheckNewKey(service, made.after.Key)
		}
	}
}

// checkPrefix is for a listing.
func (x *call) checkPrefix(r *evidence.Request, prefix string) {
	isOpen := declared.IsOpenPrefix(prefix, r.Hold != nil)
	behaviours.CheckIf(isOpen && x.conn.Client.Role() == protocol.Subject, x.conn.everywhere(), openListing)
}

// checkWakeUp reports a blocking query that is answered with a change to data. A higher index does not show that, since
// a missing key has that of the whole store.
func (x *call) checkWakeUp(covers func(key string) bool) {
	c, m := x.conn, x.conn.member(x.conn.Node)
	seen, _, _ := x.parseBlocking()
	if seen <= 1 || c.Client.Role() != protocol.Subject { // A first read may send 1.
		return
	}
	check := func(key string, index uint64) {
		behaviours.CheckIf(index > seen && covers(key) && !c.Client.IsLock(key), c.everywhere(), missedChange)
	}
	for key, e := range m.keys { // The order cannot show.
		check(key, e.ModifyIndex)
	}
	for key, index := range m.tombstones {
		check(key, index)
	}
}

func (c *conn) noteListing(prefix string, found []entry) {
	var keys []string
	for _, e := range found {
		keys = append(keys, e.Key)
	}
	c.NoteListing(prefix, keys)
}
