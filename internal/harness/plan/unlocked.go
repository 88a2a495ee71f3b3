package plan

import (
	"slices"
	"strings"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// UnlockedWork returns experiments for the first run in which each line does a holder's work without the lock. Only another
// client can show whether that matters, so one does its work just before each such write.
func (t *Planner) UnlockedWork(first []Outcome) (experiments []Experiment) {
	seen := map[string]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			if !r.IsWhole() || r.Buggy || len(r.Case.Turns) > 0 || r.Case.Again > 0 {
				continue
			}
			var previous *evidence.Request
			for _, q := range r.Requests {
				if q.Client != runner.ClientName(0) || !q.Received.Happened() {
					continue
				}
				if scene, before := r, previous; before != nil && q.Has(evidence.Write) && r.LacksLock(q) && !seen[q.Signature()] {
					seen[q.Signature()] = true
					experiments = append(experiments, Experiment{run: func(w *tester) { w.overtakeWrite(scene, before) }})
				}
				previous = q
			}
		}
	}
	return experiments
}

// overtakeWrite lets a rival do its work while c1 waits for the reply to a request of a run.
func (w *tester) overtakeWrite(r *runner.Run, q *evidence.Request) {
	c := r.Case
	c.Starts = c.Starts[:1]
	if slices.ContainsFunc(c.Faults, func(f fault.Fault) bool { return strings.Contains(f.String(), runner.ClientName(1)) }) {
		c.Starts = r.Case.Starts
	}
	c = w.WithRivals(c, "", q.Executed.At+2*runner.Hop)
	wait := process.HoldBack{Request: q.Number, For: q.Executed.At - q.Sent.At + 2*w.Baseline.Work + runner.ShortPause, Pauses: true}
	c.HoldBacks, c.Horizon = []runner.HoldBack{{HoldBack: wait}}, c.Horizon+wait.For+w.Tail
	w.Try(c)
}
