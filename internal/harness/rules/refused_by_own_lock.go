package rules

import "fmt"

var refusedByOwnLock = Rule{
	Name:    "refused-by-own-lock",
	Level:   Warning,
	Summary: "a client is refused by its own key",
	Doc: `Without any fault, a client tries to acquire a key that it has itself acquired earlier, and
never releases.

A throttle that is left to expire looks the same, so this is only a warning.`,
	Causes: []string{"a release that does nothing", "a nested acquire of a lock that is not re-entrant"},
	Fix:    "release with the key and token of the acquire. If the key is a throttle, pass --allow refused-by-own-lock.",
	check:  checkRefusedByOwnLock,
}

func checkRefusedByOwnLock(run *Run) (found []Violation) {
	if !run.undisturbed() {
		return nil
	}
	for _, x := range run.SelfRefusals(run.Log, run.End) {
		found = append(found, Violation{Request: x.Request, Until: x.Request.Executed, Detail: fmt.Sprintf(
			"%s is refused %s, which it acquired %s earlier and never releases.",
			x.Request.Client, x.By.Key, Duration(x.Request.Executed.At-x.By.Request.Executed.At))})
	}
	return found
}
