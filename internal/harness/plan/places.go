package plan

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// An application sends dozens of requests under one lock, and most faults do the same at neighbouring ones. Two places
// are merged if no other client can tell them apart: the holder goes straight from one to the other, and in between
// it touches neither a lock nor data that anyone writes. The later place stands for both, since it is past more checks.

// place is a request, with the faults that are worth injecting there. Each gets an error reply, because each line
// may handle that in its own way.
type place struct {
	*evidence.Request
	// stalls means that it matters whether the client is held up before this request or the next. interrupts means
	// the same for the death of the client or its connection.
	stalls, interrupts bool
	// afterReply means that the moment of its reply is a place of its own.
	afterReply bool
}

// unmerged returns the place of a request that gets every fault.
func unmerged(q *evidence.Request) place { return place{q, true, true, true} }

// merge returns the places of some requests of a run, which are in the order of that run.
func merge(scene *runner.Run, requests []*evidence.Request) (places []place) {
	// interrupted is the set of the servers that an earlier place interrupts. afterWork means that the last such place changes data.
	interrupted, afterWork := map[string]bool{}, false
	for i, q := range requests {
		at := unmerged(q)
		if i+1 < len(requests) && !touchesLock(scene, q) && leadsTo(scene, q, requests[i+1]) {
			next := requests[i+1]
			at.afterReply = false
			mayRecordWork := afterWork && changesAnything(q)
			switch {
			case touchesLock(scene, next) && !inOneTransaction(scene, q, next):
			case isBesideData(scene, q) && !mayRecordWork && (interrupted[q.Server] || q.Server == next.Server):
				at.stalls, at.interrupts = false, false
			case i > 0 && inOneTransaction(scene, requests[i-1], q) && inOneTransaction(scene, q, next):
				// Any interruption rolls back the whole. While the lock is that session's, no rival gets to the data either.
				at.stalls, at.interrupts = !sharesSessionWithLock(q), false
			}
		}
		if at.interrupts {
			interrupted[q.Server], afterWork = true, !isBesideData(scene, q) && !isPlainRead(scene, q)
		}
		places = append(places, at)
	}
	return places
}

func isBesideData(scene *runner.Run, q *evidence.Request) bool {
	return scene.Spec.ReadsConstants(q) || scene.Spec.UsesOnlyCaches(q)
}

func touchesLock(scene *runner.Run, q *evidence.Request) bool {
	return scene.IsLockRequest(q) || q.Acknowledges
}

// leadsTo reports whether the sender of a request goes on to another without a wait, and with nothing between them that matters.
func leadsTo(scene *runner.Run, q, next *evidence.Request) bool {
	reached := q.Received
	for _, x := range scene.Requests {
		if x.Client != q.Client || !q.Sent.Before(x.Sent) || !scene.Continues(x, q) {
			continue
		}
		if !reached.Before(x.Sent) || x.Sent.At-reached.At > runner.Hop {
			return false
		}
		if x == next {
			return true
		}
		if touchesLock(scene, x) || !isBesideData(scene, x) && !inOneTransaction(scene, x, next) {
			return false
		}
		reached = x.Received
	}
	return false
}

// inOneTransaction reports whether a statement leaves a transaction open that a later one belongs to, or ends.
func inOneTransaction(scene *runner.Run, q, later *evidence.Request) bool {
	ends := func(x *evidence.Request) bool {
		return x.Connected == q.Connected && !x.Sent.Before(q.Sent) && x.Sent.Before(later.Sent) && !x.LeavesTransactionOpen
	}
	return q.LeavesTransactionOpen && later.Connected == q.Connected && !slices.ContainsFunc(scene.Requests, ends)
}

// sharesSessionWithLock reports whether a holder's statement goes through the session that its exclusive lock ends with.
func sharesSessionWithLock(q *evidence.Request) bool {
	h := q.Hold
	return h != nil && !h.Shared && len(h.Claims) > 0 && h.Traits().Expiry == evidence.SessionEnd && h.Claims[0].Request.Connected == q.Connected
}

// soloPlaces returns the places of the solo run.
func (t *Planner) soloPlaces() []place {
	return merge(t.Solo, distinct(t.Profile, t.Solo, func(*evidence.Request) bool { return true }))
}

// laterChecks returns the repeats of a holder's lock request that stand between two steps of its work, one after each kind of step.
// A holder that gives up there leaves its work half done, which it does not at the first request of that kind.
func laterChecks(scene *runner.Run) (checks []*evidence.Request) {
	var done *evidence.Request
	// seen holds the signatures of each lock request and of the step before it, and sent those of the lock requests alone.
	seen, sent := map[[2]string]bool{}, map[string]bool{}
	for i, q := range scene.Requests {
		switch {
		case q.Hold == nil || q.Failed:
		case scene.IsWork(q):
			done = q
		case scene.IsLockRequest(q):
			if done != nil && done.Hold == q.Hold && scene.Continues(q, done) {
				kind := [2]string{q.Signature(), done.Signature()}
				follows := func(x *evidence.Request) bool { return x.Hold == q.Hold && scene.IsWork(x) && scene.Continues(x, q) }
				if sent[q.Signature()] && !seen[kind] && slices.ContainsFunc(scene.Requests[i+1:], follows) {
					checks = append(checks, q)
				}
				seen[kind] = true
			}
			sent[q.Signature()] = true
		}
	}
	return checks
}
