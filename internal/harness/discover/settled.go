package discover

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// A service is watched for a lease after its last response, since a timer may still renew the lock or finish the work. With
// real libraries, that costs more than the request. But most copies of most runs take a course that the discovery has
// watched to its end. If nothing followed there, they are stopped early. A copy that does anything new is watched in full.

// learnSettled lets the copies of a service stop early, if some runs without faults show that this hides nothing.
func (d *discovery) learnSettled(watched ...*runner.Run) {
	spec := d.Baseline.Spec
	if !spec.Serves || !spec.Finite() || !d.SharesBoots() || d.Consensus {
		return
	}
	courses := map[string]bool{}
	for _, r := range watched {
		if r == nil {
			continue
		}
		if !r.IsWhole() || actsUnasked(&spec, r) {
			return
		}
		for _, p := range r.Processes {
			courses[courseOf(&spec.Scope, r.Log, p.Name)] = true
		}
	}
	d.Program.IsSettled = func(log *evidence.Log, client string) bool {
		return !leavesSomethingOpen(log, client) && courses[courseOf(&spec.Scope, log, client)]
	}
}

// actsUnasked reports whether an operation of a run goes on after its response, or a timer uses a lock or data of an operation.
func actsUnasked(spec *outcome.Spec, r *runner.Run) bool {
	for _, o := range spec.Trace(r.Log).Operations {
		if !o.Ended().Happened() || runner.EndOf(o) >= o.Ended().At+process.SettlingTime {
			return true
		}
	}
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return spec.InBackground(q) && (r.IsLockRequest(q) || spec.MeetsOperations(q))
	})
}

// leavesSomethingOpen reports whether the last statement of any session of a client is in a transaction, or may begin one.
func leavesSomethingOpen(log *evidence.Log, client string) bool {
	open := map[evidence.Moment]bool{}
	for _, q := range log.Requests {
		if q.Client == client && q.Connected.Happened() {
			open[q.Connected] = q.LeavesTransactionOpen || !q.Executed.Happened()
		}
	}
	return slices.Contains(slices.Collect(maps.Values(open)), true)
}

// courseOf sums up what a copy has done for its HTTP requests: each kind of request with its result, and the responses.
func courseOf(scope *outcome.Scope, log *evidence.Log, client string) string {
	steps, begun := map[string]bool{}, evidence.Moment{}
	var responses []int
	for _, x := range log.Exchanges {
		if x.Client != client {
			continue
		}
		if responses = append(responses, x.Status); !begun.Happened() {
			begun = x.Sent
		}
	}
	for _, q := range log.Requests {
		matters := len(q.Effects) > 0 || q.Failed || q.Abandoned.Happened() || q.UsesLock(scope.Locks.Match)
		if q.Client == client && begun.Before(q.Sent) && matters && !scope.InBackground(q) {
			mayHaveTimedOut := !q.Received.Happened() || q.Received.At-q.Sent.At >= process.SettlingTime
			steps[fmt.Sprint(q.Fate(), mayHaveTimedOut)] = true
		}
	}
	return fmt.Sprintln(responses) + strings.Join(slices.Sorted(maps.Keys(steps)), "\n")
}
