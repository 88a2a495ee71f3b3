package rules

import (
	"fmt"

	"locksim/internal/harness/evidence"
)

var ignoresLostLock = Rule{
	Name:    "ignores-lost-lock",
	Level:   Error,
	Summary: "writes go on after the lock is lost",
	Doc: `A protected write is accepted after the server told the program that its key is gone. Or
renewal stops after one error, and writes go on past the expiry.

The rule does not apply where the client library retries a refused renewal without telling
the program, as that of Kubernetes does.`,
	Causes: []string{"a renewal whose result is only logged"},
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
			v := Violation{Until: write.Executed}
			switch {
			case h.Refusal != nil && run.followsRefusal(write, h.Refusal):
				v.Request = h.Refusal
				v.Detail = fmt.Sprintf("The server tells %s that it no longer holds %s, and %s writes %s later.",
					h.Client, h.Lock, h.Client, Duration(write.Sent.At-h.Refusal.Received.At))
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
	return found
}

// followsRefusal reports whether a write was begun in the knowledge of a refusal.
func (run *Run) followsRefusal(write, refusal *evidence.Request) bool {
	return run.follows(run.callOf(write), refusal.Caller.Thread, refusal.Received) || run.reactsTo(write, refusal)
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
