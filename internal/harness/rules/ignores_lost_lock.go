package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

var ignoresLostLock = Rule{
	Name:    "ignores-lost-lock",
	Level:   Error,
	Summary: "writes go on after the lock is lost",
	Doc: `A protected write is accepted after the server told the program that its key is gone. Or
renewal stops after one error, and writes go on past the expiry. Or a renewal sets an expired key
again after another client has held it, and the program goes on with data that it read before.

The rule does not apply where the client library retries a refused renewal without telling
the program, as that of Kubernetes does.`,
	Causes: []string{"a renewal whose result is only logged", "a renewal that also acquires"},
	Fix:    "cancel the work when a renewal is refused. After a renewal error, retry or cancel.",
	check:  checkIgnoresLostLock,
}

func checkIgnoresLostLock(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if h.Traits().RetriesRefusal {
			continue
		}
		failed := run.abandonedRenewal(h)
		for _, write := range run.Writes(h) {
			v := Violation{Until: write.Executed, Related: write, Relation: "the write"}
			switch {
			case h.Refusal != nil && !run.IsRelease(h.Refusal) && run.followsReply(write, h.Refusal):
				v.Request = h.Refusal
				v.Detail = fmt.Sprintf("The server tells %s that it no longer holds %s, and %s writes %s later.",
					h.Client, h.Lock, h.Client, Duration(write.Sent.At-h.Refusal.Received.At))
				if run.isRepeatedBefore(h.Refusal, write) {
					v.Fix = "the refused renewal is tried again, and the work is not told meanwhile. Cancel it at the first refusal; " +
						"if a library renews, turn off its retries for renewals."
				}
			case failed != nil && failed.Received.Before(write.Sent) && write.Sent.At > h.Claims[0].Expires+grace:
				v.Request = failed
				v.Detail = fmt.Sprintf("After one failed renewal %s never renews again, and writes after its lease has expired.", h.Client)
			default:
				continue
			}
			found = append(found, v)
			break
		}
	}
	if len(found) > 0 || !slices.ContainsFunc(run.Holds, run.hasRegrant) || !run.LockTaken() {
		return found
	}
	for _, u := range run.LostUpdates(run.Log) {
		if again := run.silentRegrant(u); again != nil {
			found = append(found, Violation{
				Request: again, Related: u.Request, Relation: "the write", Until: u.Request.Executed, Keys: []string{u.Key},
				Detail: fmt.Sprintf("%s takes %s again after another job has held it, goes on as if it had never lost it, and overwrites %s.",
					again.Client, u.Request.Hold.Lock, u.Key),
				Fix: "let a renewal fail if the key is gone. After a new acquire, read the data again.",
			})
		}
	}
	return found
}

// isRepeatedBefore reports whether the client of a request sends it again before another.
func (run *Run) isRepeatedBefore(r, other *evidence.Request) bool {
	return slices.ContainsFunc(run.Requests, func(again *evidence.Request) bool {
		return again.Client == r.Client && again.Shape == r.Shape && r.Received.Before(again.Sent) && again.Sent.Before(other.Sent)
	})
}

// hasRegrant reports whether something other than an acquire has set a key of a hold.
func (run *Run) hasRegrant(h *evidence.Hold) bool {
	return slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return !run.IsAcquire(c.Request) })
}

// silentRegrant returns the renewal that got the lock back between a rival's update and the write
// that has lost it, if the read behind that write was made under the old lease. Otherwise it is nil.
func (run *Run) silentRegrant(u outcome.LostUpdate) *evidence.Request {
	old, h := u.Read.Hold, u.Request.Hold
	if !u.Computed || u.Missed == nil || old == nil || h == nil || old.Lock != h.Lock || !h.LiveAt(u.Request.Executed) {
		return nil
	}
	for _, c := range h.Claims {
		if again := c.Request; !run.IsAcquire(again) && u.Missed.Executed.Before(again.Executed) && run.followsReply(u.Request, again) {
			return again
		}
	}
	return nil
}

// followsReply reports whether a write was begun in the knowledge of the reply to a request.
func (run *Run) followsReply(write, to *evidence.Request) bool {
	return run.follows(run.callOf(write), to.Caller.Thread, to.Received) || run.reactsTo(write, to)
}

// abandonedRenewal returns the last request of a hold to its only server, if
// that was answered with an error although no other fault hindered the client.
func (run *Run) abandonedRenewal(h *evidence.Hold) *evidence.Request {
	if len(h.Claims) != 1 || len(run.Faults) != 1 || h.Claims[0].TTL == 0 || h.Traits().LibraryRenews {
		return nil
	}
	var failed *evidence.Request
	for _, r := range run.Requests {
		if r.Hold != h || !h.Concerns(r) || r.Sent.At > h.Claims[0].Expires+h.Claims[0].TTL {
			continue
		}
		if failed != nil {
			return nil
		}
		if r.Failed && r.Received.Happened() && r.Sent.At >= run.Faults[0].At {
			failed = r
		}
	}
	return failed
}
