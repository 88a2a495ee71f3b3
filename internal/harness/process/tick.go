package process

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A periodic program has no final state. To compare the outcome of a race with it, its first tick stands for it.

// stopAtSecondTick pauses the process for good if a request begins its second round. A request of the same shape is
// still part of the first if it comes sooner, as a retry does, or while that is at work.
func (h *host) stopAtSecondTick(r *evidence.Request) {
	if h.program.Tick == "" || r.Shape != h.program.Tick {
		return
	}
	last := h.lastTick
	h.firstTick, h.lastTick = cmp.Or(h.firstTick, r), r
	if last == nil || h.p.World().Now()-cmp.Or(last.Received, last.Abandoned, h.now()).At < h.program.Period/2 {
		return
	}
	ofFirstRound := func(c *evidence.Claim) bool { return c.LiveAt(h.now()) && !c.Request.Sent.Before(h.firstTick.Sent) }
	if !slices.ContainsFunc(h.locks.active, func(u *use) bool { return slices.ContainsFunc(u.Claims, ofFirstRound) }) {
		h.p.Poll(func() bool { return false }, -1)
	}
}

// skewAt returns how far the wall clock of a process that starts at some time is ahead.
func (o *Options) skewAt(start time.Duration) time.Duration {
	if !o.Scheduled {
		return 0
	}
	return (start - o.After).Round(o.Period) - (start - o.After)
}
