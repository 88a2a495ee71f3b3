package discover

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// This file finds the timers of a service that have work once data has aged, and sweep_races.go prepares their races.

// sweep is a timer that has work some time after the earlier operation of an aging.
type sweep struct {
	start aging
	// write is its first on the operations' data.
	write *evidence.Request
	// period is 0 if it is not known.
	period time.Duration
	// lull ends with a round that does that work.
	lull runner.Lull
}

// sweepAge outlasts reservations, and not the records of them. lateSweepAge is for timers that have no work by then.
const sweepAge, lateSweepAge = day + time.Hour, 6 * day

const unmetTimer = "nothing meets the timer for expired data"

// sweeper is the copy that is woken for a round.
const sweeper = 1

// findSweeps lets the timers of a service meet the oldest data of some agings, and adds what they do then to the background.
// The usual baseline shares that, since a fault may last until data expires.
func (d *agedDiscovery) findSweeps(all []aging) (sweeps []sweep) {
	scope := &d.Baseline.Spec.Scope
	starts := d.distinctStarts(all)
	if len(starts) == 0 || !scope.IsService(d.Program.Title) {
		return nil
	}
	ofHandlers := stepsOfHandlers(slices.Concat(d.samples.Solo, d.samples.Serial)...)
	d.learnSlowTimers(starts[0].scene, ofHandlers)
	d.limitAges(starts[0].scene)
	d.learnDailyJobs(starts[0].scene)
	if len(scope.Background) > 0 {
		sweeps = d.sweepsOfPolls(starts, ofHandlers)
	}
	for _, opener := range d.jobs {
		if !scope.InBackground(opener) { // Otherwise it is a later part of some round.
			sweeps = append(sweeps, d.sweepsOfJob(opener, starts, ofHandlers)...)
		}
	}
	timeouts := min(sweepAge, shiftFor(d.Solo), slices.Max(d.ages))
	if len(d.periods)+len(d.jobs) > 0 { // A scheduler may go through each second of the pause.
		timeouts = min(timeouts, 2*longestPeriod)
	}
	d.describeWatch(timeouts)
	return append(sweeps, d.sweepsOfTimeouts(starts, timeouts, ofHandlers)...)
}

// sweepsOfPolls returns those of the timers that keep firing.
func (d *agedDiscovery) sweepsOfPolls(starts []aging, ofHandlers map[string]bool) (sweeps []sweep) {
	oldest := slices.Max(d.ages)
	for _, age := range slices.Compact([]time.Duration{min(sweepAge, oldest), min(lateSweepAge, oldest)}) {
		for i, r := range d.wakeAfter(starts, func(a aging) runner.Lull { return a.lullForTimer(age, d.longestWatch()) }) {
			sweeps = append(sweeps, d.sweepsIn(r, starts[i], ofHandlers)...)
		}
		if len(sweeps) > 0 {
			return sweeps
		}
	}
	if oldest < sweepAge {
		d.report.AddGap(runner.Gap{What: "what timers do with data that is over " + rules.Duration(oldest) + " old",
			Reason: "their scheduler goes through every tick of a longer wait; shorten the TTLs for the test",
			Faults: evidence.Races, Assumption: unmetTimer})
	}
	return nil
}

// sweepsIn returns a sweep for each timer that has work in a run, and for each age at which it gets more.
func (d *agedDiscovery) sweepsIn(r *runner.Run, start aging, ofHandlers map[string]bool) (sweeps []sweep) {
	if !r.IsWhole() {
		d.report.AddGap(runner.Gap{What: "what timers do with expired data", Reason: "the run with a long wait has not finished",
			Faults: evidence.Races, Assumption: unmetTimer})
		return nil
	}
	idle, tried := d.idleScope(), map[string]bool{}
	isOfJob := func(q *evidence.Request) bool {
		return len(d.jobs) > 0 && d.opensJob(outcome.FirstOfBurst(r.Log, q)) && idle.OpenerOf(r.Log, q) == nil
	}
	for _, write := range d.learnSweeping(slices.DeleteFunc(afterWaking(r), isOfJob), ofHandlers) {
		if tried[write.Signature()] {
			continue
		}
		tried[write.Signature()] = true
		opener := idle.OpenerOf(r.Log, write)
		if opener == nil {
			d.report.AddGap(SweepGap(write, "it is not known which poll leads to this write"))
			continue
		}
		period := d.periods[outcome.Step(opener)]
		lullOf := func(age time.Duration) runner.Lull {
			lull := start.lullForTimer(age, watchFor(period))
			lull.Timer.Bedtime = bedtimeIn(r, opener)
			return lull
		}
		if s, round := d.earliestSweep(sweep{start: start, write: write, period: period}, opener, r.Case.Lull.Length(), lullOf); round != nil {
			sweeps = append(sweeps, s)
			for _, q := range round.Requests {
				tried[q.Signature()] = tried[q.Signature()] || q.Has(evidence.Write)
			}
		}
	}
	return sweeps
}

