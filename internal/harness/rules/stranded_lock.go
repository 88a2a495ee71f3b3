package rules

import (
	"fmt"
	"math"
	"slices"

	"locksim/internal/harness/evidence"
)

var strandedLock = Rule{
	Name:    "stranded-lock",
	Level:   Error,
	Summary: "the lock is left behind, and nobody uses it",
	Doc: `Without any fault, a client exits or goes idle with a lock that the program releases at other
times, and has changed nothing under it. Or a waiter sets the key without noticing, and waits for
its own key. Or a session lock survives its unlock, because the session has acquired it twice.

A key that is kept after a visible write, as a cooldown is, is accepted. So is a minority of votes.
It is a warning if the program never releases a key that a rival polls for, since a rate limit looks the same.`,
	Causes: []string{"an early return", "a grant that arrives after the caller has given up", "a stacked advisory lock"},
	Fix: "release on every path (defer or finally), also when a grant arrives after a timeout. " +
		"If the key is kept on purpose, pass --allow stranded-lock.",
	check: checkStrandedLock,
}

func checkStrandedLock(run *Run) (found []Violation) {
	if !run.undisturbed() {
		return nil
	}
	end := evidence.Moment{At: run.End, Seq: math.MaxInt}
	for _, c := range run.Stranded(run.Log, run.End, run.Work) {
		loggedRelease := func(h *evidence.Hold) bool { return h.Release != nil && slices.Contains(h.Claims, c) }
		if slices.ContainsFunc(run.Holds, loggedRelease) || run.releasedElsewhere(c) {
			continue // These have rules of their own.
		}
		blocked := "until its session ends"
		if c.TTL > 0 {
			blocked = "for " + Duration(c.TTL)
		} else if c.Traits.Expiry != evidence.SessionEnd {
			blocked = "for ever"
		}
		found = append(found, Violation{Request: c.Request, Until: c.Request.Executed, Detail: fmt.Sprintf(
			"%s acquires %s, writes nothing and never releases it. That blocks everyone else %s.", c.Client(), c.Key, blocked)})
	}
	for _, x := range run.SelfWaits(run.Log) {
		c := x.By
		if slices.ContainsFunc(found, func(v Violation) bool { return v.Request == c.Request }) || run.loggedAcquire(c) {
			continue
		}
		found = append(found, Violation{Request: c.Request, Until: x.Request.Executed,
			Detail: fmt.Sprintf("%s sets %s while it waits, takes that for a refusal, and is still waiting for its own key %s later.",
				c.Client(), c.Key, Duration(x.Request.Executed.At-c.Request.Executed.At)),
			Fix: "acquire in one atomic step (SET NX PX), and take every request that sets the key for a grant.",
		})
	}
	for _, x := range run.WaitedOut(run.Log) {
		if c := x.By; len(run.Markers) == 0 { // Markers tell a release that fails from none.
			found = append(found, Violation{Request: c.Request, Level: Warning, Until: x.Request.Executed,
				Detail: fmt.Sprintf("%s exits without releasing %s, and %s polls for it until its TTL of %s is over.",
					c.Client(), c.Key, x.Request.Client, Duration(c.TTL)),
				Fix: "check that the release reaches the server. If the key limits a rate on purpose, pass --allow stranded-lock.",
			})
		}
	}
	if len(run.Processes) > 1 {
		return found // Only a solo run is certain to last until the outermost unlock.
	}
	for _, release := range run.Stacked(run.Log, run.End) {
		found = append(found, Violation{
			Request: release, Related: release.StillHeld.Request, Relation: "the first acquire", Until: end,
			Detail: fmt.Sprintf("%s still holds %s after its unlock, because its session has acquired it more than once.",
				release.Client, release.StillHeld.Key),
			Fix: "unlock once for each acquire, or use a lock that ends with the transaction.",
		})
	}
	return found
}

// loggedAcquire reports whether the program has reported that it knows of a claim.
func (run *Run) loggedAcquire(c *evidence.Claim) bool {
	return slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
		return h.Acquired != nil && slices.Contains(h.Claims, c) && h.From.At-c.Request.Received.At <= grace
	})
}

// releasedElsewhere reports whether the owner of a claim has tried to release it on another connection.
func (run *Run) releasedElsewhere(c *evidence.Claim) bool {
	return slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool { return q.Misdirected == c })
}
