package discover

import (
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// findSweeps lets the timers of a service meet the oldest data of some agings. It adds what they do then to the background, and
// gives each scene in which that is something new a case with the timers of two copies.
func (d *agedDiscovery) findSweeps(all []aging) {
	scope := &d.Baseline.Spec.Scope
	if len(scope.Background) == 0 || !scope.IsService(d.Program.Title) {
		return
	}
	starts := d.distinctStarts(all)
	cases, runs := make([]runner.Case, len(starts)), make([]*runner.Run, len(starts))
	d.each(len(starts), func(beside *discovery, i int) {
		a := starts[i]
		cases[i] = a.scene.Series.WithTimers(a.earlierSteps(), sweepAge, backgroundWatch)
		runs[i] = beside.Simulate(&a.scene.Target, cases[i].TimersApart(), runner.MaxEvents/10)
	})
	scope.Background, scope.Sweeping = maps.Clone(scope.Background), map[string]bool{}
	for i, r := range runs {
		if !r.IsWhole() {
			d.report.AddGap(runner.Gap{What: "what timers do with expired data", Reason: "the run with a day of waiting has not finished"})
		} else if write := d.learnSweep(r); write != nil {
			d.sweeps[starts[i].scene] = append(d.sweeps[starts[i].scene], cases[i])
			d.report.AddGap(runner.Gap{What: "races between the requests and a timer that finds expired data", Output: []string{write.Text},
				Reason: "it meets only the timer of another copy, and no fault; run its work as a --rival",
				Faults: union(evidence.Races, evidence.Interruptions), Assumption: "no request or fault meets the timer for expired data"})
		}
	}
}

// sweepAge outlasts reservations, and not the records of them.
const sweepAge = day + day/24

// distinctStarts returns one aging of the service for each state in which a lull begins.
func (d *agedDiscovery) distinctStarts(all []aging) (starts []aging) {
	for _, a := range all {
		isSame := func(b aging) bool {
			return a.scene.Preparation.Equal(b.scene.Preparation) && slices.Equal(a.earlierSteps(), b.earlierSteps())
		}
		if a.Program == d.Program.Title && !slices.ContainsFunc(starts, isSame) {
			starts = append(starts, a)
		}
	}
	return starts
}

// learnSweep returns the first write of a new kind that a run has after its lull, if that is on the operations' data, or else nil.
func (d *agedDiscovery) learnSweep(r *runner.Run) (first *evidence.Request) {
	spec := &d.Baseline.Spec
	for _, q := range r.Requests {
		if q.Sent.At < sweepAge/2 || len(q.Effects) == 0 || spec.IsRelayed(q) {
			continue
		}
		step := outcome.Step(q)
		spec.Background[step] = true
		if q.Has(evidence.Write) && !d.writesUnasked[step] && !spec.Sweeping[step] {
			spec.Sweeping[step] = true
			if first == nil && spec.MeetsOperations(q) {
				first = q
			}
		}
	}
	return first
}
