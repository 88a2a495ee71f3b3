package plan

import (
	"maps"
	"slices"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/base/tcp"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// recoveryCases returns a recovery run for each way in which a copy has reacted to a fault that heals. The first of
// each class of fault come first, in case not all can be run.
func recoveryCases(s *discover.Profile, first []Outcome, usual *runner.Run) []recoveryCase {
	familiar, seen := map[string]bool{}, map[string]bool{"": true}
	for _, q := range slices.Concat(s.Solo.Requests, s.Contended.Requests, usual.Requests) {
		familiar[q.Fate()] = true
	}
	var rounds [][]recoveryCase
	perClass := map[*experiment.Class]int{}
	for _, result := range first {
		for _, r := range result.Runs {
			c, heals := recoveryCaseOf(s, r)
			if !heals {
				continue
			}
			reaction := reaction(r, c.Aftermath, familiar)
			if seen[reaction] {
				continue
			}
			seen[reaction] = true
			round := perClass[result.Class]
			perClass[result.Class]++
			if round == len(rounds) {
				rounds = append(rounds, nil)
			}
			rounds[round] = append(rounds[round], recoveryCase{c, result.Class, r.Contended, r.Events})
		}
	}
	return slices.Concat(rounds...)
}

// lastingFaults returns a gap that names the faults of which no run can have a recovery run, if there are any.
func lastingFaults(s *discover.Profile, first []Outcome) (gap runner.Gap, found bool) {
	var classes []*experiment.Class
	heals := map[*experiment.Class]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			if result.Class == nil || len(r.Case.Faults) == 0 || r.WhyUntested() != "" {
				continue
			}
			if _, known := heals[result.Class]; !known {
				classes = append(classes, result.Class)
			}
			_, healed := recoveryCaseOf(s, r)
			heals[result.Class] = heals[result.Class] || healed
		}
	}
	var names []string
	for _, class := range classes {
		if !heals[class] && class != experiment.Contention {
			names = discover.AddOnce(names, (&findings.Row{Title: class.Test.Title}).Phrase())
		}
	}
	return runner.Gap{What: "recovery from some faults (" + strings.Join(names, ", ") + ")",
		Reason: "they change clocks, locks or data for good, so a run without them cannot tell what should follow"}, len(names) > 0
}

// reaction sums up what the survivor of a run does that it never does without a fault. It is "" if that is nothing.
func reaction(r *runner.Run, a *runner.Recovery, familiar map[string]bool) string {
	survivor, novel, lastChange := runner.ClientName(a.Survivor), map[string]bool{}, ""
	for _, q := range r.Requests {
		if q.Client != survivor {
			continue
		}
		if !familiar[q.Fate()] {
			novel[q.Fate()] = true
		}
		if r.AffectsLock(q, evidence.Grant, evidence.Renew, evidence.Remove) {
			lastChange = q.Fate()
		} else if r.WritesAsWaiter(q) {
			lastChange = "waiting with " + q.Fate()
		}
	}
	holds := slices.DeleteFunc(slices.Clone(r.Holds), func(h *evidence.Hold) bool { return h.Client != survivor })
	holdsAgain := len(holds) > 1 && holds[len(holds)-1].From.At > a.Healed
	if r.Exited(survivor).Happened() && !holdsAgain { // Only what it has left on the servers can matter.
		novel = map[string]bool{"it ends after " + lastChange: true}
	}
	if r.HasFault(judge.DestroysData) { // What it has loaded into the server may be missed only later.
		novel["the server restarts"] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(novel)), "\n")
}

// recoveryCaseOf returns a run's case with an aftermath, and whether it has faults that all heal.
func recoveryCaseOf(s *discover.Profile, r *runner.Run) (c runner.Case, heals bool) {
	c = r.Case
	if !r.IsWhole() || r.Missed || len(c.Faults) == 0 || c.Again > 0 || len(c.Boots) > 0 {
		return c, false
	}
	healed, terminated := time.Duration(0), false
	for _, event := range r.Faults {
		a := fault.Recorded(event.Value)
		switch {
		case event.Kind != history.Fault:
			continue
		case a.Kind.AffectsClock(), a.Mode == fault.Suspend, a.Kind.SplitsNetwork() && a.Duration == 0, a.Duration >= discover.ObservationHorizon:
			return c, false
		case judge.DestroysData(a) && (a.Kind != fault.KindRestart || needsDataOf(s, a.Target)):
			return c, false
		case a.Kind.SplitsNetwork():
			redelivered, _ := tcp.Redelivery(a.Duration)
			a.Duration = max(a.Duration, redelivered)
		case a.Kind == fault.KindSigterm && !r.Exited(a.Target).Happened():
			terminated, a.Duration = true, gracePeriod
		}
		healed = max(healed, event.At+a.Duration+runner.Hop)
	}
	survivor := 0
	for i := range c.Starts {
		if hit := c.Faults[0].Action; hit.Target == runner.ClientName(i) || hit.Peer == runner.ClientName(i) {
			survivor = i
		}
	}
	// The recovery run has no use for the day that a rival has waited for a dead client's key.
	waitsForADay := r.End > healed+judge.Eternity
	return continued(s, c, survivor, healed).WithRecovery(func(a *runner.Recovery) { a.Terminated = terminated }), !waitsForADay
}

// needsDataOf reports whether the work may depend on data that a server loses when it restarts.
func needsDataOf(s *discover.Profile, server string) bool {
	seeds := func(q *evidence.Request) bool {
		return q.Server == server && q.Has(evidence.Write) && q.Hold == nil && !s.Solo.IsLockRequest(q)
	}
	return !slices.Contains(s.Baseline.Durable, server) && (len(s.Setup) > 0 || slices.ContainsFunc(s.Solo.Requests, seeds))
}
