package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// The counter of a rate limiter or a circuit breaker has the marks of a lock: it is created on a condition, and may expire. But
// nobody gives it back, and a rival counts along and goes on with its work.

// isSharedCounter probes a candidate whose value the server counts up or down, and reports whether it is such a counter.
func (d *discovery) isSharedCounter(c *candidate, rival *runner.Run) bool {
	counts := func(r *runner.Run, client string) bool {
		increments := func(x evidence.Change) bool { return x.Key == c.claim.Key && x.Increments }
		return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
			return q.Client == client && slices.ContainsFunc(q.Changes, increments)
		})
	}
	if c.isRow() || c.isPrimitive() || c.claim.Surrendered() || !counts(c.scene, c.claim.Client()) {
		return false
	}
	p := d.probe(c, rival)
	return p.worksOn && counts(p.run, runner.ClientName(1))
}
