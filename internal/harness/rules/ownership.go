package rules

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

// This file tells whose lock a request has interfered with.

// victim returns the hold of someone else that an effect interferes with, or nil.
func (run *Run) victim(r *evidence.Request, e evidence.Effect) *evidence.Hold {
	if run.Exited(e.Claim.Client()).Before(r.Executed) {
		return nil
	}
	for _, h := range run.Holds {
		if slices.Contains(h.Claims, e.Claim) && !h.Done.Before(r.Executed) && (h.Client != r.Client || run.releasesOtherThread(r, h)) {
			return h
		}
	}
	return nil
}

// releasesOtherThread reports whether a request releases another hold than h,
// which a different thread of its process is working under.
func (run *Run) releasesOtherThread(r *evidence.Request, h *evidence.Hold) bool {
	return r.Phase == evidence.Releasing && !h.To.Before(r.Executed) && slices.ContainsFunc(run.Holds, func(own *evidence.Hold) bool {
		return own.Client == r.Client && own.Lock == h.Lock && own.Thread == r.Caller.Thread && own.Thread != h.Thread &&
			own.To.Before(r.Sent) && r.Sent.Before(own.Done) && !h.Shared && h.Permits <= 1
	})
}

// takesOverStale reports whether a removal can be the takeover of a lock that
// keeps its expiry in its value. It can if a clock is wrong, or if a fault kept
// the owner from refreshing a claim that is no longer new.
func (run *Run) takesOverStale(r *evidence.Request, e evidence.Effect) bool {
	if e.Claim.Client() == r.Client {
		return false
	}
	aged := e.Age >= time.Second || run.Lease > 0 && e.Age >= run.Lease/4
	return slices.ContainsFunc(run.Faults, func(f history.Event) bool {
		return affectsClock(f) || aged && f.Who != r.Client && f.Peer != r.Client
	})
}

// overwrites reports whether a request puts its own claim in the place of the one that it removes.
func overwrites(r *evidence.Request, e evidence.Effect) bool {
	grantsKey := func(x evidence.Effect) bool { return x.Kind == evidence.Grant && x.Key == e.Key }
	return e.Kind == evidence.Remove && slices.ContainsFunc(r.Effects, grantsKey)
}

// renewsByOverwriting reports whether the sender overwrites a key that it believes it holds.
func renewsByOverwriting(r *evidence.Request, e evidence.Effect) bool {
	return overwrites(r, e) && r.Phase == evidence.Holding && r.Hold.Covers(e.Key)
}