// idleScope returns one whose background is only what timers do while nothing has expired.
func (d *discovery) idleScope() *outcome.Scope {
	idle := &outcome.Scope{Background: maps.Clone(d.Baseline.Spec.Background)}
	maps.DeleteFunc(idle.Background, func(step string, _ bool) bool { return d.ofSweeps[step] })
	return idle
}

func afterWaking(r *runner.Run) []*evidence.Request {
	return slices.DeleteFunc(slices.Clone(r.Requests), func(q *evidence.Request) bool { return q.Sent.At < r.Case.Lull.Timer.Wakes[sweeper] })
}

// describeUnracedSweep lists what [discovery.learnEarlySweep] has taken out of the operations, for a test that races no timer.
func (d *discovery) describeUnracedSweep() {
	for _, log := range d.samples.Solo {
		if i := slices.IndexFunc(log.Requests, func(q *evidence.Request) bool { return q.WritesData() && d.Baseline.Spec.IsSwept(q) }); i >= 0 {
			d.report.AddGap(SweepGap(log.Requests[i], "no round of it could be set up"))
		}
	}
}

// SweepGap says why the timer that makes some write has not met every rival.
func SweepGap(write *evidence.Request, reason string) runner.Gap {
	return runner.Gap{What: "some races with a timer that finds expired data", Output: []string{write.Text},
		Reason: reason + "; run its work as a --rival", Faults: evidence.Races, Assumption: unmetTimer}
}

func (a aging) lullForTimer(age, watch time.Duration) runner.Lull {
	return a.scene.Series.LullForTimer(a.earlierSteps(), age, watch)
}

func (d *discovery) observeTimer(a aging, lull runner.Lull, later ...[]runner.Step) *runner.Run {
	return d.Simulate(&a.scene.Target, a.scene.Series.WithTimer(lull, a.earlierSteps(), slices.Concat(later...)), runner.MaxEvents/10)
}

// wakeAfter returns for each aging the run in which c2 is woken after its lull, or nil if the test is interrupted.
func (d *discovery) wakeAfter(starts []aging, lullOf func(aging) runner.Lull) []*runner.Run {
	runs := make([]*runner.Run, len(starts))
	d.each(len(starts), func(beside *discovery, i int) {
		runs[i] = beside.observeTimer(starts[i], lullOf(starts[i]), runner.RoundOn(sweeper))
	})
	if d.ctx.Err() != nil {
		return nil
	}
	return runs
}

// startsLike reports whether the lulls of two agings begin in the same state.
func (a aging) startsLike(b aging) bool {
	return a.scene.Preparation.Equal(b.scene.Preparation) && slices.Equal(a.earlierSteps(), b.earlierSteps())
}

// distinctStarts returns one aging of the service for each such state.
func (d *agedDiscovery) distinctStarts(all []aging) (starts []aging) {
	for _, a := range all {
		if a.Program == d.Program.Title && !slices.ContainsFunc(starts, a.startsLike) {
			starts = append(starts, a)
		}
	}
	return starts
}

// stepsOfHandlers returns the set of those that some runs take during an HTTP request.
func stepsOfHandlers(logs ...*evidence.Log) map[string]bool {
	steps := map[string]bool{}
	for _, log := range logs {
		for _, q := range log.Requests {
			if len(q.Effects) > 0 && log.ExchangeAt(q.Client, q.Sent) != nil {
				steps[outcome.Step(q)] = true
			}
		}
	}
	return steps
}

