package plan

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// addResourceFailovers replaces each server beside the system that has a replica. That one lags by itself,
// so the failover only has to come right after a commit: that of the grant, and that of each kind of write.
func (p *collector) addResourceFailovers(report *findings.Report) {
	for _, resource := range p.Resources {
		server := resource.Name()
		heirs := p.Abilities[server].Heirs
		if len(heirs) == 0 || !p.allows(experiment.Failover) {
			continue
		}
		used := slices.ContainsFunc(p.Solo.Requests, func(q *evidence.Request) bool { return q.Server == server })
		if !used || len(p.LockServers) == 0 {
			report.AddGap(noFailover(server))
			continue
		}
		failover := fault.Failover(server, heirs[0], 0)
		for _, atGrant := range []bool{false, true} {
			f := serverFault{setup: p.Solo.Case, actions: []fault.Action{failover}, atGrant: atGrant}
			p.add(experiment.Failover, func(w *tester) { w.injectIntoServers(f) })
		}
		for _, q := range distinct(p.Profile, p.Solo, func(q *evidence.Request) bool { return q.Server == server && q.CommittedBy != nil }) {
			p.add(experiment.Failover, func(w *tester) { w.injectAfter(q.CommittedBy, failover) })
		}
	}
}

// describeSparedReplicas reports the failovers that a program without a lock does not get.
func (p *collector) describeSparedReplicas(report *findings.Report) {
	for _, q := range p.Solo.Requests {
		if len(p.Abilities[q.Server].Heirs) > 0 && p.allows(experiment.Failover) {
			report.AddGap(noFailover(q.Server))
		}
	}
}

func noFailover(server string) runner.Gap {
	return runner.Gap{What: "failover of " + server, Reason: "it is only injected into a program that takes a lock and uses that server"}
}

// injectAfter injects a fault as soon as c1 has the reply to a request, and then lets rivals come.
func (w *tester) injectAfter(q *evidence.Request, action fault.Action) {
	at := max(q.Executed.At, q.Received.At) + runner.Hop/10
	r := w.Try(w.WithRivals(w.Solo.Case.At(at, action), "", at+runner.ShortPause))
	r.Contended = r.RivalActive(q.Client, at, r.End)
}
