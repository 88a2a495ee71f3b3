package rules

import (
	"fmt"
	"math"
	"slices"

	"locksim/internal/harness/evidence"
)

// The rules in this file apply to leases that a library renews.

func outlivesLease(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if !h.Traits().LibraryRenews || h.TTL == 0 {
			continue
		}
		var v Violation
		for _, act := range run.actsOf(h) {
			reason := run.overdue(h, act.Until)
			rival := slices.IndexFunc(run.Holds, func(other *evidence.Hold) bool {
				return reason != "" && other.Client != h.Client && other.Lock == h.Lock && h.From.Before(other.From) && other.From.Before(act.Until)
			})
			if rival >= 0 {
				reason += ", and " + run.Holds[rival].Client + " has taken over"
			} else if reason == "" || v.Detail != "" {
				continue
			}
			v = act
			v.Detail = fmt.Sprintf("%s still acts as the holder of %s %s.", h.Client, h.Lock, reason)
			if rival >= 0 { // No later act shows the bug better.
				break
			}
		}
		if v.Request != nil {
			v.Until = v.Request.Executed
		}
		if v.Detail != "" {
			found = append(found, v)
		}
	}
	return found
}

// actsOf returns the places at which a program acts as the holder: its accepted
// writes, or for a program without data the end of the hold by its markers.
func (run *Run) actsOf(h *evidence.Hold) (acts []Violation) {
	for _, write := range run.Writes(h) {
		acts = append(acts, Violation{Request: write, Until: write.Sent})
	}
	for _, protected := range run.Protected {
		if protected {
			return acts
		}
	}
	if h.Acquired == nil {
		return acts
	}
	end := h.To
	if !end.Happened() {
		end = run.Exited(h.Client)
	}
	if !end.Happened() {
		end = evidence.Moment{At: run.End, Seq: math.MaxInt}
	}
	return append(acts, Violation{Marker: h.Acquired, Until: end})
}

// overdue says why a client must know at a moment that its lease is over, or
// returns "". Time in which it was paused does not count.
func (run *Run) overdue(h *evidence.Hold, now evidence.Moment) string {
	confirmed, released := h.From, evidence.Moment{}
	for _, r := range run.Requests {
		switch {
		case r.Client != h.Client || !r.Received.Before(now) || r.Received.Before(confirmed):
		case h.Affected(r, evidence.Renew) || h.Affected(r, evidence.Grant):
			confirmed, released = r.Received, evidence.Moment{}
		case h.Affected(r, evidence.Remove) && !run.sharesSession(h):
			released = r.Received
		}
	}
	if released.Happened() && run.runningTime(h.Client, released, now) > grace {
		return Duration(now.At-released.At) + " after it has released the lease"
	}
	if run.runningTime(h.Client, confirmed, now) > h.TTL+h.Traits().NoticeDelay+grace {
		return fmt.Sprintf("%s after the last renewal of its %s lease", Duration(now.At-confirmed.At), Duration(h.TTL))
	}
	return ""
}

func sharedSession(run *Run) (found []Violation) {
	if len(run.Faults) > 0 { // After a fault, the second acquire may be a retry.
		return nil
	}
	for _, r := range run.Requests {
		if adoptsForeignKey(r) {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"Two threads of %s acquire %s through one session. They get the same key, so neither waits for the other.", r.Client, r.Keys[0])})
		}
	}
	return found
}

// adoptsForeignKey reports whether an acquire took another thread's key as its own.
func adoptsForeignKey(r *evidence.Request) bool {
	first := r.Adopts
	return first != nil && !first.Abandoned.Happened() && (first.Caller.Thread != r.Caller.Thread || r.Sent.Before(first.Received))
}

// sharesSession reports whether a hold's client acquires its lock twice through one session.
func (run *Run) sharesSession(h *evidence.Hold) bool {
	return slices.ContainsFunc(run.Requests, func(r *evidence.Request) bool {
		return adoptsForeignKey(r) && r.Client == h.Client && h.Concerns(r)
	})
}

// keptAliveUnused reports whether a library's renewal extends a lease that the
// program has long released. The library rightly runs until it is closed.
func (run *Run) keptAliveUnused(r *evidence.Request, h *evidence.Hold) bool {
	reused := slices.ContainsFunc(run.Holds, func(later *evidence.Hold) bool {
		return h.To.Before(later.From) && slices.Contains(later.Claims, h.Claims[0])
	})
	return !reused && h.Affected(r, evidence.Renew) && run.runningTime(h.Client, h.To, r.Sent) > 2*h.TTL
}
