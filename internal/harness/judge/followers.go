package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// A client that finds the lock busy may wait for the holder's result, and not for the lock. The TTL does not end that wait.

// Follower is an operation that has met a dead holder's claim, and still waits at the end of a run without asking for the lock.
type Follower struct {
	Of *evidence.Claim
	// Wait is its last request.
	Wait *evidence.Request
	// Window is the time in which the lock was free. It begins after its end if the claim outlasts the run.
	Window
}

// Verdict implements [Fact].
func (Follower) Verdict() Verdict { return Progress }

// MaxFollow returns how long a client may go on waiting for a holder whose key, with some TTL, has expired.
func MaxFollow(ttl time.Duration) time.Duration { return max(Patience, MaxStall(ttl)) }

func (c *assessment) judgeFollowers() {
	isKill := func(a fault.Action) bool { return a.Kind == fault.KindKill }
	// One that is slowed down takes longer to use up its attempts.
	if len(c.Faults) != 1 || !c.HasFault(isKill) || c.Paced || c.harms.has(is[Stall]) {
		return
	}
	f, found := c.FirstFollower()
	if !found || f.From > c.Faults[0].At+Eternity { // Then the lock itself is the problem.
		return
	}
	if c.Quiet {
		f.To = max(f.To, f.From+MaxFollow(f.Of.TTL))
	}
	if f.To-f.From >= MaxFollow(f.Of.TTL) {
		c.add(f, Bug, evidence.Moment{At: f.To, Seq: math.MaxInt32})
	}
}

// FirstFollower returns a follower, and whether the run has one.
func (run *Run) FirstFollower() (Follower, bool) {
	claims := run.claims(run.Log)
	for i, claim := range claims {
		sameKey := func(next *evidence.Claim) bool { return next.Key == claim.Key }
		if !run.Exited(claim.Client()).Happened() || claim.Surrendered() || slices.ContainsFunc(claims[i+1:], sameKey) {
			continue
		}
		meets := func(q *evidence.Request) bool {
			return slices.Contains(q.Keys, claim.Key) && claim.Request.Executed.Before(q.Executed) && claim.LiveAt(q.Executed)
		}
		for _, o := range run.Trace().Operations {
			if run.EndsAsRival[o.Name()] && !o.Ended().Happened() && slices.ContainsFunc(o.Requests, meets) && run.waitsAside(o) {
				free := min(claim.Expires, cmp.Or(claim.Ended.At, claim.Expires))
				return Follower{claim, o.Requests[len(o.Requests)-1], Window{free, run.End}}, true
			}
		}
	}
	return Follower{}, false
}

// waitsAside reports whether an operation is seen to wait in the second half of its time, and does not try to acquire in that.
// A process that is merely silent may sleep until its next attempt.
func (run *Run) waitsAside(o *outcome.Operation) bool {
	half, last := (o.Requests[0].Sent.At+run.End)/2, o.Requests[len(o.Requests)-1]
	if run.Quiet {
		return true
	}
	asks := func(q *evidence.Request) bool { return q.Sent.At > half && run.IsAcquire(q) }
	polls := last.Sent.At > half && len(last.Keys) > 0
	return !slices.ContainsFunc(o.Requests, asks) && (o.Exchange != nil || polls || !last.Received.Happened())
}
