package interpret

import (
	"cmp"
	"slices"

	"locksim/history"
	"locksim/internal/logs/oplog"
)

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
// list that the index refers to (2), the index (24, which covers oplog.MaxRecords) and the kind (4).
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

// This fails to compile if oplog.MaxRecords outgrows the index.
const _ = uint(1<<24 - oplog.MaxRecords)

func (r eventRef) kind() history.Kind { return logKinds[r&0xf] }
func (r eventRef) index() int32       { return int32(r >> 4 & (1<<24 - 1)) }

// converter is the history of a log under one reading. It builds each event on demand.
type converter struct {
	Holds
	events []eventRef
	writes []placedWrite
	// instantGrants are the grants that were acquired and given up at the same time.
	instantGrants []int32
	// offset moves all times forward if clock skew puts the first event before zero.
	offset int64
	// lastRecord is the time of the last operation, which need not be an event.
	lastRecord int64
}

// Events returns l as a history under r. It keeps four bytes for each event.
func Events(l *oplog.Log, r Reading) history.Source {
	c := &converter{Holds: NewHolds(l, r)}
	c.events = make([]eventRef, 0, 3*len(l.Operations))
	for i := range l.Operations {
		c.addOperation(int32(i), &l.Operations[i])
		c.lastRecord = max(c.lastRecord, l.Operations[i].To)
	}
	c.addInstantBeliefs()
	c.addWrites()
	for i := range l.Faults {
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

func (c *converter) addOperation(i int32, o *oplog.Operation) {
	grant := c.Links[i].Grant
	switch {
	case o.Verb == oplog.Exit:
		c.add(happens, history.End, i)
	case o.Verb == oplog.Read || o.Verb == oplog.Write || c.Links[i].Inner:
	case grant == oplog.None && o.Verb == oplog.Release && o.Outcome == oplog.Succeeded:
		// Its grant may be older than the log, so it is no violation. But it can explain one.
		c.add(begins, history.Step, i)
	case grant == oplog.None: // The grant is older than the log, so the operation proves nothing.
	case c.shrink > 0 && c.heldFor(grant) <= 0: // Within the skew, nobody need have been kept out.
	default:
		c.add(begins, history.Call, i)
		if o.Outcome != oplog.Invoked {
			c.add(ends, history.Return, i)
		}
		if c.OpensGrant(i) {
			c.addBelief(i)
		}
	}
}
