package plan

import (
	"slices"

	"locksim/internal/base/tcp"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// A fault may do no harm only because its experiments stop short of what its title says. This file tells the result so.

// noTakeover keeps a lease from being called safe only because every rival has stayed out.
var noTakeover = runner.Gap{
	What:   "the takeover of an expired lease",
	Reason: "no rival has got the lock while its holder was paused beyond the TTL; if another program frees it, add that with --rival",
	Faults: evidence.Overlaps, Assumption: "nobody takes over an expired lease",
}

const timelessData = "no data depends on that clock"

// Bounds returns the conditions under which a fault is as harmless in production as in the program's experiments.
func Bounds(program *discover.Profile, kind *experiment.Class) (bounds []string) {
	const shortOutage = "an outage ends within 3 minutes"
	add := func(applies bool, bound string) {
		if applies {
			bounds = append(bounds, bound)
		}
	}
	isPause := kind == experiment.Pause || kind == experiment.StatementPause || kind == experiment.Suspend
	interrupts := slices.Contains(evidence.Interruptions, kind.Test.ID) || isPause && program.CanTimeOut
	// The serial runs get the same fault.
	add(program.Stepwise && interrupts, evidence.HalfDone)
	// A jump is sized and timed to take the lock, and not to reorder stored times or to expire other records.
	add(kind.IsClockJump() && slices.ContainsFunc(program.Solo.Requests, (*evidence.Request).WritesData), timelessData)
	switch kind {
	case experiment.Restart: // The server says so only if some copy lives to ask for that data.
		add(slices.ContainsFunc(program.Solo.Requests, func(q *evidence.Request) bool {
			return q.WritesData() && q.Unsynced && (len(program.Solo.Holds) == 0 || slices.Contains(program.LockServers, q.Server))
		}), evidence.RedisMayForget)
	case experiment.Drift: // It begins with a hold, but a real one has had time to add up.
		hold := program.Solo.ExclusiveHold()
		add(hold != nil && !program.Consensus && program.IsJudgedByRivals(hold), "the clocks have not drifted apart before")
	case experiment.FullMemory:
		add(!program.Evicts, "no key is evicted [see --eviction]")
	case experiment.Hang, experiment.ErrorOutage, experiment.ServerPartition:
		add(program.Lease >= runner.LongOutage, shortOutage)
		isSpared := func(q *evidence.Request) bool { return q.Undemanding }
		add(kind == experiment.ErrorOutage && slices.ContainsFunc(program.Solo.Requests, isSpared), "BEGIN does not fail")
	case experiment.Partition:
		_, delivered := tcp.Redelivery(justBeyond(program.Lease))
		inSession := func(h *evidence.Hold) bool { return h.Traits().Expiry == evidence.SessionEnd }
		add(!delivered, shortOutage)
		add(program.Solo.FirstHold(inSession) != nil, "no TCP keepalive ends the session")
	}
	return bounds
}

// describeSparedData reports the data that an eviction or a clock jump could remove. Both are timed to take the lock, which may be
// before that data exists. Unlike a bound, this also qualifies a claim that the data is safe from two holders.
func (p *collector) describeSparedData(report *findings.Report) {
	for _, q := range p.Solo.Requests {
		if !p.Abilities[q.Server].Fill {
			continue
		}
		if p.Evicts && q.WritesData() && p.allows(experiment.FullMemory) {
			report.AddGap(runner.Gap{What: "the eviction of data", Reason: "the memory fills up only while the lock is held",
				Faults: []string{experiment.FullMemory.Test.ID}, Assumption: evidence.RedisMayForget})
		}
		expires := func(e evidence.Effect) bool { return e.TTL > 0 && p.writesDataTo(e.Key) }
		if slices.ContainsFunc(q.Effects, expires) && p.allows(experiment.ServerClockAhead) {
			report.AddGap(runner.Gap{What: "a clock jump that expires data", Reason: "the jumps are only as long as the lock's TTL",
				Faults: []string{experiment.ServerClockAhead.Test.ID}, Assumption: timelessData})
		}
	}
}

func (p *collector) writesDataTo(key string) bool {
	isWrite := func(e evidence.Effect) bool { return e.Key == key && e.Kind == evidence.Write && e.Data }
	return slices.ContainsFunc(p.Solo.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, isWrite) })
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

// describeSparedShutdowns reports the databases that only crash. In a planned stop, a real one answers with errors of its own,
// and a program may handle those by other code than a broken connection.
func (p *collector) describeSparedShutdowns(report *findings.Report) {
	for _, resource := range p.Resources {
		server := resource.Name()
		_, isDatabase := resource.(database.Resource)
		isUsed := slices.ContainsFunc(p.Solo.Requests, func(q *evidence.Request) bool { return q.Server == server })
		if isDatabase && isUsed && p.allows(experiment.Restart) && !slices.Contains(p.Restarts[server], fault.Shutdown) {
			report.AddGap(runner.Gap{What: "a planned restart of " + server,
				Reason: "it only crashes here, so no request gets the error with which a real server stops",
				Faults: []string{experiment.Restart.Test.ID}, Assumption: "a shutdown is handled like a crash"})
		}
	}
}
