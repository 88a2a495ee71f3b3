package plan

import (
	"slices"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// addResetDuringJob breaks a worker's connection to its broker just after a delivery. It brings no rival, which would take the job.
// So the worker may reconnect, and get that again, before it has finished it.
func (p *collector) addResetDuringJob() {
	isDelivery := func(e evidence.Effect) bool { return e.Takes && strings.HasPrefix(e.Key, evidence.MessageScheme) }
	i := slices.IndexFunc(p.Solo.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, isDelivery) })
	if i < 0 || !slices.ContainsFunc(p.Solo.Requests[i:], func(q *evidence.Request) bool { return q.Acknowledges }) {
		return
	}
	job := p.Solo.Requests[i]
	c := p.Solo.Case.At(job.Received.At+runner.Hop/2, fault.Reset(job.Client, job.Server))
	c.Horizon += p.Tail
	p.addUncontended(experiment.Reset, func(w *tester) { w.Try(c) })
}
