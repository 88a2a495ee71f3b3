package plan

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// particularError fails a request with the error that a mode stands for.
func particularError(mode fault.Mode) failure {
	return failure{experiment.ServerError, func(q *evidence.Request) fault.Action {
		return fault.ParticularReply(q.Server, q.Client, runner.Hop, mode)
	}}
}

// addStatementErrors gives each kind of statement the particular errors that it can get. A handler that takes a timeout for
// "nothing found" does harm only once there is something to find, so a later round or copy gets one too.
func (p *collector) addStatementErrors() {
	for _, mode := range []fault.Mode{fault.Timeout, fault.Deadlock, fault.LockWait} {
		first, last := liableTo(mode, p.Solo, runner.ClientName(0))
		for i, q := range first {
			at := before(p.Solo, q)
			p.add(experiment.ServerError, func(w *tester) {
				if c := at.with(particularError(mode).action(q)); len(w.Solo.Holds) > 0 {
					w.disturb(at, c, 0)
				} else {
					w.meet(c, max(0, q.Sent.At-w.TriggerDelay))
				}
			})
			if mode == fault.Timeout && last[i] != q {
				p.addLaterError(p.Solo, last[i], particularError(mode))
			}
		}
	}
	if p.InSeries != nil {
		second, _ := liableTo(fault.Timeout, p.InSeries, runner.ClientName(1))
		for _, q := range second {
			p.addLaterError(p.InSeries, q, particularError(fault.Timeout))
		}
		p.addFailedChecks()
	}
}

// addFailedChecks rejects each kind of read with which a second copy may find the work of the first. A serial run with the
// same fault would end alike, so only a requirement of the user's can object to what follows.
func (p *collector) addFailedChecks() {
	if !p.HasRequirements() {
		return
	}
	seen := map[string]bool{}
	for _, q := range p.InSeries.Requests {
		onlyReads := (q.Has(evidence.Read) || len(q.Scans) > 0) && !q.Has(evidence.Write) && !p.InSeries.IsLockRequest(q)
		if q.Client == runner.ClientName(1) && onlyReads && !p.Baseline.Spec.ReadsConstants(q) && !seen[q.Signature()] {
			seen[q.Signature()] = true
			p.addLaterError(p.InSeries, q, rejection)
		}
	}
}

func (p *collector) addLaterError(scene *runner.Run, q *evidence.Request, f failure) {
	c := before(scene, q).with(f.action(q))
	c.Horizon = max(c.Horizon, q.Sent.At+p.Tail)
	p.addUncontended(experiment.ServerError, func(w *tester) { w.Try(c) })
}

// addUncontended adds a fault that needs no rival to do its harm.
func (p *collector) addUncontended(class *experiment.Class, run func(*tester)) {
	known := len(p.experiments)
	p.add(class, run)
	countingAll(p.experiments[known:])
}

// liableTo returns the first and the last of each kind of statement in a client's work that can get an error.
func liableTo(mode fault.Mode, scene *runner.Run, client string) (first, last []*evidence.Request) {
	positions := map[string]int{}
	for _, q := range scene.Requests {
		if !slices.Contains(q.Errors, mode) || q.Failed || q.Client != client || q.Hold == nil && scene.Trace().OperationOf(q) == nil {
			continue
		}
		if i, seen := positions[q.Signature()]; seen {
			last[i] = q
			continue
		}
		positions[q.Signature()] = len(first)
		first, last = append(first, q), append(last, q)
	}
	return first, last
}
