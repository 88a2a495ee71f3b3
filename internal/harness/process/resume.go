package process

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// Without markers, the removal of a holder's key counts as its release. A faulty
// renewal can remove the key too, and only what the program does next tells the
// two apart. The hold then resumes in the evidence. The history, which cannot be
// rewritten, keeps the release.

// resumeAfterExpiry resumes a hold whose key was removed by a change of its expiry,
// if the holder is about to send another kind of request for the key: its real release.
func (t *tracker) resumeAfterExpiry(key string, r *evidence.Request) {
	u := t.releasedBy(key, r)
	if u == nil {
		return
	}
	expiredByRenewal := func(c *evidence.Claim) bool { return wasMadeToExpire(c) && c.EndedBy.Shape != r.Shape }
	if slices.ContainsFunc(u.Claims, expiredByRenewal) {
		t.resume(u)
	}
}

// resumeAfterRewrite resumes a hold whose holder has deleted its key and now sets
// it again, without asking whether the lock is free.
func (t *tracker) resumeAfterRewrite(r *evidence.Request) {
	for _, e := range r.Effects {
		if e.Kind != evidence.Grant || e.Claim.Conditional {
			continue
		}
		if u := t.releasedBy(e.Key, r); u != nil && t.nearest(r.Caller, (*use).acquiring) == nil {
			t.resume(u)
		}
	}
}

// releasedBy returns the hold of a lock that the sender of a request has last
// released. It is nil if there is none, or if the request is an acquire.
func (t *tracker) releasedBy(key string, r *evidence.Request) *use {
	if u := t.released[key]; u != nil && u.Includes(r.Caller) && !t.acquireShapes[r.Shape] {
		return u
	}
	return nil
}

// wasMadeToExpire reports whether a request removed a plain value without deleting
// it outright. A count or a member of a collection may be given back that way.
func wasMadeToExpire(c *evidence.Claim) bool {
	indirect := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Key == c.Key && e.Relative }
	return c.Surrendered() && c.Value != "" && !c.Counter && slices.ContainsFunc(c.EndedBy.Effects, indirect)
}

// resume takes back the end of a hold, and gives it the requests that its holder has sent since.
func (t *tracker) resume(u *use) {
	for _, r := range slices.Backward(t.requests) {
		if !u.To.Before(r.Sent) {
			break
		}
		if r.Hold == nil && u.Includes(r.Caller) {
			r.Hold, r.Phase = u.Hold, evidence.Holding
		}
	}
	u.phase, u.To, u.Done, u.LastActive = evidence.Holding, evidence.Moment{}, evidence.Moment{}, t.now()
	t.active = append(t.active, u)
	delete(t.released, u.Lock)
}
