package rules

import (
	"fmt"
	"net/http"
	"slices"

	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
)

var acceptsTwice = Rule{
	Name:    "accepts-twice",
	Level:   Error,
	Summary: "two concurrent requests both succeed",
	Doc: `Two overlapping HTTP requests both take effect, although the second is refused if it comes after the first.
It is refused if it changes no protected data, whatever its status.

It is a warning if both are a DELETE of one URL, and the data and the effects are those of a serial order.`,
	Causes:  []string{"a check before the acquire", "check, then act, without a lock", "conflicting requests that lock different keys"},
	Fix:     "hold one lock from the check to the write, or make the write conditional and answer by its result.",
	explain: naming(explainDoubleAcceptance),
}

func explainDoubleAcceptance(run *judge.Run, n judge.NotSerializable) *Violation {
	if len(n.Extra) < 2 || n.Doubt == outcome.Attempt || n.Conflict == nil || n.Conflict.Act.Operation.Exchange == nil {
		return nil
	}
	name, both := names(n.Comparison), "succeed"
	for _, o := range []*outcome.Operation{n.Conflict.Change.Operation, n.Conflict.Act.Operation} {
		if x := o.Exchange; x != nil && x.Status >= http.StatusBadRequest {
			both = fmt.Sprintf("take effect, although %s gets %s", name(o), x.Outcome())
		}
	}
	v := explainRace(run, n, fmt.Sprintf("%s and %s both %s. One after the other, the second %s.",
		name(n.Conflict.Change.Operation), name(n.Conflict.Act.Operation), both, fateOfSecond(n)))
	if v.Request == n.Conflict.Act.Request && v.Related == n.Conflict.Check.Request { // The check has let it pass.
		v.Request, v.Related, v.Relation = v.Related, v.Request, "the write"
	}
	return v
}

// fateOfSecond does not call it a refusal if all answer alike in series, as with an idempotent request.
func fateOfSecond(n judge.NotSerializable) string {
	answers := n.Expected[0].Answers
	if len(answers) > 1 && !slices.ContainsFunc(answers, func(a outcome.Answer) bool { return a.Text != answers[0].Text }) {
		return "has no effect"
	}
	if len(answers) > 1 && answers[len(answers)-1].Failed {
		return "fails"
	}
	return "is refused"
}
