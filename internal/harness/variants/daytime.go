package variants

import (
	"time"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// Runs begin with a new year. For some hours after it, nearly every way to write a time keeps the order of times.

const (
	day  = 24 * time.Hour
	year = 365 * day
	// afternoon is an hour that a clock with 12 hours writes as an earlier one.
	afternoon = 15 * time.Hour
)

// These are blocking because the run that shows them has two holders, and no fault.
var (
	afternoonGap = runner.Gap{
		What: "a lease in the afternoon", Blocking: true,
		Reason: "a rival then gets past the holder; store and compare whole times, or write the hour from 00 to 23",
		Faults: evidence.Races,
	}
	newYearGap = runner.Gap{
		What: "a lease that ends in the next day or year", Blocking: true,
		Reason: "a rival then gets past the holder; store and compare whole times, or write them with the year first",
		Faults: evidence.Races,
	}
)

// rivalAtOnce returns a case whose rival asks just after the grant of a lock with a time in it, and the time of that grant.
func rivalAtOnce(p *discover.Profile) (c runner.Case, granted time.Duration, found bool) {
	if p.Contended == nil || p.Tick > 0 || p.Solo.Case.Faults != nil {
		return runner.Case{}, 0, false
	}
	h := p.Solo.FirstHold(hasStoredTime)
	if h == nil {
		return runner.Case{}, 0, false
	}
	granted = h.Claims[0].Request.Executed.At
	return p.WithRival(p.Solo.Case, h.Lock, granted+granted-p.Solo.RequestedAt(h)+2*runner.Hop), granted, true
}

// atOtherHours finds the leases that exclude a rival only because the runs begin with a new year.
func atOtherHours(x *runner.Runner, found discover.Result) (gaps []runner.Gap) {
	for _, p := range found.Faulted() {
		c, granted, hasLease := rivalAtOnce(p)
		if !hasLease {
			continue
		}
		inAfternoon := contendOnOtherClocks(x, p, c, afternoonGap, afternoon, afternoon-day)
		gaps = append(gaps, inAfternoon...)
		if inAfternoon != nil && inAfternoon[0].Blocking { // The year ends after noon too, so that would be the same finding.
			continue
		}
		// Whole seconds keep the rounding as it is. The grant comes in the last but one, so that the rival asks in the old year too.
		yearsEnd := -granted.Truncate(time.Second) - 2*time.Second
		gaps = append(gaps, contendOnOtherClocks(x, p, c, newYearGap, yearsEnd, yearsEnd+year)...)
	}
	return gaps
}

// contendOnOtherClocks repeats a case with all clocks moved by the first step after which the lock is still acquired. The data of
// the set-up may allow that only in the past, or only in the future.
func contendOnOtherClocks(x *runner.Runner, p *discover.Profile, c runner.Case, gap runner.Gap, steps ...time.Duration) []runner.Gap {
	for _, step := range steps {
		target := p.Target
		target.ClocksBehind = -step
		moved := x.Simulate(&target, c, runner.MaxEvents)
		if !moved.IsWhole() || !hasGrant(moved) {
			continue
		}
		if intrusions(p, moved) == nil {
			return nil
		}
		return compareContention(p, x.Simulate(&p.Target, c, runner.MaxEvents), moved, gap)
	}
	if usual := x.Simulate(&p.Target, c, runner.MaxEvents); !usual.IsWhole() {
		return nil // Other gaps say what the usual runs cannot do.
	}
	gap.Blocking, gap.Assumption = false, "a lease works at any time of day"
	gap.Reason = "no such run has got the lock and finished"
	return []runner.Gap{gap}
}

func hasGrant(r *runner.Run) bool {
	return r.FirstHold(func(h *evidence.Hold) bool { return h.Client == runner.ClientName(0) }) != nil
}
