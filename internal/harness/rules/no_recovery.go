package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var noRecovery = Rule{
	Name:    "no-recovery",
	Level:   Error,
	Summary: "the work does not resume after a fault",
	Doc: `Ten minutes after a fault has healed and the leases have expired, the work under the lock does
not happen, although it does in the same run without the fault. The copy that was hit has to work again
if it lives, also for a later request, and so has a fresh copy. So has a standby whose holder dies after
three minutes. A copy that sends nothing gets an hour.

It is a warning if the fault hit the release itself, if the copy gets the lock and then does nothing,
if a standby has asked only once, if a dead waiter's entry is going to expire, or if not even a fresh copy asks.
Work that is done once, or that the data rules out, is exempt.

In a service without a lock, it is a request that fails in no serial run, but does so ten minutes after
a copy has died, on data that this has left. That is a warning if the data is going to expire.`,
	Causes: []string{
		"a release that is skipped after an error", "a leader that never campaigns again", "a restarted leader that renews its old key",
		"a standby that uses up its retries or its connections", "a node that a lost reply has orphaned", "a dead waiter in a fair lock",
	},
	Fix:     "release on every path, campaign in a loop, and exit if neither is possible.",
	explain: naming(explainNoRecovery),
}

func explainNoRecovery(run *judge.Run, n judge.NoRecovery) *Violation {
	if x := n.Failing; x != nil {
		return &Violation{Request: n.Remains, Fix: "make the writes in one transaction or command, or let the next request complete them.",
			Detail: fmt.Sprintf("%s dies after this write. %s later, %s still answers %s with %s, as in no serial run.",
				n.Remains.Client, Duration((n.To - n.From).Truncate(time.Minute)), x.Client, x.Text, x.Outcome())}
	}
	outcome := "nobody does the work"
	if n.Idle == run.Watch.Newcomer {
		outcome = "another copy gets no turn"
	} else if n.Idle != "" {
		outcome = n.Idle + " does no work"
	}
	v := &Violation{Request: cmp.Or(n.Attempt, n.Failure), Related: n.Failure, Relation: "the request that failed",
		Detail: fmt.Sprintf("%s after the fault has healed, %s, unlike in the same run without it. ", Duration(n.To-run.Watch.Healed), outcome)}
	if run.Watch.Standby {
		v.Detail = fmt.Sprintf("%s has waited for minutes when the holder dies, and %s later %s. ",
			run.Watch.Survivor, Duration(n.To-run.Watch.Healed), outcome)
	}
	switch c := n.Blocker; {
	case n.Renewal != nil && isUnheardOf(c):
		v.Request, v.Related = c.Request, nil
		v.Detail += fmt.Sprintf("%s has missed the reply to this request. What it has created blocks %s while its session lasts.", c.Client(), c.Key)
		v.Fix = "after a lost reply, look for what you may have created, by a unique name or by its owner, and use or delete it."
	case n.Renewal != nil && lastWait(run, n) != nil:
		v.Request = lastWait(run, n)
		v.Detail += fmt.Sprintf("%s waits here for ever, and its own place in the queue of %s keeps the others out.", c.Client(), c.Key)
		v.Fix = "wait only for a predecessor, and not if that is already gone when the watch is set."
	case n.Renewal != nil:
		v.Request = keeper(run, n)
		v.Detail += fmt.Sprintf("%s goes on renewing %s, which %s has acquired.", n.Renewal.Client, c.Key, c.Client())
	case c != nil:
		v.Request = c.Request
		v.Detail += fmt.Sprintf("%s still holds %s.", c.Client(), c.Key)
		if n.Failure != nil && run.IsRelease(n.Failure) {
			v.Detail += " Its release has failed, and is not tried again."
			v.Fix = "if the release fails, try it again or close the connection; do not return it to a pool."
		}
	case n.Obtains:
		v.Detail += "It still gets the lock, and a fresh copy works."
		v.Fix = "reconnect, or reset what the error has left in the process, or exit."
	case n.Ticket != nil && n.Idle == "":
		v.Request, v.Keys = n.Ticket.Request, []string{n.Ticket.Key}
		v.Detail += fmt.Sprintf("Nobody holds the lock, but %s has waited for it and is still in %s.", n.Ticket.Client(), n.Ticket.Key)
		v.Fix = "give each waiter's entry a deadline that it renews while it waits, and skip the entries that are overdue."
	case n.Asks:
		v.Detail += "Nobody holds the lock, but no request for it succeeds."
	case n.Idle != "":
		v.Detail += "The lock is free, and it never asks for it again."
	default:
		v.Detail += "The lock is free, and nobody asks for it."
	}
	return v
}

// isUnheardOf reports whether a library keeps a claim alive with its session, although the program has not learned of it.
func isUnheardOf(c *evidence.Claim) bool {
	return c.Traits.LibraryRenews && c.Request.Abandoned.Happened()
}

// lastWait returns the owner's last request if that only looks at the queue in which its session keeps a blocker alive, or else nil.
func lastWait(run *judge.Run, n judge.NoRecovery) *evidence.Request {
	for _, q := range slices.Backward(run.Requests) {
		if q.Client != n.Blocker.Client() || len(q.Keys) == 0 || q.Shape == n.Renewal.Shape {
			continue
		}
		looks := run.IsLockRequest(q) && q.Received.Happened() && !q.Failed && !q.Has(evidence.Grant, evidence.Remove, evidence.Write)
		if looks && n.Blocker.Traits.LibraryRenews {
			return q
		}
		break
	}
	return nil
}

// keeper returns the request to blame for a claim that is renewed without end. A library's watchdog has no line of its own, so
// that is the acquire unless the renewal descends from it or comes from another client.
func keeper(run *judge.Run, n judge.NoRecovery) *evidence.Request {
	if acquire := n.Blocker.Request; n.Renewal.Client == acquire.Client && !run.Continues(n.Renewal, acquire) {
		return acquire
	}
	return n.Renewal
}
