package plan

import (
	"slices"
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

// exposedMembers returns the first leader of a consensus group, and the member that the holder talks to. In production
// that may be the leader just as well.
func (p *collector) exposedMembers() []string {
	members := []string{p.LockServers[0]}
	for _, claim := range p.Solo.ExclusiveHold().Claims {
		if server := claim.Request.Server; slices.Contains(p.LockServers, server) && !slices.Contains(members, server) {
			members = append(members, server)
		}
	}
	return members
}

// addLeaderLoss partitions each of those from its peers.
func (p *collector) addLeaderLoss() {
	const election = 5 * time.Second // A new leader resets the TTL of every lease.
	outage := min(p.Lease+max(p.Lease/2, election), runner.LongOutage)
	for _, member := range p.exposedMembers() {
		peers := slices.DeleteFunc(slices.Clone(p.LockServers), func(server string) bool { return server == member })
		f := serverFault{setup: p.Solo.Case, actions: []fault.Action{fault.Isolate(member, peers, outage)}, arrival: outage}
		p.add(experiment.ServerPartition, func(w *tester) { w.injectIntoServers(f) })
	}
}
