package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var renewsAfterRelease = Rule{
	Name:    "renews-after-release",
	Level:   Error,
	Summary: "renewal goes on after the release",
	Doc: `A renewal begins after the release has finished. The rule also reports a job that skips its
release after a fault: it goes on renewing for ten minutes, and keeps the other copies out.
And it reports a renewal that takes the released lock again, if no work and no release follow.
A thread may release, and then campaign with the request that also renews.

Without the marker released, a release has finished when its reply has arrived. A client library that renews
until it is closed may go on for two TTLs after the release.`,
	Causes:  []string{"a leaked watchdog"},
	Fix:     "stop the renewal loop before the release, also when the release fails.",
	explain: naming(explainEndlessRenewal),
	risks:   judge.Progress,
	lint:    lintRenewsAfterRelease,
}

func explainEndlessRenewal(run *judge.Run, n judge.NoRecovery) *Violation {
	if n.Renewal == nil || n.Renewal.Client != n.Blocker.Client() || run.Work == 0 || isUnheardOf(n.Blocker) || lastWait(run, n) != nil {
		return nil
	}
	v := &Violation{Request: keeper(run, n), Related: n.Failure, Relation: "the request that failed",
		Detail: fmt.Sprintf("After a fault, %s does not free %s, and is still renewing it %s later.",
			n.Renewal.Client, n.Blocker.Key, Duration(n.Renewal.Sent.At-run.Watch.Healed))}
	releases := func(q *evidence.Request) bool {
		return q.Client == n.Blocker.Client() && n.Blocker.Request.Sent.Before(q.Sent) && q.Sent.At <= run.Watch.Healed && run.IsRelease(q)
	}
	if n.Failure != nil && !run.IsLockRequest(n.Failure) && !slices.ContainsFunc(run.Requests, releases) {
		v.Detail += " An error in its work has skipped the release."
		v.Fix = "release in a finally block or a deferred call, so that no error can skip it."
	}
	return v
}

func lintRenewsAfterRelease(run *judge.Run) (found []Violation) {
	for _, h := range run.Holds {
		if !h.To.Happened() || !h.Granted {
			continue
		}
		if r := lateRenewal(run, h); r != nil {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"%s renews %s %s after its release. If the release fails, nobody else gets the lock.",
				h.Client, h.Lock, Duration(r.Sent.At-lastReleased(run, h, r).To.At))})
		} else if r := revival(run, h); r != nil {
			return append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"%s renews %s %s after its release. That takes the lock again, and keeps the others out although nobody uses it.",
				h.Client, h.Lock, Duration(r.Sent.At-h.To.At))})
		}
	}
	return found
}

// revival returns the renewal of a hold that takes the lock again after its release, for nothing, or nil. One line may both
// acquire and renew, and then only the thread tells which it does.
func revival(run *judge.Run, h *evidence.Hold) *evidence.Request {
	i := slices.IndexFunc(run.Holds, func(next *evidence.Hold) bool {
		return next.Granted && next.Client == h.Client && next.Lock == h.Lock && h.To.Before(next.Claims[0].Request.Sent)
	})
	if i < 0 || !h.Claims[0].Surrendered() {
		return nil
	}
	acquire, release, r := h.Claims[0].Request, h.Claims[0].EndedBy, run.Holds[i].Claims[0].Request
	renewedAlike := func(q *evidence.Request) bool {
		isRenewer := r.Signature() != acquire.Signature() || q.Caller.Thread == r.Caller.Thread && r.Caller.Thread != release.Caller.Thread
		return q.Client == r.Client && q.Sent.Before(h.To) && q.Signature() == r.Signature() && h.Affected(q, evidence.Renew) && isRenewer
	}
	if !slices.ContainsFunc(run.Requests, renewedAlike) || !run.FollowsRelease(r, h) || !liesIdle(run, run.Holds[i]) {
		return nil
	}
	return r
}

// liesIdle reports whether a client that is awake keeps a lock, and sends nothing else, for twice as long as it ever holds one when
// alone. A leader that campaigns with its renewal holds for long when alone too.
func liesIdle(run *judge.Run, h *evidence.Hold) bool {
	claim, span := h.Claims[0], 2*run.Work+judge.Grace
	due := evidence.Moment{At: h.From.At + span}
	endsEarly := func(m evidence.Moment) bool { return m.Happened() && m.At <= due.At }
	uses := func(q *evidence.Request) bool {
		return q.Client == h.Client && h.From.Before(q.Sent) && endsEarly(q.Sent) && q.Signature() != claim.Request.Signature()
	}
	isAwake := due.At < run.End && run.RunningTime(h.Client, h.From, due) == span && !endsEarly(run.Exited(h.Client))
	return run.Work > 0 && isAwake && claim.Expires > due.At && !endsEarly(claim.Ended) && !slices.ContainsFunc(run.Requests, uses)
}

