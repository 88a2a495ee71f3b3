package logbook

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
)

// Reading holds the assumptions that a log leaves open and that can change a verdict.
type Reading struct {
	// Term is the TTL of grants whose records give none. Zero means that they never expire.
	Term time.Duration
	// Effective assumes that a failed release may have freed the lock all the same.
	Effective bool
	// Counts assumes that each re-entrant acquire needs its own release.
	Counts bool
	// Clocks is the greatest skew between the clocks that the times come from.
	Clocks time.Duration
	// Worst assumes the skew that makes every hold longest, and the most harmful order of
	// concurrent writes. Otherwise the least harmful of each is assumed.
	Worst bool
	// Expire assumes that a holder stopped when its lease expired, unless it logs something under
	// that grant afterwards. Otherwise it counts as a holder until it logs that it has stopped.
	Expire bool
}

// phase orders the events of one instant. Equal times prove nothing about order, so everything
// that begins at an instant comes before anything that ends at it.
type phase uint8

const (
	begins phase = iota
	happens
	ends
	holds
)

// eventRef stands for an event in four bytes. Its bits are, from the highest: the phase (2), the
// list that the index refers to (2), the index (24, which covers maxRecords) and the kind (4).
// So the events of one instant are ordered by their refs.
type eventRef uint32

func newEventRef(p phase, kind history.Kind, index int32) eventRef {
	var list eventRef // Operations come first.
	switch kind {
	case history.Write:
		list = 1
	case history.Fault:
		list = 2
	}
	return eventRef(p)<<30 | list<<28 | eventRef(index)<<4 | eventRef(slices.Index(logKinds[:], kind))
}

// logKinds are the kinds of event that a log can have.
var logKinds = [...]history.Kind{
	history.Call, history.Return, history.Believe, history.Doubt, history.Write, history.Step, history.Fault, history.End,
}

// This fails to compile if maxRecords outgrows the index.
const _ = uint(1<<24 - maxRecords)

func (r eventRef) kind() history.Kind { return logKinds[r&0xf] }
func (r eventRef) index() int32       { return int32(r >> 4 & (1<<24 - 1)) }

// converter is the history of a log under one reading. It builds each event on demand.
type converter struct {
	*Log
	Reading
	links []link
	// shrink is how much later each lock is acquired, and how much earlier it is released, than
	// the log says. It is negative under Reading.Worst.
	shrink int64
	events []eventRef
	writes []placedWrite
	// instantGrants are the grants that were acquired and given up at the same time.
	instantGrants []int32
	// offset moves all times forward if clock skew puts the first event before zero.
	offset int64
	// lastRecord is the time of the last operation, which need not be an event.
	lastRecord int64
	// expiries is the result of silentExpiries under Reading.Expire, and otherwise nil.
	expiries []int64
}

// newConverter returns a converter that has no events yet.
func (l *Log) newConverter(r Reading) *converter {
	c := &converter{Log: l, Reading: r, links: l.linksFor(r), shrink: int64(r.Clocks) / 2}
	if r.Worst {
		c.shrink = -c.shrink
	}
	if r.Expire {
		c.expiries = c.silentExpiries()
	}
	return c
}

// History returns the log as a history under r. Times count from the start of the log.
func (l *Log) History(r Reading) *history.History { return history.Collect(l.Events(r)) }

// Events is [Log.History] for long logs. It has the same events, but does not store them.
func (l *Log) Events(r Reading) history.Source {
	c := l.newConverter(r)
	c.events = make([]eventRef, 0, 3*len(l.operations))
	for i := range l.operations {
		c.addOperation(int32(i), &l.operations[i])
		c.lastRecord = max(c.lastRecord, l.operations[i].to)
	}
	c.addInstantBeliefs()
	c.addWrites()
	for i := range l.faults {
		c.add(begins, history.Fault, int32(i))
	}
	c.sortEvents()
	if len(c.events) > 0 {
		c.offset = max(0, -c.timeOf(c.events[0]))
	}
	return c
}

func (c *converter) add(p phase, kind history.Kind, index int32) {
	c.events = append(c.events, newEventRef(p, kind, index))
}

func (c *converter) sortEvents() {
	type timedRef struct {
		at  int64
		ref eventRef
	}
	timed := make([]timedRef, len(c.events))
	for i, ref := range c.events {
		timed[i] = timedRef{c.timeOf(ref), ref}
	}
	slices.SortFunc(timed, func(a, b timedRef) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		return cmp.Compare(a.ref, b.ref)
	})
	for i, t := range timed {
		c.events[i] = t.ref
	}
}

func (c *converter) addOperation(i int32, o *operation) {
	grant := c.links[i].grant
	switch {
	case o.verb == exit:
		c.add(happens, history.End, i)
	case o.verb == read || o.verb == write || c.links[i].inner:
	case grant == none && o.verb == release && o.outcome == succeeded:
		// Its grant may be older than the log, so it is no violation. But it can explain one.
		c.add(begins, history.Step, i)
	case grant == none: // The grant is older than the log, so the operation proves nothing.
	case c.shrink > 0 && c.heldFor(grant) <= 0: // Within the skew, nobody need have been kept out.
	default:
		c.add(begins, history.Call, i)
		if o.outcome != invoked {
			c.add(ends, history.Return, i)
		}
		if c.opensGrant(i) {
			c.addBelief(i)
		}
	}
}

// opensGrant reports whether operation i began a hold.
func (c *converter) opensGrant(i int32) bool {
	return c.links[i].grant == i && c.operations[i].outcome == succeeded
}

// span returns the start and end of operation i, adjusted for clock skew. A hold shrinks or grows at
// both ends: its acquire moves one way, and all that follows moves the other, but not past the grant.
func (c *converter) span(i int32) (from, to int64) {
	o, grant := &c.operations[i], c.links[i].grant
	if grant == i || c.shrink == 0 {
		return o.from + c.shrink, o.to + c.shrink
	}
	from, to = o.from-c.shrink, o.to-c.shrink
	if c.shrink > 0 && o.usesLock() && grant != none {
		granted := c.operations[grant].to + c.shrink
		from, to = max(from, min(granted, o.from+c.shrink)), max(to, min(granted, o.to+c.shrink))
	}
	return from, to
}
