package rules

import (
	"fmt"
	"slices"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

var renewsForeignLock = Rule{
	Name:    "renews-foreign-lock",
	Level:   Error,
	Summary: "renews another client's lock",
	Doc: `A client changes the TTL of a live holder's key, or overwrites that key to renew its own
lease.

Giving a TTL to a key that has none is not a finding.`,
	Causes: []string{"PEXPIRE without an owner check", "SET XX as a renewal"},
	Fix:    "use a unique token, and compare and renew in one atomic step (a Lua script, SET IFEQ from Redis 8.4 on, or WHERE owner = $1).",
	check:  checkRenewsForeignLock,
}

func checkRenewsForeignLock(run *Run) (found []Violation) {
	for _, r := range run.Requests {
		// The holders of a shared key share its TTL.
		sharesKey := slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
			return e.Claim != nil && e.Claim.Client() == r.Client && !e.Claim.Counter
		})
		for _, e := range r.Effects {
			if renewsByOverwriting(r, e) && run.victim(r, e) != nil && !run.takesOverStale(r, e) {
				found = append(found, Violation{Request: r, Until: r.Executed,
					Detail: fmt.Sprintf("The renewal of %s overwrites %s while %s holds it.", r.Client, e.Key, e.Claim.Client())})
			}
			// Giving a TTL to a key that has none repairs it.
			if e.Kind != evidence.Renew || e.Expires == history.Forever || sharesKey {
				continue
			}
			if h := run.victim(r, e); h != nil && !h.Shared && h.Permits <= 1 {
				found = append(found, Violation{Request: r, Until: r.Executed,
					Detail: fmt.Sprintf("%s changes the TTL of %s while %s holds it.", r.Client, e.Key, h.Client)})
			}
		}
	}
	return found
}
