package plan

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// Most runs are too short to show whether a wait for the holder's result ever ends. One that cuts it off is repeated for longer.

// addMissedResults lets the holder finish between a rival's refusal and its next request, which may be meant to listen for that.
func (p *collector) addMissedResults(claim *evidence.Claim) {
	for _, o := range p.Baseline.Spec.Trace(p.Contended.Log).Operations {
		i := slices.IndexFunc(o.Requests, p.Contended.IsLockRequest)
		if o.Client() != runner.ClientName(1) || i < 0 || len(o.Holds()) > 0 || o.Ended().At < claim.Ended.At-judge.Jitter {
			continue
		}
		if slices.ContainsFunc(o.Requests[i+1:], func(q *evidence.Request) bool { return !q.Farewell }) {
			p.addReleaseAfter(claim, o.Requests[i].Sent.At, func(q *evidence.Request) bool { return slices.Contains(o.Requests[i:], q) })
		}
	}
}

// Followers returns an experiment for the first run in which each line still waits some time after the release.
func Followers(first []Outcome) (experiments []Experiment) {
	seen := map[string]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			if !r.IsWhole() || r.Quiet {
				continue
			}
			f, found := r.FirstFollower()
			if found && f.Of.Surrendered() && !f.Disturbed && f.To-f.From > runner.ShortPause && !seen[f.Wait.Signature()] {
				seen[f.Wait.Signature()] = true
				experiments = append(experiments, Experiment{run: func(w *tester) { w.outwait(r.Case, f.From, result.Class) }})
			}
		}
	}
	return experiments
}

// outwaitDeadHolder follows up a run that ends while a rival waits for a dead holder.
func (w *tester) outwaitDeadHolder(short *runner.Run, hold *evidence.Hold) {
	if short.Err != nil {
		return
	}
	_, successor := w.Contended.Handover()
	f, found := short.FirstFollower()
	if !found || successor != nil && short.IsLockRequest(f.Wait) && f.Wait.Sent.At > short.End/2 && !short.Quiet { // It polls the lock.
		return
	}
	death := w.Solo.AtWork(hold) + runner.Hop/10
	r := w.outwait(w.WithRivals(w.Solo.Case.At(death, fault.Kill(hold.Client)), hold.Lock, death), death+w.Lease, experiment.Kill)
	if _, found := r.FirstFollower(); found && r.Buggy {
		w.report.Stuck = true
	}
}

// outwait runs a case whose lock is free at some time for as long as its followers may wait. The class may be nil.
func (w *tester) outwait(c runner.Case, free time.Duration, class *experiment.Class) *runner.Run {
	c.Horizon, c.Pace = free+judge.MaxFollow(w.Lease)+time.Second, runner.MaxEvents
	r := w.Try(c)
	if f, found := r.FirstFollower(); found && r.Unfinished {
		w.report.AddGap(runner.Gap{What: "whether the wait for a holder's result ends", Output: []string{f.Wait.Text},
			Reason: runner.Reasons[experiment.Unfinished], Faults: []string{cmp.Or(class, experiment.Contention).Test.ID},
			Assumption: "a copy may wait for ever"})
	}
	return r
}
