package variants

import (
	"slices"
	"time"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/walltime"
	"locksim/internal/simulator/database"
)

// The planned runs begin early in a second. In its later half, a column without fractions rounds the present up, so a new row lies
// in the future, and the next query for what has begun misses it.

// roundedUpGap is blocking because every other real run has what the planned ones lack.
var roundedUpGap = runner.Gap{
	What: "a time that its column rounds up", Blocking: true,
	Reason: "in the later half of a second the stored time lies in the future, and the program acts differently; " +
		"give the column fractions, or cut them off before the write",
	Faults: evidence.Races,
}

// roundedLeaseGap is not, since a rival that is refused for a moment longer may do no harm.
var roundedLeaseGap = runner.Gap{
	What:   "a lease whose time is stored in the later half of a second",
	Reason: "its column may round that up, and the program then acts differently; give the column fractions, and release by the owner",
	Faults: evidence.Races, Assumption: "nothing depends on the rounding of a lease's time",
}

// The places in a second at which a time is stored in the two runs. Each leaves as much of its half as it can for the next operation.
const earlyPhase, latePhase = 20 * time.Millisecond, 520 * time.Millisecond

// studyRounding repeats two operations in series, early and late in a second, if the first stores a time in whole seconds.
func (t repeats) studyRounding(first, second discover.Operation) []runner.Gap {
	apart := t.p.Series.Case(slices.Concat(first.StepsOn(0), second.StepsOn(1)), t.p.Series.Slot)
	if apart.Lateness != nil || apart.Faults != nil {
		return nil
	}
	if write := storesWholeSecond(first.Alone, false); write != nil && passesTime(t.p, first.Alone, second.Alone) {
		roundsUp := func(late *runner.Run) bool { return storesWholeSecond(late, true) != nil }
		if gaps := t.compareHalves(roundedUpGap, apart, write, roundsUp); gaps != nil {
			return gaps
		}
	}
	if acquire := leasesByWholeSecond(first.Alone); acquire != nil { // A deadline does not show whether it was rounded.
		return t.compareHalves(roundedLeaseGap, apart, acquire, func(*runner.Run) bool { return true })
	}
	return nil
}

// compareHalves runs a case with a write in each half of a second. The earlier run is spared unless the later one matters.
func (t repeats) compareHalves(gap runner.Gap, c runner.Case, write *evidence.Request, matters func(late *runner.Run) bool) []runner.Gap {
	series := t.p.Series
	usual := series.Run(t.x, c)
	i := slices.IndexFunc(usual.Requests, func(q *evidence.Request) bool { return q.Signature() == write.Signature() })
	if i < 0 || !usual.IsWhole() {
		return nil
	}
	at := func(phase time.Duration) runner.Case {
		return c.Later((phase + time.Second - usual.Requests[i].Executed.At%time.Second).Truncate(time.Millisecond))
	}
	late := series.Run(t.x, at(latePhase))
	if !matters(late) {
		return nil
	}
	early := series.Run(t.x, at(earlyPhase))
	t.unsteady = func() []string { return differingPlaces(t.p, early, series.Run(t.x, early.Case.Stretched())) }
	return t.compare(gap, early, late)
}

// storesWholeSecond returns the first request of a run that stores the present in a row without its fraction, or nil. With roundedUp,
// that has to make it a later time.
func storesWholeSecond(r *runner.Run, roundedUp bool) *evidence.Request {
	for _, q := range r.Requests {
		now := q.Executed.At
		for _, c := range q.Changes {
			if c.Kind != evidence.Row || c.New == nil {
				continue
			}
			isAhead := walltime.HasTimeNear(*c.New, now.Truncate(time.Second)+time.Second, 0) && now%time.Second >= time.Second/2
			if isAhead || !roundedUp && walltime.HasTimeNear(*c.New, now.Truncate(time.Second), 0) {
				return q
			}
		}
	}
	return nil
}

// leasesByWholeSecond returns the first acquire of a run that stores a time without a fraction in a row, or nil.
func leasesByWholeSecond(r *runner.Run) *evidence.Request {
	isWhole := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && e.Claim.StoredTime > 0 && e.Claim.StoredTime%time.Second == 0
	}
	for _, q := range r.Requests {
		hasColumns := q.Server == database.MySQLName || q.Server == database.PostgresName
		if hasColumns && r.IsLockRequest(q) && slices.ContainsFunc(q.Effects, isWhole) {
			return q
		}
	}
	return nil
}

// unpaddedGap is blocking because every tenth real run has what the planned ones lack.
var unpaddedGap = runner.Gap{
	What: "a time in the first tenth of a second", Blocking: true,
	Reason: "its fraction then has fewer digits, and a rival gets past the holder; pad the fraction with zeros, or add it as a number",
	Faults: evidence.Races,
}

// earlyInASecond finds the locks that join the seconds of a time and its fraction as text. The holder reads the clock just before
// that fraction gains a digit, and its rival just after.
func earlyInASecond(x *runner.Runner, found discover.Result) []runner.Gap {
	const lastShortPhase = 99 * time.Millisecond
	for _, p := range found.Faulted() {
		usual, granted, hasLease := rivalAtOnce(p)
		if !hasLease {
			continue
		}
		shift := (time.Second + lastShortPhase - granted%time.Second).Truncate(time.Millisecond) % time.Second
		early := x.Simulate(&p.Target, usual.Later(shift), runner.MaxEvents)
		gap := unpaddedGap
		if !early.IsWhole() {
			gap.Blocking, gap.Assumption = false, "nothing depends on the last digits of a time"
		} else if intrusions(p, early) == nil {
			continue
		}
		if gaps := compareContention(p, x.Simulate(&p.Target, usual, runner.MaxEvents), early, gap); gaps != nil {
			return gaps
		}
	}
	return nil
}
