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
func (r *role) learnRounds(p *process.Program) {
	solo := r.observe(0, 0)
	origin := p.After + r.TriggerDelay
	requests := slices.DeleteFunc(slices.Clone(solo.Requests), func(q *evidence.Request) bool { return len(q.Effects) == 0 || q.Sent.At < origin })
	if len(requests) == 0 {
		return
	}
	first := requests[0]
	if _, finishes := solo.Finish(); !finishes {
		if tick, period := tickOf(solo, requests); tick != nil {
			first, p.Tick, p.Period = tick, tick.Shape, period
		}
	}
	p.Lead = max(0, solo.WokeFor(first.Sent.At)-origin)
	if p.Tick == "" || p.Period.Round(time.Second) == 0 {
		return
	}
	shift := p.Period / 7
	if again := r.observe(0, shift).FirstLike(first); again != nil && (again.Sent.At-first.Sent.At-shift).Abs() > judge.Jitter {
		p.Scheduled, p.Period = true, p.Period.Round(time.Second)
	}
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
