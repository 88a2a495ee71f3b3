package logbook

import (
	"cmp"
	"time"

	"locksim/history"
)

// This file implements history.Source for a converter.

func (c *converter) Len() int { return len(c.events) }

func (c *converter) Kind(i int) history.Kind { return c.events[i].kind() }

func (c *converter) Time(i int) time.Duration { return time.Duration(c.timeOf(c.events[i]) + c.offset) }

// Ending returns the time of the last record. A log does not say why it ends.
func (c *converter) Ending() (end time.Duration, _ history.Stop) {
	if len(c.events) > 0 {
		end = max(c.Time(len(c.events)-1), time.Duration(c.lastRecord-c.shrink+c.offset))
	}
	return end, 0
}

func (c *converter) Event(i int) (e history.Event) {
	e.At, e.Kind = c.Time(i), c.Kind(i)
	switch index := c.events[i].index(); e.Kind {
	case history.Fault:
		e.Who, e.Why = nemesis, c.names[c.faults[index].description]
	case history.Write:
		c.fillWrite(&e, &c.writes[index])
	case history.Step:
		o := &c.operations[index]
		e.Who, e.Verb, e.Lock = c.names[o.process], history.Release, c.names[o.lock]
	case history.End:
		e.Who, e.Why = c.names[c.operations[index].process], history.DoubtDeath
	default:
		c.fillLockEvent(&e, index)
	}
	return e
}

// timeOf returns the time of an event, without the offset.
func (c *converter) timeOf(ref eventRef) int64 {
	switch i := ref.index(); ref.kind() {
	case history.Call, history.End:
		from, _ := c.span(i)
		return from
	case history.Return, history.Believe:
		_, to := c.span(i)
		return to
	case history.Doubt:
		from, to := c.belief(i)
		return max(to, from+1) // See addInstantBeliefs.
	case history.Write:
		return c.writes[i].at
	case history.Fault:
		return c.faults[i].at
	default:
		return c.operations[i].from
	}
}

func (c *converter) fillLockEvent(e *history.Event, i int32) {
	o, grant := &c.operations[i], c.links[i].grant
	e.Who, e.Lock, e.Grant = c.names[o.process], c.names[c.operations[grant].lock], grant+1
	if e.Kind == history.Doubt {
		if e.Why = history.DoubtDeadline; !c.expires(i) {
			e.Why = doubtReasons[c.operations[c.links[i].end].verb]
		}
		return
	}
	if grant == i {
		e.Shared, e.Permits = o.mode == shared, o.permits
	}
	if e.Kind == history.Believe {
		return
	}
	switch e.Op = i + 1; {
	case grant == i:
		e.Verb = history.Acquire
	case o.verb == release:
		e.Verb = history.Release
	default:
		e.Verb = history.Extend
	}
	if e.Kind == history.Return {
		c.fillOutcome(e, o)
	}
}

func (c *converter) fillOutcome(e *history.Event, o *operation) {
	switch {
	case o.outcome == indeterminate:
		e.Outcome, e.Why = history.Unknown, "no answer"
	case o.outcome == failed && e.Verb == history.Extend:
		e.Outcome = history.NotHeld
	case o.outcome == failed && e.Verb == history.Release && c.Effective:
		e.Outcome, e.Why = history.Unknown, "refused"
	case o.outcome == failed:
		e.Outcome = history.Refused
	default:
		e.Outcome = history.OK
	}
	if !o.grants() {
		return
	}
	// The end of a lease is the end of a hold, so clock skew moves it as it does a release.
	e.Anchor, e.Term, e.Until = time.Duration(o.from-c.shrink+c.offset), c.leaseOf(o, e.Grant-1), history.Forever
	if e.Term > 0 && e.Term < history.Forever-max(0, e.Anchor) {
		e.Until = max(1, e.Anchor+e.Term)
	}
	if e.Verb == history.Acquire {
		e.Token = o.token
	}
}

// leaseOf returns the TTL that o gives a grant, or 0 for none. A renewal need not repeat it.
func (c *converter) leaseOf(o *operation, grant int32) time.Duration {
	return cmp.Or(o.ttl, c.Term, c.operations[grant].ttl)
}
