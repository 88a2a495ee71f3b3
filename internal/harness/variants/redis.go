package variants

import (
	"cmp"
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/runner"
)

// onNewestRedis finds the programs that ask for the server's release, and have other code for a later one.
func onNewestRedis(x *runner.Runner, found discover.Result) []runner.Gap {
	return departureWith(x, found, protocol.NewestRelease, func(r *runner.Run) bool {
		return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.TellsRelease })
	}, runner.Gap{What: "the code for a later release of Redis",
		Reason: "the program sends other commands to a newer server; name yours with --redis-version",
		Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the server is Redis 7.0"})
}

// withLostReplicas finds the programs that wait for as many replicas as the primary has. In the planned partitions it still counts them.
func withLostReplicas(x *runner.Runner, found discover.Result) []runner.Gap {
	waitsIn := func(r *runner.Run) int {
		return len(slices.DeleteFunc(slices.Clone(r.Requests), func(q *evidence.Request) bool { return !q.AwaitsReplicas }))
	}
	for _, p := range found.Faulted() {
		asks := p.Solo != nil && slices.ContainsFunc(p.Solo.Requests, func(q *evidence.Request) bool { return q.TellsReplicas })
		if !asks || waitsIn(p.Solo) == 0 {
			continue
		}
		target := p.Target
		target.Program.Protocol = append(slices.Clip(target.Program.Protocol), protocol.LostReplicas)
		alone := x.Simulate(&target, p.Solo.Case, runner.MaxEvents)
		if waitsIn(alone) < waitsIn(p.Solo) && (len(alone.Holds) > 0 || !alone.IsWhole()) {
			return []runner.Gap{{What: "a Redis primary that has lost its replicas",
				Reason: "it does so after 60 s of a partition, or when their link breaks, and the program then waits for none; " +
					"give WAIT a fixed number",
				Faults: []string{experiment.Failover.Test.ID, experiment.SplitBrain.Test.ID}, Assumption: "the replicas are still connected"}}
		}
	}
	return nil
}

// withCrowdedStreams finds the programs that rank the IDs of a stream as text, or by their millisecond alone.
func withCrowdedStreams(x *runner.Runner, found discover.Result) []runner.Gap {
	return departureWith(x, found, protocol.CrowdedStreams, func(r *runner.Run) bool {
		return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.GetsEntryIDs })
	}, runner.Gap{What: "many entries of a stream within a millisecond",
		Reason: "the program then acts differently, and as text 5-10 is less than 5-9; compare both parts of an ID as numbers",
		Faults: evidence.Races, Assumption: "the entries of a stream are a millisecond apart"})
}

// departureWith repeats two copies in series, or else a solo run, with a protocol option. It returns a gap if they send other requests.
func departureWith(x *runner.Runner, found discover.Result, option string, concerns func(*runner.Run) bool, gap runner.Gap) []runner.Gap {
	for _, p := range found.Faulted() {
		usual := cmp.Or(p.InSeries, p.Solo)
		if usual == nil || !concerns(usual) {
			continue
		}
		target := p.Target
		target.Program.Protocol = append(slices.Clip(target.Program.Protocol), option)
		if q := firstDeparture(usual.Own(), x.Simulate(&target, usual.Case, runner.MaxEvents)); q != nil {
			gap.Output = q.Quote()
			return []runner.Gap{gap}
		}
	}
	return nil
}
