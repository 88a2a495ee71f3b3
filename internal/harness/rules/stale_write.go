package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var staleWrite = Rule{
	Name:    StaleWrite,
	Level:   Error,
	Summary: "a write replaces that of a later holder",
	Doc: `A protected write is accepted although a later holder has written since. No fault has taken
the lock away, and no other bug has led to that.`,
	Causes:  []string{"a write that is not awaited before the release"},
	Fix:     "wait for the reply to every write before the release.",
	explain: naming(explainStaleWrite),
}

func explainStaleWrite(_ *judge.Run, s judge.StaleWrite) *Violation {
	v := &Violation{Request: s.Request, Mechanism: "stale write",
		Detail: fmt.Sprintf("The write of %s replaces a newer one, although no fault has taken its lock away.", s.Request.Client)}
	if h := s.Request.Hold; h != nil && len(h.Claims) > 0 && h.Claims[0].Surrendered() {
		v.Related, v.Relation = h.Claims[0].EndedBy, "the release"
	}
	return v
}
