package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var refusedByOwnLock = Rule{
	Name:    "refused-by-own-lock",
	Level:   Warning,
	Summary: "a client is refused by its own key",
	Doc: `Without any fault, a client tries to acquire a key that it has itself acquired earlier, and
never releases.

A throttle or a reservation that is left to expire looks the same, so this is only a warning.`,
	Causes:  []string{"a release that does nothing", "a nested acquire of a lock that is not re-entrant"},
	Fix:     "release with the key and token of the acquire. If the key is a throttle or a reservation, pass --allow refused-by-own-lock.",
	explain: naming(explainForgottenLock),
}

func explainForgottenLock(_ *judge.Run, l judge.Leftover) *Violation {
	if l.How != judge.Forgotten {
		return nil
	}
	return &Violation{Request: l.Request, Detail: fmt.Sprintf("%s is refused %s, which it acquired %s earlier and never releases.",
		l.Request.Client, l.Claim.Key, Duration(l.Request.Executed.At-l.Claim.Request.Executed.At))}
}
