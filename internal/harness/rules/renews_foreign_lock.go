package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var renewsForeignLock = Rule{
	Name:    "renews-foreign-lock",
	Level:   Error,
	Summary: "renews another client's lock",
	Doc: `A client changes the TTL of a live holder's key, or overwrites that key to renew its own
lease.

Giving a TTL to a key that has none is not a finding. It is a warning if a fault has taken the lock, and the late client only stores
its result in a key that stays, as with an idempotency key.`,
	Causes:  []string{"PEXPIRE without an owner check", "SET XX as a renewal"},
	Fix:     "use a unique token, and compare and renew in one atomic step.",
	explain: naming(explainForeignRenewal),
}

func explainForeignRenewal(run *judge.Run, x judge.Interference) *Violation {
	if x.Completes {
		return &Violation{Request: x.Request,
			Detail: fmt.Sprintf("%s stores its result in %s, which %s has taken since. That lets nobody else in, but the last result wins.",
				x.Request.Client, x.Effect.Key, x.Victim.Client),
			Fix: "if the stored result must never change, use a unique token, and compare and store in one atomic step."}
	}
	hasHeld := func(h *evidence.Hold) bool {
		return h.Client == x.Request.Client && h.Covers(x.Effect.Key) && h.From.Before(x.Request.Sent)
	}
	if !x.Overwrites && !slices.ContainsFunc(run.Holds, hasHeld) {
		return &Violation{Request: x.Request,
			Detail: fmt.Sprintf("%s changes the TTL of %s while %s holds it, and has not got the lock itself. "+
				"Those who keep asking can thus keep a dead holder's lock alive.", x.Request.Client, x.Effect.Key, x.Victim.Client),
			Fix: "set the TTL only with a successful acquire, in the same step."}
	}
	format := "%s changes the TTL of %s while %s holds it."
	if x.Overwrites {
		format = "The renewal of %s overwrites %s while %s holds it."
	}
	return &Violation{Request: x.Request, Detail: fmt.Sprintf(format, x.Request.Client, x.Effect.Key, x.Victim.Client)}
}
