package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// minPeriod tells the rounds of a timer from those of a loop over some items.
const minPeriod = 2 * judge.Jitter

// learnRounds gives a program the lead of the role's work. If that is periodic, it also lets it stop after one round.
// It returns how long after the lead the role has made each kind of write.
func (r *role) learnRounds(p *process.Program) (lastWrite time.Duration) {
	solo := r.observe(0, 0)
	origin := p.After + r.TriggerDelay
	isNoWork := func(q *evidence.Request) bool { return len(q.Effects) == 0 || q.Sent.At < origin }
	requests := slices.DeleteFunc(slices.Clone(solo.Requests), isNoWork)
	if len(requests) == 0 {
		return 0
	}
	first := requests[0]
	if _, ends := endOfWork(solo, p); !ends {
		if tick, period := tickOf(solo, requests); tick != nil {
			first, p.Tick, p.Period = tick, tick.Shape, period
		}
	}
	p.Lead = max(0, solo.WokeFor(first.Sent.At)-origin)
	if whole := p.Period.Round(time.Second); whole > 0 && r.followsWallClock(first, p.Period) {
		p.Scheduled, p.Period = true, whole
	}
	return max(0, lastNew(requests, (*evidence.Request).WritesData)-origin-p.Lead)
}

// endOfWork is [runner.Run.Finish] for a program whose timers and heartbeats may go on. That has ended
// if the second half of the run is silent, since a schedule would have fired again.
func endOfWork(solo *runner.Run, p *process.Program) (end time.Duration, ends bool) {
	if at, finishes := solo.Finish(); finishes {
		return at, true
	}
	for _, q := range solo.Requests {
		if p.IsWork(q) {
			end = max(end, q.Sent.At, q.Received.At)
		}
	}
	return end, solo.End > 2*end
}

// followsWallClock reports whether a later start fails to delay a tick by as much.
func (r *role) followsWallClock(tick *evidence.Request, period time.Duration) bool {
	shift := period / 7
	again := r.observe(0, shift).FirstLike(tick)
	return again != nil && (again.Sent.At-tick.Sent.At-shift).Abs() > judge.Jitter
}

// lastNew returns by when each kind of request that matches has been executed once, or 0.
func lastNew(requests []*evidence.Request, matches func(*evidence.Request) bool) (at time.Duration) {
	seen := map[string]bool{}
	for _, q := range requests {
		if matches(q) && !seen[q.Signature()] {
			at, seen[q.Signature()] = max(at, q.Executed.At), true
		}
	}
	return at
}

// onlyRepeats reports whether a long run has shown all its work early, and has no timer that a first look could miss.
func onlyRepeats(r *runner.Run) bool {
	last := map[string]time.Duration{}
	for _, q := range r.Requests {
		if q.Sent.At-last[q.Fate()] > firstLook/4 {
			return false
		}
		last[q.Fate()] = q.Sent.At
	}
	return len(r.Requests) > 0 && r.Requests[len(r.Requests)-1].Sent.At > firstLook
}

// tickOf returns the request that begins the first round of a run, or nil, and the time until the next. Of several timers,
// it takes that of a lock, or else the slowest: by its second round, the others have fired too.
func tickOf(solo *runner.Run, requests []*evidence.Request) (tick *evidence.Request, period time.Duration) {
	last, gaps := map[string]time.Duration{}, map[string]time.Duration{}
	for _, q := range requests {
		isRenewal := solo.AffectsLock(q, evidence.Renew) && !q.Has(evidence.Grant)
		if before, seen := last[q.Shape]; seen && !isRenewal {
			gaps[q.Shape] = max(gaps[q.Shape], q.Sent.At-before)
		}
		last[q.Shape] = q.Sent.At
	}
	for _, q := range requests {
		if solo.AffectsLock(q, evidence.Grant) && gaps[q.Shape] >= minPeriod {
			period = gaps[q.Shape]
			break
		}
		period = max(period, gaps[q.Shape])
	}
	i := slices.IndexFunc(requests, func(q *evidence.Request) bool { return (gaps[q.Shape] - period).Abs() <= period/4 })
	if period < minPeriod {
		return nil, 0
	}
	return requests[i], gaps[requests[i].Shape]
}
