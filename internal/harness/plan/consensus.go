package plan

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// addStandby partitions a holder whose library renews its lease, for long enough
// to see whether it stops, while the rivals are already waiting.
func (p *collector) addStandby() {
	hold := p.Solo.Holds[0]
	if !hold.Traits().LibraryRenews {
		return
	}
	// Whether a write falls just after the lease depends on which renewal is the last.
	const phases = 4
	starts := []time.Duration{p.Solo.AtWork(hold)}
	for _, r := range p.Solo.Requests {
		if len(starts) < phases && r.Received.At > starts[0] && hold.Affected(r, evidence.Renew) {
			starts = append(starts, r.Received.At)
		}
	}
	for _, start := range starts {
		from, outage := start+runner.Hop/10, 3*p.Lease
		alone := p.Solo.Case.At(from, fault.Isolate("c1", p.LockServers, outage))
		p.add(experiment.Partition, func(w *tester) {
			c := w.WithRivals(alone, hold.Lock, from)
			c.Horizon += outage
			r := w.Try(c)
			r.Contended = r.RivalActive("c1", from, r.End)
			w.reorderWrites(r)
		})
	}
}

// addLeaderLoss partitions the first leader of a consensus group from its peers.
func (p *collector) addLeaderLoss() {
	outage := min(p.Lease+p.Lease/2, runner.LongOutage)
	action := fault.Isolate(p.LockServers[0], p.LockServers[1:], outage)
	p.add(experiment.ServerPartition, func(w *tester) {
		w.injectIntoServers(serverFault{setup: p.Solo.Case, actions: []fault.Action{action}, arrival: outage})
	})
}
