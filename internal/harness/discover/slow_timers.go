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
)

// learnSlowTimers watches a copy that gets no request for a day, and adds to the background what it keeps doing.
// It returns the first request of each rarer job.
func (d *agedDiscovery) learnSlowTimers(scene *Profile, ofHandlers map[string]bool) (jobs []*evidence.Request) {
	spec, target := &d.Baseline.Spec, scene.Target
	lull := scene.Series.LullForTimer(nil, 0, d.reach()+time.Minute)
	target.Program.SleepsFrom = lull.Timer.Bedtime + closeWatch
	r := d.Simulate(&target, scene.Series.WithTimer(lull, nil, runner.RoundOn(sweeper)), watchEvents)
	d.watched = min(d.reach(), r.End, cmp.Or(r.Exited(runner.ClientName(sweeper)).At, r.End))
	d.periods = periodsIn(r, func(*evidence.Request) bool { return true })
	writes := periodsIn(r, func(q *evidence.Request) bool { return q.Has(evidence.Write) })
	if r.End > lull.Timer.Bedtime+2*backgroundWatch { // What it has ceased to write was for the set-up's data.
		maps.DeleteFunc(d.writesUnasked, func(step string, _ bool) bool { return writes[step] == 0 })
	}
	seen := map[string]bool{}
	for _, q := range r.Requests {
		if len(q.Effects) == 0 || spec.InBackground(q) || q.Sent.At < lull.Timer.Bedtime || seen[outcome.Step(q)] {
			continue
		}
		step := outcome.Step(q)
		seen[step] = true
		if d.periods[step] > 0 {
			spec.Background[step] = !ofHandlers[step]
			d.writesUnasked[step] = writes[step] > 0 && (r.IsLockRequest(q) || !spec.MeetsOperations(q))
		} else if outcome.FirstOfBurst(r.Log, q) == q {
			jobs = append(jobs, q)
		}
	}
	return jobs
}

// watchEvents lasts a day for a service with a few polls.
const watchEvents = 8 * lullEvents

// reach returns how long a timer can be waited for.
func (d *discovery) reach() time.Duration {
	if shift := shiftFor(d.Solo); shift < longestPeriod {
		return shift
	}
	return sweepAge
}

// periodsIn returns the period of each step that the woken copy of a run still takes at its end, among the requests that match.
func periodsIn(r *runner.Run, matches func(*evidence.Request) bool) map[string]time.Duration {
	periods, last := map[string]time.Duration{}, map[string]time.Duration{}
	longestGap := func(step string) time.Duration {
		if r.End < closeWatch {
			return watchFor(periods[step]) / 2
		}
		return periods[step] + process.SleepingBeat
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
