package rules_test

import (
	"locksim/internal/testing/recipe"
)

var strandedLockCases = cases{
	bugs:  map[string]example{"early return": program{profile: "everyday", main: unlessDone(recipe.Nothing)}},
	twins: map[string]example{"release on every path": program{profile: "everyday", main: unlessDone(recipe.Unlock)}},
}

// unlessDone returns a job that does something else than its work if another copy has done that.
func unlessDone(instead func(proc)) func(proc) {
	return func(p proc) {
		if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG early return
			return
		}
		if p.Redis("EXISTS", "done") == "1" {
			instead(p)
			return
		}
		p.Redis("SET", "done", 1)
		recipe.Unlock(p)
	}
}
