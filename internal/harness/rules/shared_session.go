package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var sharedSession = Rule{
	Name:    "shared-session",
	Level:   Error,
	Summary: "two mutexes share a session and do not exclude each other",
	Doc: `Without any fault, two threads acquire one lock through one session at the same time. With
etcd they then get the same key.`,
	Causes: []string{"one Session for the whole process"},
	Fix:    "give each contender a session of its own, or take a local mutex first.",
	check:  checkSharedSession,
}

func checkSharedSession(run *Run) (found []Violation) {
	if len(run.Faults) > 0 { // After a fault, the second acquire may be a retry.
		return nil
	}
	for _, r := range run.Requests {
		if adoptsForeignKey(r) {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"Two threads of %s acquire %s through one session. They get the same key, so neither waits for the other.",
				r.Client, r.Keys[0])})
		}
	}
	return found
}

// adoptsForeignKey reports whether an acquire took another thread's key as its own.
func adoptsForeignKey(r *evidence.Request) bool {
	first := r.Adopts
	return first != nil && !first.Abandoned.Happened() && (first.Caller.Thread != r.Caller.Thread || r.Sent.Before(first.Received))
}

// sharesSession reports whether a hold's client acquires its lock twice through one session.
func (run *Run) sharesSession(h *evidence.Hold) bool {
	return slices.ContainsFunc(run.Requests, func(r *evidence.Request) bool {
		return adoptsForeignKey(r) && r.Client == h.Client && h.Concerns(r)
	})
}
