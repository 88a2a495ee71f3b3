package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var worksWithoutLock = Rule{
	Name:    "works-without-lock",
	Level:   Error,
	Summary: "the program works without holding the lock",
	Doc: `The program logs a successful acquire that no majority of servers granted, or makes a
protected write while it holds no lock.

Reading back one's own key after a lost reply is a valid acquire. A write by a background thread
that does not wait for the lock, such as a heartbeat, is not protected.`,
	Causes:  []string{"an error taken as success", "retries that run out", "work after the release"},
	Fix:     "treat an error, a timeout and a refusal alike as \"not acquired\", and finish all writes before the release.",
	explain: naming(explainUngranted).or(naming(explainUnlockedWrite)),
}

func explainUngranted(run *judge.Run, u judge.Ungranted) *Violation {
	h, reason, fix := u.Hold, "no server has granted it", ""
	if len(h.Claims) > 0 {
		reason, fix = "only a minority of the servers has granted it", fixQuorum
	}
	v := atAcquire(run, h, fmt.Sprintf("%s reports that it has acquired %s, but %s.", h.Client, h.Lock, reason))
	v.Fix = fix
	return v
}

// explainUnlockedWrite looks for the cause in the writer's last requests for the lock.
func explainUnlockedWrite(run *judge.Run, u judge.UnlockedWrite) *Violation {
	write := u.Request
	v := &Violation{Request: write, Detail: fmt.Sprintf("%s writes protected data while it holds no lock.", write.Client)}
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
