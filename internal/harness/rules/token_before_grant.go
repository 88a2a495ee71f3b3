package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var tokenBeforeGrant = Rule{
	Name:    "token-before-grant",
	Level:   Error,
	Summary: "the fencing token is drawn before the lock is granted",
	Doc: `Two clients increment a counter in one order and acquire the lock in the other, and the store
then refuses the write of the rightful holder. The same order lets it accept a stale write after a
pause.`,
	Causes:  []string{"INCR or nextval before the acquire"},
	Fix:     "draw the token in the same atomic step that grants the lock.",
	explain: naming(explainOvertaken),
}

func explainOvertaken(_ *judge.Run, o judge.Overtaken) *Violation {
	// Of several counters, the token is the last that the write carries.
	chosen := len(o.Draws) - 1
	for i, draw := range o.Draws {
		if judge.Carries(o.Write, draw.Reply) {
			chosen = i
		}
	}
	draw := o.Draws[chosen]
	return &Violation{Request: draw.Request, Related: o.Write, Relation: "the refused write", Keys: []string{draw.Counter},
		Detail: fmt.Sprintf("%s increments %s before %s does, but gets the lock after it. The store refuses the write of %s "+
			"although it holds the lock.", draw.Client, draw.Counter, o.Rivals[chosen].Client, draw.Client)}
}
