package outcome

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// LockTaken reports whether the faults of a run have themselves taken a lock from its holder: they
// outlasted its lease, ended its session, destroyed its key, or held up a write until the lock was
// gone. No client can prevent that, so the harm that follows is a limit of the design. Any other
// harm is a bug. Faults holds the Fault and Heal events of the run.
func LockTaken(log *evidence.Log, faults []history.Event, end time.Duration) bool {
	if len(faults) == 0 || len(log.Holds) == 0 {
		return false
	}
	consensus := slices.ContainsFunc(log.Requests, (*evidence.Request).ToConsensusGroup)
	var outages []period
	for _, e := range faults {
		switch a := fault.Recorded(e.Value); {
		case e.Kind != history.Fault:
		case a.Kind.AffectsClock(), a.Kind == fault.KindTakeover, a.Kind.CrashesServer() && consensus:
			return true // The servers and the holder no longer agree on the time, or on who grants the lock.
		case a.Duration > 0:
			outages = append(outages, period{e.At, e.At + a.Duration})
		case a.Kind.SplitsNetwork() || a.Kind == fault.KindFill:
			outages = append(outages, period{e.At, history.Forever})
		}
	}
	for _, h := range log.Holds {
		hindered := slices.Clip(outages)
		for _, q := range log.Requests {
			if q.Hold != h {
				continue
			}
			if lateFor(h, q) {
				return true
			}
			if waited := (period{q.Sent.At, cmp.Or(q.Received.At, q.Abandoned.At, end)}); waited.length() > Jitter && waited.to > faults[0].At {
				hindered = append(hindered, waited)
			}
		}
		needed := cmp.Or(h.To.At, log.Exited(h.Client).At, end)
		if slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return taken(log, h, c, needed, hindered) }) {
			return true
		}
	}
	return false
}

// Jitter is the longest delay that is no fault: any scheduler or network causes as much.
const Jitter = 50 * time.Millisecond

type period struct{ from, to time.Duration }

func (p period) length() time.Duration { return p.to - p.from }

// lateFor reports whether the network has held up a request until its hold was over.
func lateFor(h *evidence.Hold, q *evidence.Request) bool {
	arrived := cmp.Or(q.Blocked, q.Executed)
	return arrived.At-q.Sent.At > Jitter && !h.Concerns(q) && (h.To.Before(arrived) || !h.LiveAt(arrived))
}

// taken reports whether a claim that was needed until some time ended earlier because of a fault.
// Hindered holds the periods in which the holder could not act.
func taken(log *evidence.Log, h *evidence.Hold, c *evidence.Claim, needed time.Duration, hindered []period) bool {
	lapsed := c.Expires
	if c.Ended.Happened() && c.Ended.At < c.Expires {
		if c.EndedBy == nil || c.Surrendered() {
			return c.EndedBy == nil // The server has lost it, or ended its session.
		}
		lapsed = c.Ended.At // A rival has taken it for stale.
	}
	if lapsed > needed {
		return false
	}
	// Without the fault, the holder's next renewal or its release would have come that much earlier.
	next := needed
	for _, q := range log.Requests {
		if q.Client == h.Client && q.Sent.At > lapsed && h.Concerns(q) {
			next = min(next, q.Sent.At)
		}
	}
	var lost time.Duration
	for _, p := range hindered {
		if p.from > lapsed || p.to < c.Refresh.Sent.At {
			continue
		}
		if lost += p.length(); p.to >= lapsed || lost >= next-lapsed {
			return true
		}
	}
	return false
}
