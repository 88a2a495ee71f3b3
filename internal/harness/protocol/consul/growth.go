package consul

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/sim"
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
	for _, made := range t.changes {
		if !made.before.exists() && made.after.exists() {
			behaviours.CheckIf(c.NoteCreated(made.after.Key, exists), c.everywhere(), numberedKeys)
		}
	}
}

// checkPrefix is for a listing. It looks for the name of one item among others, and leaves out a configuration, which needs no lock.
func (x *call) checkPrefix(r *evidence.Request, prefix string) {
	endsInID := strings.TrimRight(prefix, "0123456789") != prefix
	isOpen := endsInID || r.Hold != nil && strings.Contains(prefix, "/") && endsInName.MatchString(prefix)
	behaviours.CheckIf(isOpen && x.conn.Client.Role() == protocol.Subject, x.conn.everywhere(), openListing)
}

// sharedIndexes holds each ModifyIndex that several keys of a listing have had.
type sharedIndexes struct{ all []string }

func (c *conn) noteSharedIndexes(found []entry) {
	shared, first := sim.PerRun[sharedIndexes](c.Client.Process().World()), map[uint64]string{}
	for _, e := range found {
		first[e.ModifyIndex] = cmp.Or(first[e.ModifyIndex], e.Key)
		index := strconv.FormatUint(e.ModifyIndex, 10)
		if first[e.ModifyIndex] != e.Key && !slices.Contains(shared.all, index) {
			shared.all = append(shared.all, index)
		}
	}
}

// checkCursor is for a value that is stored. The keys that a reader skips look like any other work that a fault has left half done.
func (c *conn) checkCursor(value string) {
	shared := sim.PerRun[sharedIndexes](c.Client.Process().World())
	words := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" \n\",:=[]{}", r) })
	isShared := func(word string) bool { return slices.Contains(shared.all, word) }
	behaviours.CheckIf(slices.ContainsFunc(words, isShared), c.everywhere(), sharedCursor)
}