// learnSweeping takes note of some requests that a timer sends after a lull, and returns those that are its work.
func (d *agedDiscovery) learnSweeping(requests []*evidence.Request, ofHandlers map[string]bool) (writes []*evidence.Request) {
	for _, q := range requests {
		if !d.Baseline.Spec.IsRelayed(q) {
			d.learnSweepStep(q, ofHandlers)
		}
		if d.isWorkOfTimer(q) {
			writes = append(writes, q)
		}
	}
	return writes
}

// isWorkOfTimer reports whether a request is a call, or a write of the operations' data, that no usual run has.
func (d *discovery) isWorkOfTimer(q *evidence.Request) bool {
	spec := &d.Baseline.Spec
	return d.isWriteOnDemand(q) && !spec.IsRelayed(q) && (spec.MeetsOperations(q) || q.HasOn(outcome.IsExternal, evidence.Write))
}

// learnSweepStep takes note of a request that a timer sends once data has aged.
func (d *discovery) learnSweepStep(q *evidence.Request, ofHandlers map[string]bool) {
	if len(q.Effects) == 0 {
		return
	}
	scope, step := &d.Baseline.Spec.Scope, outcome.Step(q)
	if !scope.Background[step] && !ofHandlers[step] {
		scope.Background[step], d.ofSweeps[step] = true, true
	}
	if d.isWriteOnDemand(q) {
		scope.Sweeping[step] = true
	}
}

// lullMaker returns the lull in which data gets to some age.
type lullMaker func(age time.Duration) runner.Lull

// earliestSweep completes a sweep with the shortest lull that gives it work, so that logins are still valid. It also returns
// that round, or nil if there is none.
func (d *agedDiscovery) earliestSweep(s sweep, opener *evidence.Request, oldest time.Duration, at lullMaker) (sweep, *outcome.Operation) {
	for _, age := range append(agesBelow(oldest)[1:], oldest) {
		lull := at(age)
		lull.Timer.Opener = opener.Origin()
		if x := d.observeRound(s, lull); x.works {
			return d.adoptRound(s, x), x.round
		}
	}
	d.report.AddGap(SweepGap(s.write, "its first round after a long wait does not do this, or another timer gets in its way"))
	return s, nil
}

// adoptRound completes a sweep with a round that does its work, and adds that to the serial runs.
func (d *agedDiscovery) adoptRound(s sweep, x soloRound) sweep {
	d.samples.Aged = append(d.samples.Aged, outcome.Pair{First: cmp.Or(s.start.earlier, &s.start.Operation).Alone.Log, Again: x.run.Log})
	d.ofTimers, s.lull = append(d.ofTimers, x.run), x.lull
	d.report.AddGap(agedFaultsGap(s.write))
	d.describeCompounds(x.run, x.round.Requests)
	return s
}

// bedtimeIn returns a time shortly after a round of c1, if a run has one in time. That leaves it the longest for a request.
func bedtimeIn(r *runner.Run, opener *evidence.Request) time.Duration {
	const roundLength, mostSooner = 50 * runner.Hop, 10 * time.Second
	latest := r.Case.Lull.Timer.Bedtime
	for _, q := range slices.Backward(r.Requests) {
		at := q.Sent.At + roundLength
		if q.Client == runner.ClientName(0) && q.Signature() == opener.Signature() && latest-mostSooner < at && at <= latest {
			return at
		}
	}
	return latest
}

// soloRound is a run of a timer alone.
type soloRound struct {
	run *runner.Run
	// round is nil if it has not fired, or has been disturbed.
	round *outcome.Operation
	// lull has the time of that.
	lull runner.Lull
	// works means that it has made the write of its sweep.
	works bool
}

func (d *discovery) observeRound(s sweep, lull runner.Lull) soloRound {
	r := d.observeTimer(s.start, lull, runner.RoundOn(sweeper))
	round := d.Baseline.Spec.Trace(r.Log).RoundOf(runner.ClientName(sweeper))
	if round == nil || !d.isSerial(r) {
		return soloRound{run: r, lull: lull}
	}
	from := round.Requests[0].Sent.At
	lull.Timer.From, lull.Timer.To = from, from+slotAround(runner.EndOf(round)-from)+lull.Timer.Slot
	isWork := func(q *evidence.Request) bool { return q.Has(evidence.Write) && q.Signature() == s.write.Signature() }
	return soloRound{r, round, lull, slices.ContainsFunc(round.Requests, isWork)}
}
