package discover

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// learnRelayed finds the work that a service's requests leave to any copy.
// c2 gets them and is killed once it has answered, and c1 gets none.
func (d *discovery) learnRelayed(solo *runner.Run) {
	scope := &d.Baseline.Spec.Scope
	if solo.Err != nil || !scope.Serves {
		return
	}
	asked, answered, lag := solo.Exchanges[0].Sent, solo.Exchanges[len(solo.Exchanges)-1].Answered, runner.UsualBoot(1)
	isNewWrite := func(q *evidence.Request) bool { return q.Has(evidence.Write) && !d.writesUnasked[outcome.Step(q)] }
	isLater := func(q *evidence.Request) bool { return answered.Before(q.Executed) && isNewWrite(q) }
	if !slices.ContainsFunc(solo.Requests, isLater) {
		return
	}
	c := solo.Case
	c.Starts, c.Horizon = []time.Duration{c.Starts[0], c.Starts[0] + lag}, min(solo.End, answered.At+backgroundWatch)+lag
	c.Turns = []runner.Turn{{Client: 0, Turn: process.Turn{Position: d.Program.Prelude, Delay: runner.Never}}}
	for _, x := range solo.Exchanges {
		c.Turns = append(c.Turns, runner.Turn{Client: 1, Turn: process.Turn{Position: x.Position}})
	}
	r := d.Simulate(&d.Target, c.At(answered.At+lag+judge.Jitter, fault.Kill(runner.ClientName(1))), runner.MaxEvents/10)
	scope.Relayed = map[string]bool{}
	requests := slices.DeleteFunc(slices.Clone(r.Requests), func(q *evidence.Request) bool {
		return len(q.Effects) == 0 || q.Executed.At < asked.At+lag || scope.InBackground(q) && !isNewWrite(q)
	})
	for _, q := range requests {
		if q.Client == runner.ClientName(0) {
			scope.Relayed[outcome.Step(q)] = true
		}
	}
	for _, q := range requests {
		if r.ExchangeAt(q.Client, q.Sent) != nil { // A handler has the same code.
			delete(scope.Relayed, outcome.Step(q))
		}
	}
}

// isJob reports whether a request adds a key without a TTL to a place that every copy polls or waits at, and a relay removes it.
func isJob(r *runner.Run, c *evidence.Claim) bool {
	polls := func(q *evidence.Request) bool {
		return (r.Spec.InBackground(q) || r.Spec.IsRelayed(q) && q.Sent.Before(c.Request.Sent)) && runner.Touches(q, c.Key)
	}
	return c.TTL == 0 && c.EndedBy != nil && r.Spec.IsUnasked(c.EndedBy) && !r.Spec.IsUnasked(c.Request) &&
		r.ExchangeAt(c.Client(), c.Request.Sent) != nil && slices.ContainsFunc(r.Requests, polls)
}

// isInFlight reports whether a claim without a TTL comes with a job that is moved out of a queue, and ends with that job. Nobody
// can take it again, so a late acknowledgement lets nobody in. A semaphore's token is its client's own, or is put back.
func isInFlight(r *runner.Run, c *evidence.Claim) bool {
	if c.TTL > 0 || !c.Surrendered() || c.EndedBy == nil {
		return false
	}
	return slices.ContainsFunc(c.Request.Changes, func(taken evidence.Change) bool {
		ends := func(x evidence.Change) bool { return x.Key == c.Key && x.Member == taken.Member && x.New == nil }
		adds := func(x evidence.Change) bool { return x.Key == taken.Key && x.Member == taken.Member && x.New != nil }
		return taken.New == nil && taken.Member != "" && taken.Key != c.Key && slices.ContainsFunc(c.EndedBy.Changes, ends) &&
			!slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
				isProducer := r.Spec.IsUnasked(c.Request) && !r.Spec.IsUnasked(q)
				return !isProducer && slices.ContainsFunc(q.Changes, adds)
			})
	})
}
