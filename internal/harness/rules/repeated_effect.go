package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/outcome"
)

var repeatedEffect = Rule{
	Name:    RepeatedEffect,
	Level:   Warning,
	Summary: "an external effect happens twice",
	Doc: `Without any fault, concurrent copies repeat a POST, an insert or a push that a second copy
omits if it starts after the first has finished.

With --once PATTERN, any repeat of a matching effect is an error. Effects count as the same if
they differ only in times, random numbers and the sender's name. Requests with the same
Idempotency-Key count once.`,
	Causes: []string{"check, act, then record", "a key that is released although the job is done"},
	Fix:    fixRepeat + " --once makes this an error.",
	check:  checkRepeatedEffect,
}

const fixRepeat = "claim the work before the effect (SET NX, or an INSERT with a unique key) and keep the claim, or send an idempotency key."

func checkRepeatedEffect(run *Run) (found []Violation) {
	if !run.undisturbed() {
		return nil
	}
	for _, r := range run.Repeats(run.Log) {
		v := Violation{Request: r.Request, Until: r.Request.Executed, Keys: []string{r.Key}}
		v.Detail = fmt.Sprintf("%s repeats what %s has done: %s.", r.Request.Client, r.Earlier.Client, r.Request.Text)
		switch {
		case r.Declared:
			v.Level, v.Detail = Error, v.Detail+" --once allows it only once."
			v.Fix = fixRepeat
		case len(run.Overlaps()) > 0:
			continue // The overlap is the finding.
		default:
			v.Detail += " It would not, had it started later."
		}
		found = append(found, v)
	}
	return found
}

// RepeatsDeclaredEffect reports whether a run repeats an effect that --once names, for whatever reason.
func (run *Run) RepeatsDeclaredEffect() bool {
	return len(run.Once) > 0 && slices.ContainsFunc(run.Repeats(run.Log), func(r outcome.Repeat) bool { return r.Declared })
}
