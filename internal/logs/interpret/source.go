package interpret

import (
	"time"

	"locksim/history"
	"locksim/internal/logs/oplog"
)

// This file implements history.Source for a converter.

func (c *converter) Len() int { return len(c.events) }

func (c *converter) Kind(i int) history.Kind { return c.events[i].kind() }

func (c *converter) Time(i int) time.Duration { return time.Duration(c.timeOf(c.events[i]) + c.offset) }

// Ending returns the time of the last record. A log does not say why it ends. A hold that
// begins then is given one nanosecond, so that it overlaps any that has not ended.
func (c *converter) Ending() (end time.Duration, _ history.Stop) {
	if len(c.events) == 0 {
		return 0, 0
	}
	last := len(c.events) - 1
	end = max(c.Time(last), time.Duration(c.lastRecord-c.shrink+c.offset))
	for i := last; i >= 0 && c.Time(i) == end; i-- {
		if c.Kind(i) == history.Believe {
			return end + 1, 0
		}
	}
	return end, 0
}

func (c *converter) Event(i int) (e history.Event) {
	e.At, e.Kind = c.Time(i), c.Kind(i)
	switch index := c.events[i].index(); e.Kind {
	case history.Fault:
		e.Who, e.Why = oplog.Nemesis, c.log.Names[c.log.Faults[index].Description]
	case history.Write:
		c.fillWrite(&e, &c.writes[index])
	case history.Step:
		o := &c.log.Operations[index]
		e.Who, e.Verb, e.Lock = c.log.Names[o.Process], history.Release, c.log.Names[o.Lock]
	case history.End:
		e.Who, e.Why = c.log.Names[c.log.Operations[index].Process], history.DoubtDeath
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
		return c.log.Faults[i].At
	default:
		return c.log.Operations[i].From
	}
}

func (c *converter) fillLockEvent(e *history.Event, i int32) {
	o, grant := &c.log.Operations[i], c.Links[i].Grant
	e.Who, e.Lock, e.Grant = c.log.Names[o.Process], c.log.Names[c.log.Operations[grant].Lock], grant+1
	if e.Kind == history.Doubt {
		if e.Why = history.DoubtDeadline; !c.expires(i) {
			e.Why = doubtReasons[c.log.Operations[c.Links[i].End].Verb]
		}
		return
	}
	if grant == i {
		e.Shared, e.Permits = o.Mode == oplog.Shared, o.Permits
	}
	if e.Kind == history.Believe {
		return
	}
	switch e.Op = i + 1; {
	case grant == i:
		e.Verb = history.Acquire
	case o.Verb == oplog.Release:
		e.Verb = history.Release
	default:
		e.Verb = history.Extend
	}
	if e.Kind == history.Return {
		c.fillOutcome(e, o)
	}
}

func (c *converter) fillOutcome(e *history.Event, o *oplog.Operation) {
	switch {
	case o.Outcome == oplog.Indeterminate:
		e.Outcome, e.Why = history.Unknown, "no answer"
	case o.Outcome == oplog.Failed && e.Verb == history.Extend:
		e.Outcome = history.NotHeld
	case o.Outcome == oplog.Failed && e.Verb == history.Release && c.reading.Effective:
		e.Outcome, e.Why = history.Unknown, "refused"
	case o.Outcome == oplog.Failed:
		e.Outcome = history.Refused
	default:
		e.Outcome = history.OK
	}
	if !o.Grants() {
		return
	}
	// The end of a lease is the end of a hold, so clock skew moves it as it does a release.
	e.Anchor, e.Term, e.Until = time.Duration(o.From-c.shrink+c.offset), c.LeaseOf(o, e.Grant-1), history.Forever
	if e.Term > 0 && e.Term < history.Forever-max(0, e.Anchor) {
		e.Until = max(1, e.Anchor+e.Term)
	}
	if e.Verb == history.Acquire {
		e.Token = o.Token
	}
}
