package judge

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// This file tells how much the faults of a run have disturbed it. From least to most, a run is
// faultless, undisturbed, merely disturbed, or one in which a lock was taken.

// Faultless reports whether nothing at all was injected.
func (run *Run) Faultless() bool { return len(run.Faults) == 0 }

// undisturbed reports whether a run has no fault, apart from pauses that are too short to count as one.
func (run *Run) undisturbed() bool { return run.OnlyJitters() && !run.lockTaken() }

// OnlyJitters is undisturbed, but also if such a pause has outlasted a lease.
func (run *Run) OnlyJitters() bool {
	isJitter := func(_ history.Event, a fault.Action) bool { return a.Kind == fault.KindPause && a.Duration <= Jitter }
	return !run.Staggered && run.onlyFaults(isJitter)
}

// onlyFaults reports whether every fault of a run matches.
func (run *Run) onlyFaults(matches func(history.Event, fault.Action) bool) bool {
	return !slices.ContainsFunc(run.Faults, func(e history.Event) bool { return !matches(e, fault.Recorded(e.Value)) })
}

// HasFault reports whether some fault of a run matches.
func (run *Run) HasFault(matches func(fault.Action) bool) bool {
	return !run.onlyFaults(func(_ history.Event, a fault.Action) bool { return !matches(a) })
}

func isPause(e history.Event) bool { return fault.Recorded(e.Value).Kind == fault.KindPause }

func (run *Run) isClient(name string) bool {
	return slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool { return p.Name == name })
}

// lockTaken reports whether the faults of a run have themselves taken a lock from its holder: they
// outlasted its lease, ended its session, destroyed its key, or held up a write until the lock was
// gone. No client can prevent that, so the harm that follows is a limit of the design.
func (run *Run) lockTaken() bool {
	if run.taken == nil {
		run.taken = new(!run.Faultless() && len(run.Holds) > 0 && (run.unsettlesAllLeases() || slices.ContainsFunc(run.Holds, run.takenFrom)))
	}
	return *run.taken
}

// unsettlesAllLeases reports whether the servers and the holders no longer agree on the time, or on who grants the lock.
func (run *Run) unsettlesAllLeases() bool {
	consensus := slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool { return h.Traits().Quorum == evidence.Consensus })
	return run.losesCommits() || run.HasFault(func(a fault.Action) bool {
		return a.Kind.AffectsClock() || a.Kind == fault.KindTakeover || a.Kind.CrashesServer() && consensus
	})
}

// takenFrom is lockTaken for one hold of a run with faults.
func (run *Run) takenFrom(h *evidence.Hold) bool {
	var hindered []period
	for _, e := range run.Faults {
		switch a := fault.Recorded(e.Value); {
		case e.Kind != history.Fault:
		case a.Duration > 0:
			hindered = append(hindered, period{e.At, e.At + a.Duration})
		case a.Kind.SplitsNetwork() || a.Kind == fault.KindFill:
			hindered = append(hindered, period{e.At, history.Forever})
		}
	}
	for _, q := range run.Requests {
		if q.Hold != h {
			continue
		}
		if lateFor(h, q) {
			return true
		}
		waited := period{q.Sent.At, cmp.Or(q.Received.At, q.Abandoned.At, run.End)}
		if waited.length() > Jitter && waited.to > run.Faults[0].At {
			hindered = append(hindered, waited)
		}
	}
	needed := cmp.Or(h.To.At, run.Exited(h.Client).At, run.End)
	return slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return run.endedByFault(h, c, needed, hindered) })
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

// endedByFault reports whether a claim that was needed until some time ended earlier because of a fault.
// Hindered holds the periods in which the holder could not act.
func (run *Run) endedByFault(h *evidence.Hold, c *evidence.Claim, needed time.Duration, hindered []period) bool {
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
	for _, q := range run.Requests {
		if q.Client == h.Client && q.Sent.At > lapsed && h.Concerns(q) {
			next = min(next, q.Sent.At)
		}
	}
	began := c.Refresh.Sent.At
	if c.Traits.Expiry == evidence.StoredTimestamp { // The client may have computed it long before it could send it.
		began = min(began, c.Expires-run.Lease)
	}
	var lost time.Duration
	for _, p := range hindered {
		if p.from > lapsed || p.to < began {
			continue
		}
		if lost += p.length(); p.to >= lapsed || lost >= next-lapsed {
			return true
		}
	}
	return false
}
