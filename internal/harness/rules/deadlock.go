package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var deadlock = Rule{
	Name:    "deadlock",
	Level:   Error,
	Summary: "two clients wait for each other's lock",
	Doc: `Without any fault, two clients each hold one lock and wait for the other's, until a timeout or
a TTL ends that.

A client that gives up at once, or frees its lock and starts again, is accepted.`,
	Causes:  []string{"two locks taken in the order of the arguments"},
	Fix:     "acquire locks in one global order, for example sorted by key.",
	explain: naming(explainDeadlock),
}

func explainDeadlock(_ *judge.Run, d judge.Deadlock) *Violation {
	last, first := d[0], d[1]
	return &Violation{Request: last.Request, Related: first.Request, Relation: "the other wait",
		Detail: fmt.Sprintf("%s holds %s and waits for %s, while %s holds %s and waits for %s.",
			first.Request.Client, last.By.Key, first.By.Key, last.Request.Client, first.By.Key, last.By.Key)}
}
