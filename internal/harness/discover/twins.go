package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A token that is computed from the time, in whatever form, differs between copies only if they read their clocks apart. The
// rivals of the planned faults come later than the holder, but real copies often start together, as from cron.

// observeTwins lets c2 run alone at the time of the solo run, to find out whether it then draws the token of c1.
func (d *discovery) observeTwins() {
	together := d.InLockstep(d.Solo.Holds[0])
	twin := together
	twin.Starts = []time.Duration{runner.Absent, together.Starts[1]}
	twin.Horizon = max(twin.Horizon, d.Solo.Holds[len(d.Solo.Holds)-1].From.At+runner.ShortPause)
	alone := d.Simulate(&d.Target, twin, runner.MaxEvents)
	for i, h := range d.Solo.Holds {
		if usesToken(d.Solo, h) && hasTokenOf(alone, i, h) && !hasTokenOf(d.Contenders[0], i, h) {
			d.Twins = d.Simulate(&d.Target, together, runner.MaxEvents)
			addGapAt(d.report, h.Claims[0].Request, runner.Gap{What: "most faults between two copies with the same token",
				Reason: "copies that start within a millisecond draw the same one; add a random part",
				Faults: slices.Concat(evidence.Races, evidence.Overlaps), Assumption: "no two copies draw the same token"})
			return
		}
	}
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
