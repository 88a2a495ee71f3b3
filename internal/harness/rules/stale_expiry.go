package rules

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// countsFromWait reports whether a lease has lasted only briefly, after its owner has waited for most of a TTL.
func countsFromWait(run *judge.Run, c *evidence.Claim, lasted time.Duration) bool {
	return lasted < run.Lease/2 && waitBefore(run, c.Request) > run.Lease/2
}

// waitBefore returns for how long the sender of a request has been asking for the lock by then.
func waitBefore(run *judge.Run, r *evidence.Request) (waited time.Duration) {
	for _, q := range slices.Backward(run.Requests) {
		if q.Client != r.Client || !q.Sent.Before(r.Sent) || !run.IsLockRequest(q) {
			continue
		}
		if q.Hold != nil {
			break
		}
		waited = r.Sent.At - q.Sent.At
	}
	return waited
}

// isTakenAsExpired reports whether a client that has come after a waiter's grant ends that at once.
func isTakenAsExpired(run *judge.Run, x judge.Interference) bool {
	c := x.Effect.Claim
	comesLater := x.Request.Hold == nil && x.Request.Sent.At-waitBefore(run, x.Request) >= c.Request.Executed.At
	return comesLater && !run.IsRelease(x.Request) && countsFromWait(run, c, x.Effect.Age)
}

func explainStaleExpiry(run *judge.Run, v *Violation, c *evidence.Claim) {
	v.Related, v.Relation = v.Request, "the takeover"
	v.Request, v.Fix = c.Request, "compute the expiry again for each attempt, or let the server compute it."
	v.Detail += fmt.Sprintf(" %s has waited for %s, and its lease seems to count from the start of that.",
		c.Client(), Duration(waitBefore(run, c.Request)))
}
