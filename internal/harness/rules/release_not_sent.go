package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var releaseNotSent = Rule{
	Name:    "release-not-sent",
	Level:   Error,
	Summary: "the release does not free the lock",
	Doc: `Without any fault, the program logs a release and its key stays as it is.

Leaving a key to expire on purpose, as a once-a-day job does, is not a finding. Neither is a
Kubernetes Lease that is not released.`,
	Causes:  []string{"a cancelled context", "the wrong token"},
	Fix:     "release with the key and token of the acquire, and with a context that is not cancelled (context.WithoutCancel).",
	explain: naming(explainUnreleasedLock),
}

func explainUnreleasedLock(_ *judge.Run, l judge.Leftover) *Violation {
	if l.How != judge.Unreleased {
		return nil
	}
	h := l.Hold
	v := &Violation{Request: l.Request, Marker: h.Release}
	switch {
	case l.Request != nil:
		v.Detail = fmt.Sprintf("The release of %s has no effect on %s.", h.Client, l.Claim.Key)
	case h.Released != nil && h.Released.Err != "":
		v.Detail = fmt.Sprintf("The release of %s never reaches the server: %s.", h.Client, h.Released.Err)
	default:
		v.Detail = fmt.Sprintf("%s logs a release and sends nothing. (To leave the key on purpose, log no release.)", h.Client)
	}
	v.Detail += " The next client has to wait for the TTL."
	return v
}
