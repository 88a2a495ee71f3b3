package process

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A client that polls for a lock repeats itself, and each repetition costs real time. With
// [Options.Pace] it is slowed down as a loaded machine would slow it: its timers fire late. A wait of
// any length then takes a few hundred attempts, and the run is still one that could happen.

const (
	// paceShare makes the gap between two attempts a twentieth of the wait so far.
	paceShare = 20
	// maxHesitation is the longest delay for a client that never sleeps. It is less than any fault.
	maxHesitation = 40 * time.Millisecond
)

// streak is a series of replies that have brought a process no further.
type streak struct {
	replies     int
	first, last time.Duration
	// slept means that the process has let a timer run out since the last of them.
	slept bool
}

// gap returns the least time between two attempts, which is 0 until the streak has some length.
func (h *host) gap() time.Duration {
	if h.program.Pace == 0 || h.futile.replies < h.program.Pace {
		return 0
	}
	return (h.futile.last - h.futile.first) / paceShare
}

// noteReply extends or ends the streak, and holds up a process that retries without sleeping.
func (h *host) noteReply(r *evidence.Request) {
	holds, forLock := h.locks.holdsAny(), slices.ContainsFunc(r.Keys, h.locks.isLockKey)
	// A claim can be kept alive without a hold: that of a restarted process's former life, or one that only its library knows of.
	keepsAlive := func(e evidence.Effect) bool {
		return e.Kind == evidence.Renew && (h.program.Replaces != "" || e.Claim.Traits.LibraryRenews)
	}
	if !r.Failed && holds || slices.ContainsFunc(r.Effects, keepsAlive) {
		h.futile = streak{}
		return
	}
	if !r.Failed && !forLock {
		return
	}
	if h.futile.replies == 0 {
		h.futile.first = r.Received.At
	}
	spins := !h.futile.slept
	h.futile.replies, h.futile.last, h.futile.slept = h.futile.replies+1, r.Received.At, false
	if gap := h.gap(); gap > 0 && spins && !r.Has(evidence.Grant, evidence.Renew) {
		h.log.Paced = true
		h.p.Poll(func() bool { return h.signalled }, min(gap, maxHesitation))
	}
}

// stretch returns the timeout with which a process really waits. A holder's timers are never late.
func (h *host) stretch(timeout time.Duration) time.Duration {
	remaining := h.futile.last + h.gap() - h.p.World().Now()
	if timeout <= 0 || timeout >= remaining || h.locks.holdsAny() {
		return timeout
	}
	h.log.Paced = true
	return remaining
}

// holdsAny reports whether the process holds or is releasing some lock. One that has lost the reply with its grant
// counts as a holder, but may only be polling for its own key.
func (t *tracker) holdsAny() bool {
	wasToldOf := func(c *evidence.Claim) bool { return t.confirmed[c].claim != nil }
	return slices.ContainsFunc(t.active, func(u *use) bool {
		onlyPolls := u.Acquired == nil && u.LastActive == u.From && !slices.ContainsFunc(u.Claims, wasToldOf)
		return !u.acquiring() && !onlyPolls
	})
}
