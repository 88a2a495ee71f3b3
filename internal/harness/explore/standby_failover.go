package explore

import (
	"fmt"
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// Reissue is a fencing token that two clients were granted.
type Reissue struct {
	// Text says which, as a clause.
	Text string
	// Order is that of an [Example].
	Order int
}

// addResourceFailovers replaces each server beside the system that has a replica. That one lags by itself,
// so the failover only has to come right after a commit: that of the grant, and that of each kind of write.
func (p *planner) addResourceFailovers(report *Report) {
	for _, resource := range p.Resources {
		server := resource.Name()
		heirs := p.abilities[server].Heirs
		if len(heirs) == 0 || !p.allows(experiment.Failover) {
			continue
		}
		used := slices.ContainsFunc(p.solo.Requests, func(q *evidence.Request) bool { return q.Server == server })
		if !used || len(p.lockServers) == 0 {
			report.addGap(Gap{What: "failover of " + server, Reason: "it is only injected into a program that takes a lock and uses that server"})
			continue
		}
		failover := fault.Failover(server, heirs[0], 0)
		for _, atGrant := range []bool{false, true} {
			f := serverFault{setup: p.solo.source, actions: []fault.Action{failover}, atGrant: atGrant}
			p.add(experiment.Failover, func(w *worker) { w.strikeServers(f) })
		}
		for _, q := range p.distinct(p.solo, func(q *evidence.Request) bool { return q.Server == server && q.CommittedBy != nil }) {
			p.add(experiment.Failover, func(w *worker) { w.strikeAfter(q.CommittedBy, failover) })
		}
	}
}

// strikeAfter injects a fault as soon as c1 has the reply to a request, and then lets rivals come.
func (w *worker) strikeAfter(q *evidence.Request, action fault.Action) {
	at := max(q.Executed.At, q.Received.At) + hop/10
	r := w.try(w.withRivals(w.solo.source.at(at, action), "", at+shortPause))
	r.contended = r.rivalActive(q.Client, at, r.End)
}

// reissueIn returns the token that a run has granted twice, or nil.
func (w *worker) reissueIn(r *run) *Reissue {
	first, second := r.ReissuedToken()
	if first == nil {
		return nil
	}
	return &Reissue{Order: w.order, Text: fmt.Sprintf("a token is granted twice (%s and %s both get %s from %s)",
		first.Client, second.Client, first.Token.Value, first.Token.Counter)}
}
