package plan

import (
	"slices"

	"locksim/internal/base/tcp"
	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// A fault may do no harm only because its experiments stop short of what its title says. This file tells the result so.

// noTakeover keeps a lease from being called safe only because every rival has stayed out.
var noTakeover = runner.Gap{
	What:   "the takeover of an expired lease",
	Reason: "no rival has got the lock while its holder was paused beyond the TTL; if another program frees it, add that with --rival",
	Faults: evidence.Overlaps, Assumption: "nobody takes over an expired lease",
}

// InFlight is the gap of a program whose data a lost reply harms. Other faults lose replies too, but come between requests here.
var InFlight = runner.Gap{
	What:   "other faults in the middle of a request",
	Reason: "a lost reply does harm, and a reset, a partition or a failing server can lose one too",
	Faults: []string{"reset", "partition", "restart", "power-loss", "failover", "hang", "leader-loss"}, Assumption: "no reply is lost",
}

// Bound returns the condition under which a fault is as harmless in production as in the program's experiments, or "".
func Bound(program *discover.Profile, kind *experiment.Class) string {
	const shortOutage = "an outage ends within 3 minutes"
	inSession := func(h *evidence.Hold) bool { return h.Traits().Expiry == evidence.SessionEnd }
	if program.Stepwise && slices.Contains(evidence.Interruptions, kind.Test.ID) { // The serial runs get the same fault.
		return "half-done work may be left or repeated"
	}
	switch kind {
	case experiment.FullMemory:
		return "no lock is evicted; see --eviction"
	case experiment.Hang, experiment.ErrorOutage, experiment.ServerPartition:
		if program.Lease >= runner.LongOutage {
			return shortOutage
		}
	case experiment.Partition:
		if _, delivered := tcp.Redelivery(justBeyond(program.Lease)); !delivered {
			return shortOutage
		}
		if program.Solo.FirstHold(inSession) != nil {
			return "no TCP keepalive ends the session"
		}
	}
	return ""
}

// describeSparedServers reports those that the program writes to and that never fail, since the lock is in a database.
func (p *collector) describeSparedServers(report *findings.Report) {
	for _, q := range p.Solo.Requests {
		isSpared := p.Abilities[q.Server].Fill && !slices.Contains(p.LockServers, q.Server)
		if isSpared && p.allows(experiment.Restart) && p.Solo.Protects(q) {
			report.AddGap(runner.Gap{What: "the loss of the data on " + q.Server, Reason: "only the lock's servers and the databases are restarted",
				Faults: evidence.Crashes, Assumption: q.Server + " keeps its data"})
		}
	}
}
