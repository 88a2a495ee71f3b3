package explore

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/judge"
)

const (
	// clockSkew is how far two clocks may differ without any fault.
	clockSkew = time.Second
	// ticksCounted is the number of periods in which the work is counted.
	ticksCounted = 3
)

// rateJobs lets two copies of a scheduled job run with clocks that differ a little.
func (t *testbed) rateJobs(report *Report) []job {
	first := t.solo.Holds[0]
	if t.tick == 0 || len(first.Claims) == 0 {
		return nil
	}
	var ticks []time.Duration
	for _, h := range t.solo.Holds {
		if len(h.Claims) > 0 && h.Claims[0].Request.Signature() == first.Claims[0].Request.Signature() {
			ticks = append(ticks, h.Attempted.At)
		}
	}
	skew, tally := clockSkew, &judge.Window{}
	switch end, finishes := t.solo.finish(); {
	case len(ticks) >= 3: // The first may not be one of the schedule's.
		period := ticks[2] - ticks[1]
		skew, tally.From = min(skew, period/4), ticks[1]-period/4
		tally.To = tally.From + ticksCounted*period
	case finishes:
		tally.To = end + skew + t.tail
	default:
		report.addGap(Gap{What: "two copies with skewed clocks", Reason: "running alone, the scheduled job did not show its period"})
		return nil
	}
	start := t.solo.source.Starts[0]
	c := Case{Starts: []time.Duration{start, start}, Horizon: tally.To, Tally: tally}.at(0, fault.ClockStep(clientName(1), -skew))
	x := job{counts: func(r *run) bool { return r.buggy }, run: func(w *worker) {
		r := w.tryWithin(c, sequelEvents)
		r.contended = r.rivalActive(clientName(0), tally.From, tally.To)
	}}
	if t.allows(experiment.ClientClockBack) {
		x.fault = experiment.ClientClockBack
	}
	return []job{x}
}
