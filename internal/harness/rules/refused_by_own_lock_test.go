package rules_test

import (
	"locksim/internal/testing/recipe"
)

var refusedByOwnLockCases = cases{
	bugs:  map[string]example{"no release": program{profile: "everyday", main: savesTwice(recipe.Nothing)}},
	twins: map[string]example{"release": program{profile: "everyday", main: savesTwice(recipe.Unlock)}},
}

func savesTwice(release func(proc)) func(proc) {
	return func(p proc) {
		for range 2 {
			if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) == "OK" { // BUG no release
				recipe.Write(p)
				release(p)
			}
		}
	}
}
