package discover

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// No usual run lasts until a timer fires that has a period of several minutes. This file finds those in one long run.

const (
	// longestPeriod is that of the slowest timer whose next round is waited for. A slower one is woken at its time of day.
	longestPeriod = time.Hour
	// closeWatch is how long the timers of the watched copy fire on time. After that, they may be up to a minute late.
	closeWatch = 10 * time.Minute
	// slowBeat divides the usual periods of those that have not repeated by then.
	slowBeat = closeWatch / 2
)

// watch returns the run of a copy that gets no request for some time, and notes for how long that has worked.
func (d *agedDiscovery) watch(scene *Profile, length time.Duration, sleep process.Sleep, bound int) *runner.Run {
	target, lull := scene.Target, scene.Series.LullForTimer(nil, 0, length+time.Minute)
	sleep.From += lull.Timer.Bedtime
	target.Program.Sleep = sleep
	r := d.Simulate(&target, scene.Series.WithTimer(lull, nil, runner.RoundOn(sweeper)), bound)
	d.watched = max(d.watched, min(length, cmp.Or(r.Exited(runner.ClientName(sweeper)).At, r.End)))
	return r
}

// learnSlowTimers adds to the background what an idle copy keeps doing.
func (d *agedDiscovery) learnSlowTimers(scene *Profile, ofHandlers map[string]bool) {
	spec := &d.Baseline.Spec
	sleep := process.Sleep{From: closeWatch, Tick: time.Minute, Beat: slowBeat}
	r := d.watch(scene, min(2*longestPeriod, shiftFor(d.Solo)), sleep, 2*lullEvents)
	d.periods = periodsIn(r, func(*evidence.Request) bool { return true })
	writes := periodsIn(r, func(q *evidence.Request) bool { return q.Has(evidence.Write) })
	if r.End > r.Case.Lull.Timer.Bedtime+2*backgroundWatch { // What it has ceased to write was for the set-up's data.
		maps.DeleteFunc(d.writesUnasked, func(step string, _ bool) bool { return writes[step] == 0 })
	}
	for _, q := range r.Requests {
		if len(q.Effects) == 0 || d.periods[outcome.Step(q)] == 0 || spec.InBackground(q) {
			continue
		}
		step := outcome.Step(q)
		spec.Background[step] = !ofHandlers[step]
		d.writesUnasked[step] = writes[step] > 0 && (r.IsLockRequest(q) || !spec.MeetsOperations(q)) // Any other write makes it a sweep.
	}
	background := polls{spec: spec, places: map[string]bool{}}
	background.learn(r)
	d.polled = background.places
	d.learnJobsIn(r)
}

// learnDailyJobs watches an idle copy for a day, unless that would take too long.
func (d *agedDiscovery) learnDailyJobs(scene *Profile) {
	if d.watched < 2*longestPeriod || slices.Max(d.ages) < sweepAge {
		return
	}
	d.jobTick = time.Minute
	if len(d.periods) > 0 || d.hasHeartbeats(scene) { // Each waking is costly then.
		d.jobTick = time.Hour / 4
	}
	d.learnJobsIn(d.watch(scene, sweepAge, process.Sleep{Tick: d.jobTick, Beat: time.Hour}, lullEvents))
}

// hasHeartbeats reports whether an idle copy does more than wake up.
func (d *agedDiscovery) hasHeartbeats(scene *Profile) bool {
	const ticks, eventsPerWaking = 10, 3 // It may also look at its clock.
	eventsIn := func(length time.Duration) int {
		return d.watch(scene, length, process.Sleep{Tick: time.Minute, Beat: time.Hour}, lullEvents).Events
	}
	return eventsIn(2*ticks*time.Minute)-eventsIn(ticks*time.Minute) > ticks*eventsPerWaking
}

func (d *agedDiscovery) learnJobsIn(r *runner.Run) {
	for _, q := range afterWaking(r) {
		isRare := len(q.Effects) > 0 && d.periods[outcome.Step(q)] == 0 && !d.Baseline.Spec.InBackground(q)
		if isRare && !d.opensJob(q) && outcome.FirstOfBurst(r.Log, q) == q {
			d.jobs = append(d.jobs, q)
		}
	}
}

func (d *agedDiscovery) opensJob(q *evidence.Request) bool {
	return slices.ContainsFunc(d.jobs, func(opener *evidence.Request) bool { return opener.Signature() == q.Signature() })
}

// maxMissedTicks is how many a scheduler may have to go through after a lull. One can take several milliseconds of real time.
const maxMissedTicks = 360

// limitAges drops the ages that are too much for a scheduler which first goes through every tick that it has missed.
func (d *agedDiscovery) limitAges(scene *Profile) {
	if len(d.periods) == 0 {
		return
	}
	period := max(time.Second, slices.Min(slices.Collect(maps.Values(d.periods))).Round(time.Second))
	after := func(age time.Duration) *runner.Run {
		return d.observeTimer(aging{scene: scene}, scene.Series.LullForTimer(nil, age, watchFor(period)), runner.RoundOn(sweeper))
	}
	const missed, eventsPerRequest = maxMissedTicks / 2, 16 // The older data may give it work.
	soon, late := after(ages[1]), after(ages[1]+missed*period)
	if late.Events-soon.Events > missed/2+eventsPerRequest*(len(late.Requests)-len(soon.Requests)) {
		d.ages = agesBelow(max(maxMissedTicks*period, ages[3]+1))
	}
	fires := func(r *runner.Run) bool {
		return slices.ContainsFunc(afterWaking(r), func(q *evidence.Request) bool { return len(q.Effects) > 0 })
	}
	for age := min(sweepAge, slices.Max(d.ages)); age > ages[1] && !fires(after(age)); age = slices.Max(d.ages) {
		d.ages = agesBelow(age / 2)
	}
}

// periodsIn returns the period of each step that the woken copy of a run still takes at its end, among the requests that match.
func periodsIn(r *runner.Run, matches func(*evidence.Request) bool) map[string]time.Duration {
	periods, last := map[string]time.Duration{}, map[string]time.Duration{}
	longestGap := func(step string) time.Duration {
		if r.End < closeWatch {
			return watchFor(periods[step]) / 2
		}
		return periods[step] + slowBeat
	}
	for _, q := range r.Requests {
		if len(q.Effects) == 0 || q.Client != runner.ClientName(sweeper) || !matches(q) {
			continue
		}
		step := outcome.Step(q)
		previous, repeats := last[step]
		mayBeLate := periods[step] >= minPeriod && q.Sent.At > r.Case.Lull.Timer.Bedtime+closeWatch && q.Sent.At-previous <= longestGap(step)
		if repeats && !mayBeLate {
			periods[step] = max(periods[step], q.Sent.At-previous)
		}
		last[step] = q.Sent.At
	}
	maps.DeleteFunc(periods, func(step string, period time.Duration) bool {
		return period > longestPeriod+time.Minute || r.End-last[step] > longestGap(step)
	})
	return periods
}

// watchFor returns the time in which a timer with some period has a round, even if it is late. A cron scheduler
// that has been suspended may first wait out the rest of its last period.
func watchFor(period time.Duration) time.Duration {
	const lateness = 30 * time.Second
	if period == 0 {
		return backgroundWatch
	}
	return 2*period + lateness
}

func (d *agedDiscovery) longestWatch() time.Duration {
	return max(backgroundWatch, watchFor(slices.Max(append(slices.Collect(maps.Values(d.periods)), 0))))
}
