package plan

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A role gets every fault, among copies of itself. These experiments add the faults of a client, with
// an operation of another program for its rival.

// FaultsBetweenPrograms returns those of a joint profile.
func (t *Planner) FaultsBetweenPrograms() []Experiment {
	p := &collector{Planner: *t}
	for _, first := range t.Operations {
		for _, second := range t.Operations {
			if first.Program == second.Program {
				continue
			}
			seen := map[string]bool{}
			requests := slices.DeleteFunc(conflicting(first.Alone, 0, 0, second), func(q *evidence.Request) bool {
				known := seen[q.Fate()]
				seen[q.Fate()] = true
				return known || !q.Received.Happened()
			})
			for _, where := range merge(first.Alone, requests) {
				p.addFaultsBefore(pairing{first: first, second: second}, where)
			}
		}
	}
	for i := range p.experiments {
		p.experiments[i].Counts = func(*runner.Run) bool { return true } // The two may have nothing to contend for at some places.
	}
	return p.experiments
}

func (p *collector) addFaultsBefore(pair pairing, where place) {
	q := where.Request
	at := before(pair.scene(), q)
	free := at.expiry()
	if free == history.Forever {
		free = at.moment.At + p.Lease
	}
	add := func(class *experiment.Class, f fault.Fault, arrival time.Duration) {
		p.add(class, func(w *tester) { w.meetAfter(pair, f, arrival) })
	}
	add(experiment.ServerError, at.anchor.Do(fault.ErrorReply(q.Server, q.Client, 0)), q.Received.At)
	if isExternalCall(q) {
		add(experiment.ServerError, at.anchor.Do(callError(q)), q.Received.At)
		add(experiment.CallTimeout, at.anchor.Do(callTimeout(q)), q.Sent.At+silentHost)
	}
	if where.interrupts {
		add(experiment.Kill, at.anchor.Do(fault.Kill(q.Client)), free)
		add(experiment.LostMessage, fault.At(q.Executed.At+runner.Hop/2).Do(fault.Reset(q.Client, q.Server)), q.Received.At)
	}
	if where.stalls && free > at.moment.At {
		p.add(experiment.Pause, func(w *tester) { w.outlastFor(pair, at, free) })
	}
}

// meetAfter injects a fault into the first operation of a pairing, and lets the second arrive at some time.
func (w *tester) meetAfter(p pairing, f fault.Fault, arrival time.Duration) *runner.Run {
	c, _ := w.withSecond(p, arrival+2*runner.Hop)
	r := w.Try(c.With(f))
	r.Contended = len(conflicting(r, 1, 0, p.first)) > 0
	return r
}

// outlastFor pauses a holder until the other operation has come and gone, and then only until that has its lock.
func (w *tester) outlastFor(p pairing, at point, free time.Duration) {
	until := func(wake time.Duration) *runner.Run {
		return w.meetAfter(p, at.anchor.Do(fault.Pause(at.client, fault.GC, wake-at.moment.At)), free)
	}
	_, needed := w.withSecond(p, free)
	r := until(free + needed + switchMargin)
	if h := r.FirstHold(func(h *evidence.Hold) bool { return h.Client != at.client && h.From.At > free }); h != nil {
		until(h.From.At - runner.Hop/2)
	}
}
