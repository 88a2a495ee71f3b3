package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var worksWithoutLock = Rule{
	Name:    "works-without-lock",
	Level:   Error,
	Summary: "the program works without holding the lock",
	Doc: `The program logs a successful acquire that no majority of servers granted, or makes a
protected write while it holds no lock.

Reading back one's own key after a lost reply is a valid acquire. A write by a background thread
that does not wait for the lock, such as a heartbeat, is not protected.`,
	Causes: []string{"an error taken as success", "retries that run out", "work after the release"},
	Fix:    "treat an error, a timeout and a refusal alike as \"not acquired\", and finish all writes before the release.",
	check:  checkWorksWithoutLock,
}

func checkWorksWithoutLock(run *Run) (found []Violation) {
	// Without any known lock key, the lock may be of a kind that is not understood.
	if len(run.LockKeys) == 0 {
		return nil
	}
	for _, h := range run.Holds {
		if h.Granted {
			continue
		}
		reason, fix := "no server has granted it", ""
		if len(h.Claims) > 0 {
			reason, fix = "only a minority of the servers has granted it", fixQuorum
		}
		v := run.atAcquire(h, fmt.Sprintf("%s reports that it has acquired %s, but %s.", h.Client, h.Lock, reason))
		v.Fix = fix
		found = append(found, v)
	}
	for _, r := range run.Writes(nil) {
		if run.writesUnlocked(r) {
			found = append(found, run.explainUnlockedWrite(r))
		}
	}
	return found
}

// writesUnlocked reports whether a write without a hold was not already under way at a release.
func (run *Run) writesUnlocked(r *evidence.Request) bool {
	return !slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
		return h.Client == r.Client && h.To.Before(r.Sent) && !run.followsRelease(run.callOf(r), h)
	})
}

// explainUnlockedWrite looks for the cause in the writer's last requests for the lock.
func (run *Run) explainUnlockedWrite(write *evidence.Request) Violation {
	v := Violation{Request: write, Until: write.Executed, Detail: fmt.Sprintf("%s writes protected data while it holds no lock.", write.Client)}
	var votes []*evidence.Request
	for _, q := range run.Requests {
		if q.Client != write.Client || !q.Sent.Before(write.Sent) || !run.IsLockRequest(q) {
			continue
		}
		v.Related = q
		if slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Grant && e.Claim.LiveAt(write.Sent) }) {
			votes = append(votes, q)
		}
	}
	switch last := v.Related; {
	case last == nil:
	case len(votes) > 0 && 2*len(votes) <= run.Voters:
		v.Request, v.Related, v.Relation, v.Fix = votes[0], write, "the write", fixQuorum
		v.Detail = fmt.Sprintf("%s goes on as the holder with the votes of %d of %d servers, which is no majority.", write.Client, len(votes), run.Voters)
	case last.Has(evidence.Remove):
		v.Relation, v.Fix = "the release", "finish all writes before the release."
		v.Detail += " It has already released it."
	case last.Failed || !last.Received.Happened():
		v.Relation, v.Detail = "the failed request for the lock", v.Detail+" Its last request for the lock failed."
	default:
		v.Relation = "the last request for the lock"
	}
	return v
}

const fixQuorum = "require a quorum of more than half of the servers: N/2 + 1."
