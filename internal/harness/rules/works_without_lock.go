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

Reading back one's own key after a lost reply is a valid acquire.`,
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
		reason := "no server has granted it"
		if len(h.Claims) > 0 {
			reason = "only a minority of the servers has granted it"
		}
		found = append(found, run.atAcquire(h, fmt.Sprintf("%s reports that it has acquired %s, but %s.", h.Client, h.Lock, reason)))
	}
	for _, r := range run.Writes(nil) {
		underWay := slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
			return h.Client == r.Client && h.To.Before(r.Sent) && !run.followsRelease(run.callOf(r), h)
		})
		if !underWay {
			found = append(found, Violation{Request: r, Until: r.Executed,
				Detail: fmt.Sprintf("%s writes protected data while it holds no lock.", r.Client)})
		}
	}
	return found
}
