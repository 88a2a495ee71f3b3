package plan

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// The interleavings split the requests of an operation that runs alone. A routine may take another path for a later caller,
// or after a fault: one that takes over an expired lease does. This file splits those.

// splitKinds is a set of requests with seams, each with the path that it takes in the server.
type splitKinds map[string]bool

// add returns the requests that are new to the set.
func (seen splitKinds) add(requests []*evidence.Request) (added []*evidence.Request) {
	for _, q := range requests {
		if len(q.Seams) == 0 || !q.Received.Happened() {
			continue
		}
		writes := map[string]bool{}
		for _, e := range q.Effects {
			writes[fmt.Sprint(e.Field, e.Appends, e.Deletes)] = true
		}
		if kind := fmt.Sprint(q.Fate(), len(q.Seams), writes); !seen[kind] {
			seen[kind], added = true, append(added, q)
		}
	}
	return added
}

func seamsOf(requests ...*evidence.Request) (points []switchPoint) {
	for _, q := range requests {
		for _, seam := range q.Seams {
			points = append(points, switchPoint{q, seam})
		}
	}
	return points
}

// staysLocked reports whether the sender of a request has the same exclusive lock before and after it.
func staysLocked(r *runner.Run, q *evidence.Request) bool {
	return q.Hold != nil && !q.Hold.Shared && !q.HasOn(r.LockKeys.Match, evidence.Grant, evidence.Remove)
}

// LaterPaths returns the experiments that split the requests which only a later caller sends, or some runs bring out.
func (t *Planner) LaterPaths(first []Outcome) (experiments []Experiment) {
	seen := splitKinds{}
	seen.add(t.Solo.Requests)
	runs := []*runner.Run{t.InSeries}
	for _, result := range first {
		runs = append(runs, result.Runs...)
	}
	for _, r := range runs {
		if r == nil || !r.IsWhole() || r.Buggy || len(r.Case.HoldBacks) > 0 || len(r.Case.Turns) > 0 || r.Case.Again > 0 {
			continue
		}
		cannotRace := func(q *evidence.Request) bool {
			return len(q.Seams) == 0 || runner.ClientIndex(q.Client) < 0 || staysLocked(r, q) || !changesAnything(q) ||
				q.Blocked.Happened() || r.Trace().OperationOf(q) == nil
		}
		for _, q := range seen.add(slices.DeleteFunc(slices.Clone(r.Requests), cannotRace)) {
			experiments = append(experiments, Experiment{run: func(w *tester) { w.split(r, q) }})
		}
	}
	return experiments
}

// split lets one more copy come to a request of a run, while the server waits at each of its seams.
func (w *tester) split(r *runner.Run, q *evidence.Request) {
	c := r.Case
	if r.IsLockRequest(q) || w.Tick > 0 {
		c = w.WithRivals(c, "", q.Sent.At+runner.ContentionOffset)
	} else {
		client := runner.ClientIndex(q.Client)
		c = c.WithClient(len(c.Starts), c.ProgramOf(client), c.Starts[client]+runner.ContentionOffset)
	}
	c.Extra, c.SeeksBugs, c.Horizon = true, !r.Faultless(), max(c.Horizon, r.Case.Horizon)+w.Tail
	met := false
	for _, at := range seamsOf(q) {
		c.HoldBacks = []runner.HoldBack{holdBack(r, at, 0)}
		again, held := w.tryHeldBack(c, false)
		met = met || held != nil && slices.ContainsFunc(again.Requests, func(x *evidence.Request) bool {
			return x.Client != q.Client && held.Stalled.Before(x.Began()) && x.Sent.Before(held.Executed)
		})
	}
	if !met {
		w.report.AddGap(runner.Gap{What: findings.RacesInStatement, Output: []string{q.Text},
			Blocking: q.Compound && (r.Faultless() || r.IsLockRequest(q)),
			Reason:   "no other copy came while the server executed it; send its statements one by one"})
	}
}
