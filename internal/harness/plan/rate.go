package plan

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

const (
	// clockSkew is how far two clocks may differ without any fault.
	clockSkew = time.Second
	// ticksCounted is the number of periods in which the work is counted.
	ticksCounted = 3
)

// rateJobs lets two copies of a scheduled job run with clocks that differ a little.
func (t *Planner) rateJobs(report *findings.Report) []Experiment {
	first := t.Solo.Holds[0]
	if t.Tick == 0 || len(first.Claims) == 0 {
		return nil
	}
	var ticks []time.Duration
	for _, h := range t.Solo.Holds {
		if len(h.Claims) > 0 && h.Claims[0].Request.Signature() == first.Claims[0].Request.Signature() {
			ticks = append(ticks, h.Attempted.At)
		}
	}
	skew, tally := clockSkew, &judge.Window{}
	switch end, finishes := t.Solo.Finish(); {
	case len(ticks) >= 3: // The first may not be one of the schedule's.
		period := ticks[2] - ticks[1]
		skew, tally.From = min(skew, period/4), ticks[1]-period/4
		tally.To = tally.From + ticksCounted*period
	case finishes:
		tally.To = end + skew + t.Tail
	default:
		report.AddGap(runner.Gap{What: "two copies with skewed clocks", Reason: "running alone, the scheduled job did not show its period"})
		return nil
	}
	start := t.Solo.Case.Starts[0]
	c := runner.Case{Starts: []time.Duration{start, start}, Horizon: tally.To, Tally: tally}
	c = c.At(0, fault.ClockStep(runner.ClientName(1), -skew))
	x := Experiment{Counts: func(r *runner.Run) bool { return r.Buggy }, run: func(w *tester) {
		r := w.TryWithin(c, recoveryEvents)
		r.Contended = r.RivalActive(runner.ClientName(0), tally.From, tally.To)
	}}
	if t.allows(experiment.ClientClockBack) {
		x.Class = experiment.ClientClockBack
	}
	return []Experiment{x}
}
