package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A token that is computed from the time, in whatever form, differs between copies only if they read their clocks apart. The
// rivals of the planned faults come later than the holder, but real copies often start together, as from cron.

// observeTwins looks for a case in which c2 draws the token of c1. It may do that as it starts or as it acquires, and the time
// between the two may be random.
func (d *discovery) observeTwins() {
	cases := []runner.Case{d.InLockstep(d.Solo.Holds[0])}
	if start := d.Solo.Case.Starts[0] + runner.ContentionOffset; cases[0].Starts[1] != start && d.Tick == 0 {
		cases = append(cases, cases[0].WithClient(1, "", start))
		cases[1].Horizon += max(0, start-cases[0].Starts[1])
	}
	for _, together := range cases {
		twin, gap := d.observeTwin(together), sameTokenGap
		if h := d.sharedToken(twin); h != nil {
			d.Twins = d.Simulate(&d.Target, together, runner.MaxEvents)
			addGapAt(d.report, h.Claims[0].Request, gap)
			return
		}
		first := slices.IndexFunc(d.Solo.Holds, func(h *evidence.Hold) bool { return usesToken(d.Solo, h) })
		if first >= len(twin.Holds) {
			gap.Reason = "the run that would show whether they draw one has not come to its acquire"
			d.report.AddGap(gap)
			return
		}
	}
}

var sameTokenGap = runner.Gap{What: "most faults between two copies with the same token",
	Reason: "copies that start within a millisecond draw the same one; add a random part",
	Faults: slices.Concat(evidence.Races, evidence.Overlaps), Assumption: "no two copies draw the same token"}

// observeTwin runs c2 of a case alone.
func (d *discovery) observeTwin(c runner.Case) *runner.Run {
	c.Starts = []time.Duration{runner.Absent, c.Starts[1]}
	c.Horizon = max(c.Horizon, d.Solo.Holds[len(d.Solo.Holds)-1].From.At+runner.ShortPause)
	return d.Simulate(&d.Target, c, runner.MaxEvents)
}

// sharedToken returns a hold of the solo run whose token c2 draws only at the time of a twin, or nil.
func (d *discovery) sharedToken(twin *runner.Run) *evidence.Hold {
	for i, h := range d.Solo.Holds {
		if usesToken(d.Solo, h) && hasTokenOf(twin, i, h) && !hasTokenOf(d.Contenders[0], i, h) {
			return h
		}
	}
	return nil
}

// usesToken reports whether a holder comes back to its lock. A time that is only left there tells nobody apart.
func usesToken(r *runner.Run, h *evidence.Hold) bool {
	return len(h.Claims) > 0 && slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return h.Claims[0].Request.Received.Before(q.Sent) && q.Shape != h.Claims[0].Request.Shape && h.Concerns(q)
	})
}

// hasTokenOf reports whether the hold of a run with some index has the owner of another hold.
func hasTokenOf(r *runner.Run, index int, h *evidence.Hold) bool {
	if index >= len(r.Holds) || len(r.Holds[index].Claims) == 0 {
		return false
	}
	return r.Holds[index].Claims[0].HasTokenOf(h.Claims[0])
}
