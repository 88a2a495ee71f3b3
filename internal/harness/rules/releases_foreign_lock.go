package rules

import (
	"fmt"

	"locksim/internal/harness/evidence"
)

var releasesForeignLock = Rule{
	Name:    ReleasesForeignLock,
	Level:   Error,
	Summary: "deletes another client's lock",
	Doc: `A client deletes or overwrites the key of a live holder.

Taking over the stale key of a paused, partitioned or dead holder is not a finding.`,
	Causes: []string{"a plain DEL", "GET then DEL", "one token for all clients", "a racy takeover"},
	Fix: "use a unique token, and compare and delete in one atomic step " +
		"(a Lua script, DELEX IFEQ from Redis 8.4 on, or WHERE owner = $1).",
	check: checkReleasesForeignLock,
}

func checkReleasesForeignLock(run *Run) (found []Violation) {
	for _, r := range run.Requests {
		for _, e := range r.Effects {
			if e.Kind != evidence.Remove || renewsByOverwriting(r, e) {
				continue
			}
			h := run.victim(r, e)
			if h == nil || run.takesOverStale(r, e) {
				continue
			}
			verb, holder := "deletes", h.Client
			if holder == r.Client {
				holder = "another of its threads"
			}
			if overwrites(r, e) {
				verb = "overwrites"
			}
			found = append(found, Violation{Request: r, Until: r.Executed,
				Detail: fmt.Sprintf("%s %s %s while %s holds it.", r.Client, verb, e.Key, holder)})
		}
	}
	return found
}
