package rules

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

var neverExpires = Rule{
	Name:    "never-expires",
	Level:   Error,
	Summary: "a dead client can block the lock for ever",
	Doc:     `A dead client's key has no TTL, and a contender still finds it a day later. A TTL of over five years counts as none.`,
	Causes:  []string{"SETNX then EXPIRE", "a SET that drops the TTL"},
	Fix:     "set the key and its TTL in one command (SET NX PX), and keep the TTL in every later write.",
	check:   checkNeverExpires,
}

// Eternity is how long a dead client's lock has to last to count as permanent.
const Eternity = 24 * time.Hour

func checkNeverExpires(run *Run) (found []Violation) {
	for _, r := range run.Requests {
		died := run.Exited(r.Client)
		for _, e := range r.Effects {
			permanent := e.Kind == evidence.Grant && e.Claim.TTL <= 0 && !e.Claim.Ended.Happened()
			if !permanent || !died.Happened() || !run.LockKeys.Match(e.Key) {
				continue
			}
			onKey := func(x evidence.Effect) bool { return x.Key == e.Key }
			blocked := slices.IndexFunc(run.Requests, func(later *evidence.Request) bool {
				return later.Executed.At >= died.At+Eternity && slices.ContainsFunc(later.Effects, onKey)
			})
			if blocked >= 0 {
				ttl, fix := "no TTL", ""
				if e.Claim.StatedTTL > 0 {
					ttl, fix = "a TTL of over five years", "use a TTL not much longer than the work, or a short one that is renewed."
				}
				found = append(found, Violation{Request: e.Claim.Refresh, Until: run.Requests[blocked].Executed, Fix: fix,
					Detail: fmt.Sprintf("%s dies while %s has %s. A day later the key is still there.", r.Client, e.Key, ttl)})
			}
		}
	}
	return found
}