// lateRenewal returns the first renewal that a client began after its release, or nil.
func lateRenewal(run *judge.Run, h *evidence.Hold) *evidence.Request {
	renewals := map[string]bool{}
	retrying := map[string]bool{}
	for _, r := range run.Requests {
		if r.Client != h.Client || !h.From.Before(r.Sent) || !h.Concerns(r) || r.Signature() == h.Claims[0].Request.Signature() {
			continue
		}
		extends := slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Renew && slices.Contains(h.Claims, e.Claim) && r.Executed.At+e.TTL > e.Expires
		})
		signature := r.Signature()
		if r.Sent.Before(h.To) {
			renewals[signature] = renewals[signature] || extends
		} else if renews := extends || renewals[signature]; renews && !retrying[signature] && !retriesAfterCleanUp(run, r) &&
			leaked(run, r, lastReleased(run, h, r)) {
			return r
		}
		retrying[signature] = r.Failed || !r.Received.Happened()
	}
	return nil
}

// retriesAfterCleanUp reports whether a renewal repeats one that has failed, and whose own call has freed the lock because of that.
// Redlock libraries do so between their attempts.
func retriesAfterCleanUp(run *judge.Run, r *evidence.Request) bool {
	var failed *evidence.Request
	for _, q := range run.Requests {
		switch {
		case !q.Sent.Before(r.Sent) || !run.Continues(r, q):
		case q.Signature() == r.Signature() && (q.Failed || q.Abandoned.Happened()):
			failed = q
		case failed != nil && q.Has(evidence.Remove) && len(q.Caller.Stack) > 0 && slices.Equal(q.Caller.Stack, failed.Caller.Stack):
			return true
		}
	}
	return false
}

// lastReleased returns the last hold of the same client and lock, from h on, whose release began before a request.
func lastReleased(run *judge.Run, h *evidence.Hold, r *evidence.Request) *evidence.Hold {
	for _, later := range run.Holds {
		if later.Client == h.Client && later.Lock == h.Lock && later.Granted && h.To.Before(later.To) && later.To.Before(r.Sent) {
			h = later
		}
	}
	return h
}

// leaked reports whether a renewal comes from a loop that a release has not stopped.
func leaked(run *judge.Run, r *evidence.Request, released *evidence.Hold) bool {
	forNextHold := r.Hold != nil || r.Phase == evidence.Acquiring
	if forNextHold || !r.Executed.Happened() || campaignsAgain(run, r, released) {
		return false
	}
	begunAfter := run.FollowsRelease(r, released) && !reconnected(run, r, released) && !awaitsRelease(run, released, r.Sent)
	return begunAfter && (!released.Traits().LibraryRenews || keptAliveUnused(run, r, released))
}

// campaignsAgain reports whether the thread that has released a lock asks for it anew with its renewal, as a leader does that has
// stepped down.
func campaignsAgain(run *judge.Run, r *evidence.Request, released *evidence.Hold) bool {
	claim := released.Claims[0]
	isReleaser := claim.Surrendered() && r.Caller.Thread != 0 && r.Caller.Thread == claim.EndedBy.Caller.Thread
	return isReleaser && run.Campaigns[r.Signature()]
}

// awaitsRelease reports whether a program had not been told by a moment that its key is gone, and has not logged that either.
// It may still be waiting or retrying, and its renewals then find nothing to extend.
func awaitsRelease(run *judge.Run, h *evidence.Hold, m evidence.Moment) bool {
	if h.Release == nil {
		return slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return c.Surrendered() && !c.EndedBy.Received.Before(m) })
	}
	return h.Released == nil && slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		isOpen := !q.Received.Before(m) && !q.Abandoned.Before(m)
		return q.Client == h.Client && h.To.Before(q.Sent) && q.Sent.Before(m) && isOpen && h.Concerns(q) && run.IsRelease(q)
	})
}

// reconnected reports whether the call behind a request had begun before the
// release and was held up, for example by the handshake of a new connection.
func reconnected(run *judge.Run, r *evidence.Request, h *evidence.Hold) bool {
	return slices.ContainsFunc(run.Requests, func(earlier *evidence.Request) bool {
		return earlier.Client == r.Client && earlier.Caller.Thread == r.Caller.Thread && earlier.Sent.Before(h.To) &&
			h.To.Before(earlier.Received) && r.Sent.At-max(earlier.Received.At, earlier.Abandoned.At) < judge.Grace
	})
}

// keptAliveUnused reports whether a library's renewal extends a lease that the
// program has long released. The library rightly runs until it is closed.
func keptAliveUnused(run *judge.Run, r *evidence.Request, h *evidence.Hold) bool {
	reused := slices.ContainsFunc(run.Holds, func(later *evidence.Hold) bool {
		return h.To.Before(later.From) && slices.Contains(later.Claims, h.Claims[0])
	})
	return !reused && h.Affected(r, evidence.Renew) && run.RunningTime(h.Client, h.To, r.Sent) > 2*h.TTL
}
