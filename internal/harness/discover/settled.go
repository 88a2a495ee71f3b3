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
	courses, background := map[string]bool{}, polls{spec: &spec, places: map[string]bool{}}
	for _, r := range watched {
		if r == nil {
			continue
		}
		if !r.IsWhole() || actsUnasked(&spec, r) {
			return
		}
		background.learn(r)
		for _, p := range r.Processes {
			courses[courseOf(&spec.Scope, r.Log, p.Name)] = true
		}
	}
	if len(background.places) > 0 {
		d.Program.Polls = background
	}
	d.Program.IsSettled = func(log *evidence.Log, client string) bool {
		return !leavesSomethingOpen(log, client) && courses[courseOf(&spec.Scope, log, client)]
	}
}

// polls is a background that shares nothing with the operations. It implements [process.Polls].
type polls struct {
	spec *outcome.Spec
	// places holds those that it uses.
	places map[string]bool
}

func (p polls) placesOf(q *evidence.Request) []string {
	places := slices.Clone(q.Scans)
	for _, key := range q.Keys {
		places = append(places, p.spec.PlaceOf(q, key))
	}
	for _, e := range q.Effects {
		places = append(places, p.spec.PlaceOf(q, e.Key))
	}
	return places
}

func (p polls) learn(r *runner.Run) {
	for _, q := range r.Requests {
		if p.spec.InBackground(q) {
			for _, place := range p.placesOf(q) {
				p.places[place] = true
			}
		}
	}
}

// Includes also takes a blocking read that has timed out, which has no effect to be known by.
func (p polls) Includes(q *evidence.Request) bool {
	isOther := func(place string) bool { return !p.places[place] }
	return (len(q.Effects) == 0 || p.spec.InBackground(q)) && !slices.ContainsFunc(p.placesOf(q), isOther)
}

func (p polls) AreFedBy(q *evidence.Request) bool {
	feeds := func(e evidence.Effect) bool { return e.Kind == evidence.Write && p.places[p.spec.PlaceOf(q, e.Key)] }
	return slices.ContainsFunc(q.Effects, feeds) && !p.spec.InBackground(q)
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
