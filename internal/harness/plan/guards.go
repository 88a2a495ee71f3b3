package plan

import (
	"slices"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A store may refuse a stale write after the same operation and accept it after another: a unique receipt stops a second
// payment, but no payment of a cancelled order. So a holder also loses its lock to each other operation of its program.

// HasShownStaleWrite reports whether a paused holder has damaged the data. No further guard can then make that safe.
func HasShownStaleWrite(results []Outcome) bool {
	return slices.ContainsFunc(results, func(result Outcome) bool {
		return result.Class == experiment.Pause && slices.ContainsFunc(result.Runs, func(r *runner.Run) bool {
			return r.DamagesData() && r.IsLimit() && r.WhyUntested() == ""
		})
	})
}

// StaleHolders returns the experiments in which another operation gets the lock just before a holder's write.
func (t *Planner) StaleHolders() []Experiment {
	p := &collector{Planner: *t}
	for _, pair := range t.unequalPairs() {
		if pair.first.Program != pair.second.Program {
			continue // Those have every fault of a client.
		}
		for _, q := range guardedWrites(pair) {
			at := before(pair.scene(), q)
			if q.Hold.Traits().Expiry == evidence.SessionEnd {
				p.add(experiment.Reset, func(w *tester) { w.noteGuard(pair, w.disconnectFor(pair, at)) })
			} else if free := at.expiry(); free != history.Forever {
				p.add(experiment.Pause, func(w *tester) { w.noteGuard(pair, w.pauseFor(pair, at, free)) })
			} else {
				gap := runner.Gap{What: "a stale write of " + pair.first.Title() + " after " + pair.second.Title(),
					Reason: "their lock has no TTL that a pause could outlast", Faults: evidence.Overlaps,
					Assumption: "no holder loses its lock to another request"}
				p.add(experiment.Pause, func(w *tester) { w.report.AddGap(gap) })
			}
		}
	}
	return countingAll(p.experiments)
}

// guardedWrites returns each kind of write that the first operation makes under a lock which the second takes too.
func guardedWrites(p pairing) (writes []*evidence.Request) {
	scene, seen := p.scene(), map[string]bool{}
	for _, q := range scene.Requests {
		if q.Client != runner.ClientName(0) || q.Hold == nil || !scene.IsWork(q) || sharesSessionWithLock(q) || seen[q.Signature()] {
			continue
		}
		isEnclosing := func(h *evidence.Hold) bool {
			return slices.ContainsFunc(heldAfter(scene, q), func(own *evidence.Hold) bool { return own.Lock == h.Lock }) || h.Lock == q.Hold.Lock
		}
		if len(q.Hold.Claims) > 0 && p.second.Alone.FirstHold(isEnclosing) != nil {
			seen[q.Signature()], writes = true, append(writes, q)
		}
	}
	return writes
}

// disconnectFor ends the session of a holder's lock, and lets the other operation come and go before the holder can notice.
func (w *tester) disconnectFor(p pairing, at point) *runner.Run {
	_, needed := w.withSecond(p, at.moment.At)
	server, moment := at.request.Hold.Claims[0].Request.Server, at.moment.At
	return w.meetAfter(p, moment+runner.Hop, at.anchor.Do(fault.Pause(at.client, fault.GC, needed+switchMargin)),
		fault.At(moment+runner.Hop/10).Do(fault.Reset(at.client, server)))
}

// noteGuard keeps the faults that have only met equal operations from being called harmless, if a run of two others is not.
func (w *tester) noteGuard(p pairing, r *runner.Run) {
	gap := runner.Gap{What: "other faults between " + p.first.Title() + " and " + p.second.Title(), Faults: evidence.Overlaps}
	switch {
	case r.DamagesData():
		w.report.GuardFailed = true
		gap.Reason = "the former's stale write is accepted after the latter, so any fault that outlasts the lock may do that"
	case r.Comparison.Unresolved || !r.IsWhole():
		gap.Reason = "a run in which the former loses its lock to the latter could not be judged"
	case !r.Contended:
		gap.Reason = "by the time that the former has lost its lock, the latter does not get to their data, as when its session has expired"
	default:
		return
	}
	w.report.AddGap(gap)
}
