package judge

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// judgeLostPermits finds the permits of dead clients that still fill a semaphore well after their TTL, because its key has
// one TTL for all holders. A library that removes them once it finds no room has lost nothing.
func (c *assessment) judgeLostPermits() {
	for _, claim := range c.claims(c.Log) {
		overdue := claim.Refresh.Executed.At + claim.TTL*3/2
		if claim.TTL == 0 || claim.EndedBy != nil || claim.Expires <= overdue || !c.Exited(claim.Client()).Happened() {
			continue
		}
		h := c.semaphoreIn(claim.Key)
		if h == nil || !h.CanFillUp() || c.HasFault(ChangesClock) {
			continue
		}
		isKeptOut := func(q *evidence.Request) bool {
			isLate := q.Executed.At > overdue && claim.LiveAt(q.Executed.Next())
			return isLate && q.Hold == nil && !q.Failed && h.Concerns(q) && c.isFull(h, q) && !c.takesPermit(q)
		}
		i := slices.IndexFunc(c.Requests, isKeptOut)
		if i < 0 {
			continue
		}
		renews := func(e evidence.Effect) bool { return e.Kind == evidence.Renew && e.Claim == claim }
		blame := Unknown // Once all permits are lost, the key expires, unless those who are refused renew it too.
		if slices.ContainsFunc(c.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, renews) && isKeptOut(q) }) {
			blame = Bug
		}
		c.add(Leftover{Claim: claim, How: RenewedByOthers, Request: c.Requests[i]}, blame, c.Requests[i].Executed)
	}
}

// LosePermit reports whether a dead holder blocks others for longer than its TTL.
func (harms Harms) LosePermit() bool {
	return harms.has(func(h Harm) bool {
		l, isLeftover := h.Fact.(Leftover)
		return isLeftover && l.How == RenewedByOthers
	})
}

// isFull reports whether a request finds a claim for each permit of a hold's semaphore.
func (run *Run) isFull(h *evidence.Hold, q *evidence.Request) bool {
	present := slices.DeleteFunc(run.claims(run.Log), func(c *evidence.Claim) bool {
		return !h.Covers(c.Key) || c.Client() == q.Client || !c.Request.Executed.Before(q.Executed) || !c.LiveAt(q.Executed)
	})
	return len(present) >= h.Permits
}

// takesPermit reports whether a request is the grant of a hold.
func (run *Run) takesPermit(q *evidence.Request) bool {
	return slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool { return h.Granted && h.Claims[0].Request == q })
}

// SemaphoreOf returns a hold of the measured semaphore in which a writer has a claim but no permit, or nil.
func (run *Run) SemaphoreOf(write *evidence.Request) *evidence.Hold {
	for _, c := range run.claims(run.Log) {
		if c.Client() != write.Client || !c.Request.Sent.Before(write.Sent) || !c.LiveAt(write.Sent) {
			continue
		}
		if h := run.semaphoreIn(c.Key); h != nil && h.Acquired == nil {
			return h
		}
	}
	return nil
}

// semaphoreIn returns a hold that has one of the permits in a key, or nil.
func (run *Run) semaphoreIn(key string) *evidence.Hold {
	if i := slices.IndexFunc(run.Holds, func(h *evidence.Hold) bool { return h.Permits > 0 && h.Covers(key) }); i >= 0 {
		return run.Holds[i]
	}
	return nil
}

// UnmatchedRelease returns the first request that has made room in a semaphore without giving up a permit of its sender's, or nil.
func (run *Run) UnmatchedRelease() *evidence.Request {
	for _, q := range run.Requests {
		isOwn := func(e evidence.Effect) bool {
			return e.Kind == evidence.Remove && e.Claim.Client() == q.Client && run.LockKeys.Match(e.Key)
		}
		counts := func(x evidence.Change) bool { return x.New != nil && run.LockKeys.Match(x.Key) }
		if run.IsRelease(q) && slices.ContainsFunc(q.Changes, counts) && !slices.ContainsFunc(q.Effects, isOwn) {
			return q
		}
	}
	return nil
}

// IsDiscounted reports whether others hold all permits of a semaphore from some time on, although a claim is still in its key.
// It then counts only the recent entries.
func (run *Run) IsDiscounted(c *evidence.Claim, from time.Duration) bool {
	later := slices.DeleteFunc(slices.Clone(run.Holds), func(h *evidence.Hold) bool { return h.From.At < from || !h.Covers(c.Key) })
	return slices.ContainsFunc(later, func(h *evidence.Hold) bool {
		isApart := func(other *evidence.Hold) bool { return h.From.Before(other.From) || other.To.Before(h.From) }
		return h.Permits > 0 && len(slices.DeleteFunc(slices.Clone(later), isApart)) >= h.Permits
	})
}
