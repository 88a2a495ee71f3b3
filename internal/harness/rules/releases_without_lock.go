package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var releasesWithoutLock = Rule{
	Name:    "releases-without-lock",
	Level:   Error,
	Summary: "the release runs after a refused acquire, and fails",
	Doc: `A client that was refused a Redis lock releases it all the same, and the server's refusal changes
its response or crashes it. In a second run the same release seems to succeed, and that does not happen.

A release whose failure is ignored or caught is accepted. One that the library refuses without asking the server is not seen.`,
	Causes:  []string{"tryLock inside the try whose finally unlocks"},
	Fix:     "release only if the acquire has succeeded.",
	explain: naming(explainFailedStray),
}

func explainFailedStray(_ *judge.Run, s judge.FailedStray) *Violation {
	outcome := "crashes"
	switch x := s.Response; {
	case x != nil && x.Status != s.Intended.Status:
		outcome = fmt.Sprintf("answers %s with %s in place of %s", x.Text, x.Outcome(), s.Intended.Outcome())
	case x != nil:
		outcome = fmt.Sprintf("answers %s with %.60q in place of %.60q", x.Text, x.Body, s.Intended.Body)
	}
	return &Violation{Request: s.Release, Related: s.Refused, Relation: "the refused acquire",
		Detail: fmt.Sprintf("%s is refused the lock and releases it. That fails, so it %s.", s.Release.Client, outcome)}
}
