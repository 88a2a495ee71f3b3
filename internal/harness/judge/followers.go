package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// A client that finds the lock busy may wait for the holder's result, and not for the lock. The TTL does not end that wait.

// Follower is an operation that has met the claim of a holder that is now done or dead, and still waits at the end
// of a run without asking for the lock.
type Follower struct {
	Of *evidence.Claim
	// Wait is its last request.
	Wait *evidence.Request
	// Window is the time in which the lock was free. It begins after its end if the claim outlasts the run.
	Window
	// Disturbed means that a fault may have reached it.
	Disturbed bool
}

// Verdict implements [Fact].
func (Follower) Verdict() Verdict { return Progress }

// MaxFollow returns how long a client may go on waiting for a holder whose key, with some TTL, is gone.
func MaxFollow(ttl time.Duration) time.Duration { return max(Patience, MaxStall(ttl)) }

func (c *assessment) judgeFollowers() {
	// One that is slowed down takes longer to use up its attempts.
	if c.Paced || !c.Quiet && c.End < Patience || c.harms.has(is[Stall]) {
		return
	}
	f, found := c.FirstFollower()
	if !found || f.Disturbed || f.From > c.End+Eternity { // In the last case, the lock itself is the problem.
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
	for _, o := range run.Trace().Operations {
		if o.Exchange == nil && !run.EndsAsRival[o.Name()] || o.Ended().Happened() {
			continue
		}
		claim := run.lastClaimMetBy(o)
		if claim != nil && (claim.Surrendered() || run.Exited(claim.Client()).Happened()) && run.waitsAside(o) {
			free := Window{min(claim.Expires, cmp.Or(claim.Ended.At, claim.Expires)), run.End}
			return Follower{claim, o.Requests[len(o.Requests)-1], free, run.disturbs(o)}, true
		}
	}
	return Follower{}, false
}

// lastClaimMetBy returns the last claim on a lock's key if it is another's, and an operation has found it there. Otherwise it is nil.
func (run *Run) lastClaimMetBy(o *outcome.Operation) *evidence.Claim {
	seen := map[string]bool{}
	for _, claim := range slices.Backward(run.claims(run.Log)) {
		meets := func(q *evidence.Request) bool {
			return slices.Contains(q.Keys, claim.Key) && claim.Request.Executed.Before(q.Executed) && claim.LiveAt(q.Executed)
		}
		if !seen[claim.Key] && !slices.Contains(o.Requests, claim.Request) && slices.ContainsFunc(o.Requests, meets) {
			return claim
		}
		seen[claim.Key] = true
	}
	return nil
}

// waitsAside reports whether an operation is seen to wait in the second half of its time, and does not try to acquire in that.
// A process that is merely silent may sleep until its next attempt.
func (run *Run) waitsAside(o *outcome.Operation) bool {
	half, last := (o.Requests[0].Sent.At+run.End)/2, o.Requests[len(o.Requests)-1]
	if last.Blocked.Happened() && !last.Received.Happened() && last.Connected.Happened() { // It waits for a database's lock.
		return false
	}
	if run.Quiet {
		return true
	}
	asks := func(q *evidence.Request) bool { return q.Sent.At > half && run.IsAcquire(q) }
	polls := last.Sent.At > half && len(last.Keys) > 0
	return !slices.ContainsFunc(o.Requests, asks) && (o.Exchange != nil || polls || !last.Received.Happened())
}
