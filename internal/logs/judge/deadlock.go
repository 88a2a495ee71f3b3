package judge

import (
	"slices"

	"locksim/check"
	"locksim/history"
)

// keepProvenDeadlocks drops the wait cycles in which some process is not known to wait. It must be
// blocked in an acquire, or have polled repeatedly since the cycle formed. After one refusal it may
// have moved on.
func keepProvenDeadlocks(h history.Source, p *check.Progress) {
	type attempts struct{ formed, pending, polls int32 }
	cycles, waiters := append([]check.Charge{p.Charge}, p.OtherDeadlocks...), map[lockUser]*attempts{}
	waiterOf := func(wait check.Fact) lockUser {
		e := h.Event(int(wait.Event))
		return lockUser{e.Lock, e.Who}
	}
	for _, cycle := range cycles {
		var formed int32
		for _, wait := range cycle.Facts {
			formed = max(formed, wait.Other)
		}
		for _, wait := range cycle.Facts {
			waiters[waiterOf(wait)] = &attempts{formed: formed}
		}
	}
	for i, e := range history.Select(h, history.Call, history.Return) {
		switch w := waiters[lockUser{e.Lock, e.Who}]; {
		case w == nil || e.Verb != history.Acquire:
		case e.Kind == history.Call:
			w.pending++
		default:
			if w.pending--; int32(i) > w.formed {
				w.polls++
			}
		}
	}
	mayHaveMovedOn := func(wait check.Fact) bool {
		w := waiters[waiterOf(wait)]
		return w.pending == 0 && w.polls < 2
	}
	cycles = slices.DeleteFunc(cycles, func(c check.Charge) bool { return slices.ContainsFunc(c.Facts, mayHaveMovedOn) })
	if len(cycles) == 0 {
		p.Status, p.OtherDeadlocks = check.Unknown, nil
		return
	}
	p.Charge, p.OtherDeadlocks = cycles[0], cycles[1:]
}
