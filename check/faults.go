package check

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
)

// injection is a fault that was injected into a machine, or the network.
type injection struct {
	history.Event
	i      int32 // its position
	action fault.Action
	over   time.Duration // when that was; Forever where the run ended before
}

// struck takes in a fault, or the end of one.
func (r *Record) struck(i int32, e *history.Event) {
	if e.Kind == history.Fault && e.Value == "" && len(r.faults) > 0 {
		return // A fault from a log has no action that could explain anything.
	}
	if e.Kind == history.Fault {
		r.faults = append(r.faults, injection{*e, i, fault.Recorded(e.Value), history.Forever})
		return
	}
	for k := range r.faults {
		if f := &r.faults[k]; f.over == history.Forever && f.Who == e.Who && f.Value == e.Value {
			f.over = e.At
			return
		}
	}
}

// pausedAt is the first pause of client that lasted over an instant, or none.
func (r *Record) pausedAt(client string, t time.Duration) int32 {
	for _, f := range r.faults {
		if f.action.Kind == fault.KindPause && f.Who == client && f.At <= t && f.over > t {
			return f.i
		}
	}
	return none
}

// pausedUntil is the last pause of client that ended after from, and not after to, or none.
func (r *Record) pausedUntil(client string, from, to time.Duration) int32 {
	for _, f := range slices.Backward(r.faults) {
		if f.action.Kind == fault.KindPause && f.Who == client && f.over > from && f.over <= to {
			return f.i
		}
	}
	return none
}

// clockFault is the last fault before event end that made a clock of machine wrong, ahead (sign 1)
// or behind (sign -1), for what it had timed since event from; or none.
func (r *Record) clockFault(machine string, sign time.Duration, from, end int32) int32 {
	if off, last := r.clockOff(machine, sign, from, end); off > 0 {
		return last
	}
	return none
}

// clockOff is by how much a clock of machine got ahead (sign 1) or behind (sign -1) from an event
// to another, and the last fault that made it so, or none.
func (r *Record) clockOff(machine string, sign time.Duration, from, end int32) (off time.Duration, last int32) {
	last = none
	since, now := r.at(from), r.end
	if end < r.events() {
		now = r.at(end)
	}
	rate := time.Duration(0) // by how much it gains in a second, since then
	gained := func(now time.Duration) time.Duration {
		d := now - since
		return d/time.Second*rate + d%time.Second*rate/time.Second
	}
	for _, f := range r.faults {
		if f.i >= end || f.Who != machine || f.Why == "" {
			continue
		}
		var wrong time.Duration
		switch {
		case f.action.Kind == fault.KindClockStep && f.i >= from: // one before it ends no term too early
			wrong = f.action.Duration
			off += wrong
		case f.action.Kind == fault.KindClockRate:
			if f.i > from {
				off += gained(f.At)
				since = f.At
			}
			wrong = time.Duration(f.action.Rate) // Parts per billion are nanoseconds per second.
			rate = wrong
		}
		if wrong*sign > 0 {
			last = f.i
		}
	}
	return sign * (off + gained(now)), last
}

// restarted is the last restart of node between two events, or none.
func (r *Record) restarted(node string, from, to int32) int32 {
	for _, f := range slices.Backward(r.faults) {
		if f.action.Kind == fault.KindRestart && f.Who == node && f.Why != "" && f.i > from && f.i < to {
			return f.i
		}
	}
	return none
}
