package judge

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

// This file tells what a program knew when it sent a request.

// Grace is how long a concurrent thread may take to notice that the lock was
// lost or released. What it sends within that time was already under way.
const Grace = 50 * time.Millisecond

// maxBackoff is the longest that a library is taken to wait before it retries a request.
const maxBackoff = 10 * time.Second

// RunningTime returns how long a client ran between two moments, pauses left out.
func (run *Run) RunningTime(client string, from, to evidence.Moment) time.Duration {
	total, pausedAt := to.At-from.At, time.Duration(0)
	for _, e := range run.Faults {
		switch {
		case e.Who != client || !isPause(e):
		case e.Kind == history.Fault:
			pausedAt = e.At
		default:
			total -= max(0, min(to.At, e.At)-max(from.At, pausedAt))
		}
	}
	return total
}

// follows reports whether a request was sent in the knowledge of something that
// a thread learned at a moment: by that thread, or after the grace period.
func (run *Run) follows(r *evidence.Request, thread uint64, m evidence.Moment) bool {
	return m.Before(r.Sent) && (thread != 0 && r.Caller.Thread == thread || run.RunningTime(r.Client, m, r.Sent) > Grace)
}

// FollowsRelease reports whether a request was sent after a release had finished.
func (run *Run) FollowsRelease(r *evidence.Request, h *evidence.Hold) bool {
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

// reactsTo reports whether a request is an event loop's direct reaction to the
// reply to another. That is known only if no other call got a reply at that instant.
func (run *Run) reactsTo(r, cause *evidence.Request) bool {
	justReceived := func(q *evidence.Request) bool {
		return q.Client == r.Client && q.Received.At == r.Sent.At && q.Received.Before(r.Sent)
	}
	return r.Caller.Reaction && justReceived(cause) && !slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		return justReceived(q) && !slices.Equal(q.Caller.Stack, cause.Caller.Stack)
	})
}

// callOf returns the first request of the call that has led to r. A library may
// connect, or retry, long after the program has decided to send something.
func (run *Run) callOf(r *evidence.Request) *evidence.Request {
	for r.Resends != nil {
		r = r.Resends
	}
	first := r
	for _, q := range slices.Backward(run.Requests) {
		sameCaller := q.Client == r.Client && q.Caller.Thread == r.Caller.Thread && slices.Equal(q.Caller.Stack, r.Caller.Stack)
		if !sameCaller || !q.Sent.Before(r.Sent) {
			continue
		}
		completed := len(q.Effects) > 0 && q.Received.Happened()
		if completed || first.Sent.At-max(q.Received.At, q.Abandoned.At) > maxBackoff {
			break
		}
		first = q
	}
	return first
}
