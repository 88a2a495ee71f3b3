package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var repeatedEffect = Rule{
	Name:    "repeated-effect",
	Level:   Warning,
	Summary: "an external effect happens twice",
	Doc: `Without any fault, concurrent copies repeat a POST, an insert or a push that a second copy
omits if it starts after the first has finished.

With --once PATTERN, any such repeat of a matching effect is an error, and the result has a
column for the faults that repeat it. Effects count as the same if
they differ only in times, random numbers and the sender's name. Requests with the same
Idempotency-Key count once.`,
	Causes:  []string{"check, act, then record", "a key that is released although the job is done"},
	Fix:     fixRepeat + " --once makes this an error.",
	explain: naming(explainRepeat),
}

const fixRepeat = "claim the work before the effect (SET NX, or an INSERT with a unique key) and keep the claim, or send an idempotency key."

func explainRepeat(_ *judge.Run, r judge.Repeat) *Violation {
	v := &Violation{Request: r.Request, Keys: []string{r.Key},
		Detail: fmt.Sprintf("%s repeats what %s has done: %s.", r.Request.Client, r.Earlier.Client, r.Request.Text)}
	if r.Declared {
		v.Detail, v.Fix = v.Detail+" --once allows it only once.", fixRepeat
	} else {
		v.Detail += " It would not, had it started later."
	}
	return v
}
