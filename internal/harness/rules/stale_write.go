package rules

import "fmt"

var staleWrite = Rule{
	Name:    StaleWrite,
	Level:   Error,
	Summary: "a write replaces that of a later holder",
	Doc: `A protected write is accepted although a later holder has written since. No fault has taken
the lock away, and no other rule explains it.`,
	Causes:   []string{"a write that is not awaited before the release"},
	Fix:      "wait for the reply to every write before the release.",
	fallback: true,
	check:    checkStaleWrite,
}

func checkStaleWrite(run *Run) (found []Violation) {
	if len(run.Damage) == 0 || run.LockTaken() {
		return nil
	}
	for _, write := range run.Damage {
		v := Violation{Request: write, Until: write.Executed,
			Detail: fmt.Sprintf("The write of %s replaces a newer one, although no fault has taken its lock away.", write.Client)}
		if h := write.Hold; h != nil && len(h.Claims) > 0 && h.Claims[0].Surrendered() {
			v.Related, v.Relation = h.Claims[0].EndedBy, "the release"
		}
		found = append(found, v)
	}
	return found
}
