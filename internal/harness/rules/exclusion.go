package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

func worksWithoutLock(run *Run) (found []Violation) {
	// Without any known lock key, the lock may be of a kind that is not understood.
	if len(run.LockKeys) == 0 {
		return nil
	}
	for _, h := range run.Holds {
		if h.Granted {
			continue
		}
		reason := "no server has granted it"
		if len(h.Claims) > 0 {
			reason = "only a minority of the servers has granted it"
		}
		found = append(found, run.atAcquire(h, fmt.Sprintf("%s reports that it has acquired %s, but %s.", h.Client, h.Lock, reason)))
	}
	for _, r := range run.Writes(nil) {
		underWay := slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
			return h.Client == r.Client && h.To.Before(r.Sent) && !run.followsRelease(run.callOf(r), h)
		})
		if !underWay {
			found = append(found, Violation{Request: r, Until: r.Executed,
				Detail: fmt.Sprintf("%s writes protected data while it holds no lock.", r.Client)})
		}
	}
	return found
}

// followsRelease reports whether a request was sent after a release had finished.
func (run *Run) followsRelease(r *evidence.Request, h *evidence.Hold) bool {
	if slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return c.Surrendered() && run.reactsTo(r, c.EndedBy) }) {
		return true
	}
	if h.Release == nil {
		return run.follows(r, h.Thread, h.Done)
	}
	if h.Released == nil { // The program does not log the end of its release.
		return run.follows(r, 0, h.To)
	}
	return run.follows(r, h.Release.Caller.Thread, h.Done)
}

func overlapWithoutFault(run *Run) (found []Violation) {
	if len(run.Faults) > 0 {
		return nil
	}
	for _, o := range run.Overlaps() {
		first, second := o.Earlier, o.Later
		if !second.Granted && len(run.LockKeys) > 0 || o.MayBeShared() && second.Acquired == nil {
			continue // It is works-without-lock, or it takes markers to tell.
		}
		if first.Client == second.Client && run.sharesSession(first) {
			continue // It is shared-session.
		}
		v := run.atAcquire(second, fmt.Sprintf("%s acquires %s while %s holds it.", second.Client, second.Lock, first.Client))
		switch {
		case len(first.Claims) == 0 || len(second.Claims) == 0:
			v.Detail += " No server has granted it."
		case first.Claims[0].Expires < second.From.At:
			v.Request = first.Claims[0].Refresh
			v.Detail += fmt.Sprintf(" The TTL is %s, and %s works for %s.",
				Duration(first.Claims[0].TTL), first.Client, Duration(run.HeldUntil(first)-first.From.At))
		case first.Claims[0].Surrendered() && first.Claims[0].Ended.Before(second.From):
			v.Request = first.Claims[0].EndedBy
			v.Detail += fmt.Sprintf(" %s has deleted its own key too early.", first.Client)
		case first.Claims[0].Key != second.Claims[0].Key:
			v.Detail += fmt.Sprintf(" They use different keys: %s and %s.", first.Claims[0].Key, second.Claims[0].Key)
		case o.MayBeShared() && !first.Shared && !second.Shared && second.Permits == 0:
			v.Detail += " If the lock is meant to be shared, add mode=read or permits=N to the markers."
		}
		found = append(found, v)
	}
	return found
}

// MayBeShared reports whether the server had both holders in one key, as it has
// with a read-write lock or a semaphore.
func (o Overlap) MayBeShared() bool { return len(o.Later.Claims) > 0 && o.Later.Claims[0].Joined }

func ignoresLostLock(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if h.Traits().RetriesRefusal {
			continue
		}
		failed := run.abandonedRenewal(h)
		for _, write := range run.Writes(h) {
			v := Violation{Until: write.Executed}
			switch {
			case h.Refusal != nil && (run.follows(run.callOf(write), h.Refusal.Caller.Thread, h.Refusal.Received) || run.reactsTo(write, h.Refusal)):
				v.Request = h.Refusal
				v.Detail = fmt.Sprintf("The server tells %s that it no longer holds %s, and %s writes %s later.",
					h.Client, h.Lock, h.Client, Duration(write.Sent.At-h.Refusal.Received.At))
			case failed != nil && failed.Received.Before(write.Sent) && write.Sent.At > h.Claims[0].Expires+grace:
				v.Request = failed
				v.Detail = fmt.Sprintf("After one failed renewal %s never renews again, and writes after its lease has expired.", h.Client)
			default:
				continue
			}
			found = append(found, v)
			break
		}
	}
	return found
}

// abandonedRenewal returns the last request of a hold to its only server, if
// that was answered with an error although no other fault hindered the client.
func (run *Run) abandonedRenewal(h *evidence.Hold) *evidence.Request {
	if len(h.Claims) != 1 || len(run.Faults) != 1 || h.Claims[0].TTL == 0 || h.Traits().LibraryRenews {
		return nil
	}
	var failed *evidence.Request
	for _, r := range run.Requests {
		if r.Hold != h || !h.Concerns(r) || r.Sent.At > h.Claims[0].Expires+h.Claims[0].TTL {
			continue
		}
		if failed != nil {
			return nil
		}
		if r.Failed && r.Received.Happened() && r.Sent.At >= run.Faults[0].At {
			failed = r
		}
	}
	return failed
}
