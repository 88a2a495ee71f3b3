package interpret

import (
	"cmp"
	"slices"

	"locksim/history"
	"locksim/internal/logs/oplog"
)

// doubtReasons gives the reason why a belief ended, by the verb of the operation that ended it.
var doubtReasons = [...]string{
	oplog.Acquire: history.DoubtAbort, oplog.Extend: history.DoubtLost,
	oplog.Release: history.DoubtRelease, oplog.Exit: history.DoubtDeath,
}

// addBelief adds the start and end of the belief in a grant.
func (c *converter) addBelief(grant int32) {
	from, to := c.belief(grant)
	if to == from {
		c.instantGrants = append(c.instantGrants, grant)
	}
	if to <= from {
		return
	}
	c.add(holds, history.Believe, grant)
	if to == StillHeld {
		return
	}
	if c.expires(grant) {
		c.add(begins, history.Doubt, grant)
		return
	}
	switch end := &c.log.Operations[c.Links[grant].End]; {
	case end.Verb == oplog.Release:
		c.add(begins, history.Doubt, grant)
	case end.Verb != oplog.Exit || end.Process != c.log.Operations[grant].Process:
		c.add(holds, history.Doubt, grant)
	}
}

// addInstantBeliefs handles holds that are shorter than the resolution of the log's times. Such a
// hold may have come before or after any other with the same time, but it certainly overlaps a
// conflicting belief that began earlier and ended later. Only then is it given one nanosecond.
func (c *converter) addInstantBeliefs() {
	if len(c.instantGrants) == 0 {
		return
	}
	// Instant grants are listed first, so the stable sort keeps them before others of their time.
	grants := slices.Clone(c.instantGrants)
	for _, ref := range c.events {
		if ref.kind() == history.Believe {
			grants = append(grants, ref.index())
		}
	}
	slices.SortStableFunc(grants, func(a, b int32) int { return cmp.Compare(c.log.Operations[a].To, c.log.Operations[b].To) })
	heldUntil, mutexUntil := make([]int64, len(c.log.Names)), make([]int64, len(c.log.Names))
	for _, grant := range grants {
		o := &c.log.Operations[grant]
		from, to := c.belief(grant)
		if from == to && (mutexUntil[o.Lock] > from || o.IsMutex() && heldUntil[o.Lock] > from) {
			c.add(holds, history.Believe, grant)
			c.add(begins, history.Doubt, grant)
		}
		heldUntil[o.Lock] = max(heldUntil[o.Lock], to)
		if o.IsMutex() {
			mutexUntil[o.Lock] = max(mutexUntil[o.Lock], to)
		}
	}
}
