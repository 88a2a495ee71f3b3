package discover

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// A copy that is woken at any time soon has a round of a timer that polls. This file finds the sweeps of the others:
// a job that runs at some time of day, and a timeout that a request has set.

// rareWatch is how long after its copy is woken such a timer may fire.
const rareWatch = 2 * runner.LullMargin

// jobDelays holds how much later than at its first tick a job is tried, until it has work.
var jobDelays = []time.Duration{0, day, 7 * day, 31 * day}

// sweepsOfJob returns those of a job that has begun with some request in an idle copy.
func (d *agedDiscovery) sweepsOfJob(opener *evidence.Request, starts []aging, ofHandlers map[string]bool) (sweeps []sweep) {
	lullAt := func(start aging, delay time.Duration, counts bool) runner.Lull {
		tick := opener.Sent.At - runner.LullMargin
		lull := start.lullForTimer(0, rareWatch)
		if counts {
			lull.Timer.Counted = tick - lull.Timer.Bedtime
		}
		lull.To, lull.Timer.Tick, lull.Timer.Opener = tick+delay-lull.Timer.Lead, tick+delay, opener.Origin()
		return lull.WakingAt(tick + delay)
	}
	roundAt := func(start aging, lull runner.Lull) soloRound {
		return d.observeRound(sweep{start: start, write: opener}, lull)
	}
	// A scheduler that polls the clock would go through each second of a mere pause.
	counts := roundAt(starts[0], lullAt(starts[0], 0, false)).round == nil
	if counts && roundAt(starts[0], lullAt(starts[0], 0, true)).round == nil {
		d.report.AddGap(SweepGap(opener, "this job does not run after a long wait, or another timer gets in its way"))
		return nil
	}
	meets := false
	for _, start := range starts {
		tried := map[string]bool{}
		for _, delay := range jobDelays {
			x := roundAt(start, lullAt(start, delay, counts))
			if x.round == nil {
				break
			}
			meets = meets || slices.ContainsFunc(x.round.Requests, d.Baseline.Spec.MeetsOperations)
			if write := firstUntried(d.learnSweeping(x.round.Requests, ofHandlers), tried); write != nil {
				sweeps = append(sweeps, d.adoptRound(sweep{start: start, write: write}, x))
			}
		}
	}
	if meets && len(sweeps) == 0 {
		d.report.AddGap(runner.Gap{What: "the work of a scheduled job", Output: []string{opener.Text},
			Reason: "it has changed nothing that a request uses; if it can, seed data that is due"})
	}
	return sweeps
}

// firstUntried returns the first of some writes whose signature a set lacks, or nil, and adds them all.
func firstUntried(writes []*evidence.Request, tried map[string]bool) (first *evidence.Request) {
	for _, q := range writes {
		if first == nil && !tried[q.Signature()] {
			first = q
		}
		tried[q.Signature()] = true
	}
	return first
}

// sweepsOfTimeouts returns those that follow up to some time after the earlier requests of some agings, in the copy that has got them.
func (d *agedDiscovery) sweepsOfTimeouts(starts []aging, longest time.Duration, ofHandlers map[string]bool) (sweeps []sweep) {
	starts = slices.DeleteFunc(slices.Clone(starts), func(a aging) bool {
		return len(a.earlierSteps())+len(a.scene.Preparation.Shared)+d.Program.Prelude == 0
	})
	runs := make([]*runner.Run, len(starts))
	d.each(len(starts), func(beside *discovery, i int) {
		runs[i] = beside.observeTimer(starts[i], starts[i].lullForTimeout(longest), runner.RoundOn(sweeper))
	})
	known := d.stepsOfTimers()
	for i, r := range runs {
		if !r.IsWhole() {
			d.report.AddGap(runner.Gap{What: "timeouts that a request sets", Reason: "the run with a long wait has not finished"})
			continue
		}
		sweeps = append(sweeps, d.timeoutsIn(r, starts[i], known, ofHandlers)...)
	}
	return sweeps
}

func (a aging) lullForTimeout(age time.Duration) runner.Lull {
	lull := a.lullForTimer(age, rareWatch)
	lull.Timer.Counted, lull.Timer.Detour = runner.Never, true
	return lull
}

// stepsOfTimers returns the set of those that are known to be taken outside any HTTP request.
func (d *agedDiscovery) stepsOfTimers() map[string]bool {
	steps := maps.Clone(d.Baseline.Spec.Background)
	for step := range d.periods {
		steps[step] = true
	}
	for _, log := range slices.Concat(d.samples.Solo, d.samples.Serial) {
		for _, q := range log.Requests {
			if len(q.Effects) > 0 && log.ExchangeAt(q.Client, q.Sent) == nil {
				steps[outcome.Step(q)] = true
			}
		}
	}
	return steps
}

// timeoutsIn returns a sweep for each actor that has work after the lull of a run, unless it begins with a known step.
func (d *agedDiscovery) timeoutsIn(r *runner.Run, start aging, known, ofHandlers map[string]bool) (sweeps []sweep) {
	rest := slices.DeleteFunc(afterWaking(r), func(q *evidence.Request) bool { return len(q.Effects) == 0 })
	for len(rest) > 0 {
		opener := rest[0]
		isOwn := func(q *evidence.Request) bool { return q == opener || r.Continues(q, opener) }
		if known[outcome.Step(opener)] { // The same thread may run a timeout next.
			rest = rest[1:]
			continue
		}
		own := slices.DeleteFunc(slices.Clone(rest), func(q *evidence.Request) bool { return !isOwn(q) })
		rest = slices.DeleteFunc(rest, isOwn)
		if !slices.ContainsFunc(own, d.isWorkOfTimer) {
			continue
		}
		s := sweep{start: start, write: d.learnSweeping(own, ofHandlers)[0]}
		if s, round := d.earliestSweep(s, opener, r.Case.Lull.Length(), start.lullForTimeout); round != nil {
			sweeps = append(sweeps, s)
		}
	}
	return sweeps
}

// withTwin returns the sweep of a timeout in which each copy has got a request that sets one, and whether there is such a sweep.
func (d *agedDiscovery) withTwin(s sweep) (_ sweep, found bool) {
	twin, opener := aging{scene: s.start.scene, Operation: s.start.Operation}, s.lull.Timer.Opener
	for _, client := range []int{sweeper, 0} {
		for _, step := range s.start.earlierSteps() {
			step.Client, step.Visitor = client, 0
			twin.begun = append(twin.begun, step)
		}
	}
	s.start, s.lull = twin, twin.lullForTimeout(s.lull.Length())
	s.lull.Timer.Opener, s.lull.Timer.Detour = opener, false
	x := d.observeRound(s, s.lull)
	s.lull = x.lull
	other := d.observeTimer(twin, s.lull, runner.RoundOn(sweeper), runner.RoundOn(0))
	return s, x.works && d.Baseline.Spec.Trace(other.Log).RoundOf(runner.ClientName(0)) != nil
}

// describeWatch says for how long the timers of a service have been waited for.
func (d *agedDiscovery) describeWatch(timeouts time.Duration) {
	gap := runner.Gap{What: idleWork, Reason: "scheduled jobs are waited for " + rules.Duration(d.watched.Round(time.Second)) +
		", and a request's timeouts " + rules.Duration(timeouts)}
	d.report.Gaps = slices.DeleteFunc(d.report.Gaps, func(g runner.Gap) bool { return g.What == idleWork })
	d.report.AddGap(gap)
}
