package process

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// An event loop runs several jobs without thread IDs. Once a process is seen to
// acquire a lock while an earlier acquire of it is under way, its jobs count as
// interleaved: operations are paired in order, and a reply tells a job of a
// loss only if it can belong to no other job.

// noteInterleaving checks whether a request repeats an acquire that is still
// pending, or that has led to a hold which is still live.
func (t *tracker) noteInterleaving(r *evidence.Request) {
	if t.interleaved || r.Caller.Thread != 0 || r.ToConsensusGroup() || !slices.ContainsFunc(r.Keys, t.isLockKey) {
		return
	}
	repeats := func(earlier *evidence.Request) bool {
		return earlier.Shape == r.Shape && earlier.Service == r.Service && slices.Equal(earlier.Keys, r.Keys)
	}
	t.interleaved = slices.ContainsFunc(t.active, func(u *use) bool {
		if u.holding() {
			return u.LiveAt(t.now()) && repeats(u.Claims[0].Request) && slices.Equal(u.Claims[0].Request.Caller.Stack, r.Caller.Stack)
		}
		return slices.ContainsFunc(t.requests[u.since:], func(earlier *evidence.Request) bool {
			return repeats(earlier) && !earlier.Received.Happened() && !earlier.Abandoned.Happened()
		})
	})
}

// mayBeAnotherJob reports whether a request for a hold's key need not be the holder's.
func (t *tracker) mayBeAnotherJob(u *use, r *evidence.Request) bool {
	if !t.interleaved {
		return false
	}
	return r.Shape == u.Claims[0].Request.Shape || slices.ContainsFunc(t.log.Holds, func(other *evidence.Hold) bool {
		return other != u.Hold && other.Client == u.Client && other.Lock == u.Lock && !other.Done.Before(r.Sent)
	})
}
