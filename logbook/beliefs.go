package logbook

import (
	"cmp"
	"math"
	"slices"

	"locksim/history"
)

// doubtReasons gives the reason why a belief ended, by the verb of the operation that ended it.
var doubtReasons = [...]string{acquire: history.DoubtAbort, extend: history.DoubtLost, release: history.DoubtRelease, exit: history.DoubtDeath}

// stillHeld is the end of a belief that outlasts the log.
const stillHeld = math.MaxInt64 / 2

// belief returns the interval in which the process of a grant believed that it held the lock.
func (c *converter) belief(grant int32) (from, to int64) {
	_, from = c.span(grant)
	if c.expires(grant) {
		return from, c.expiries[grant] - c.shrink
	}
	if c.links[grant].end == none {
		return from, stillHeld
	}
	end := c.links[grant].end
	called, returned := c.span(end)
	if verb := c.operations[end].verb; verb == release || verb == exit {
		return from, called
	}
	return from, returned
}

func (c *converter) endOf(grant int32) int64 {
	_, to := c.belief(grant)
	return to
}

func (c *converter) heldFor(grant int32) int64 {
	from, to := c.belief(grant)
	return to - from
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
	if to == stillHeld {
		return
	}
	if c.expires(grant) {
		c.add(begins, history.Doubt, grant)
		return
	}
	switch end := &c.operations[c.links[grant].end]; {
	case end.verb == release:
		c.add(begins, history.Doubt, grant)
	case end.verb != exit || end.process != c.operations[grant].process:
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
	slices.SortStableFunc(grants, func(a, b int32) int { return cmp.Compare(c.operations[a].to, c.operations[b].to) })
	heldUntil, mutexUntil := make([]int64, len(c.names)), make([]int64, len(c.names))
	for _, grant := range grants {
		o := &c.operations[grant]
		from, to := c.belief(grant)
		if from == to && (mutexUntil[o.lock] > from || o.isMutex() && heldUntil[o.lock] > from) {
			c.add(holds, history.Believe, grant)
			c.add(begins, history.Doubt, grant)
		}
		heldUntil[o.lock] = max(heldUntil[o.lock], to)
		if o.isMutex() {
			mutexUntil[o.lock] = max(mutexUntil[o.lock], to)
		}
	}
}
