package rules_test

import (
	"time"

	"locksim/internal/testing/recipe"
)

var deadlockCases = cases{
	bugs: map[string]example{"opposite orders": program{profile: "everyday", main: locksBoth("b", "a", 20)}},
	twins: map[string]example{
		"one order":        program{profile: "everyday", main: locksBoth("a", "b", 20)},
		"gives up at once": program{profile: "everyday", main: locksBoth("b", "a", 1)},
	},
}

// locksBoth returns a job in which c1 locks a and then b, and every other copy first and then second.
func locksBoth(first, second string, attempts int) func(proc) {
	return func(p proc) {
		keys := []string{first, second}
		if p.Name() == "c1" {
			keys = []string{"a", "b"}
		}
		held := 0
		for try := 1; held < 2; try++ {
			if p.Redis("SET", keys[held], p.Name(), "NX", "PX", 10000) == "OK" { // BUG opposite orders
				held, try = held+1, 0
			} else if try == attempts {
				break
			} else {
				p.Sleep(100 * time.Millisecond)
			}
		}
		if held == 2 {
			recipe.Write(p)
		}
		for _, key := range keys[:held] {
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
		}
	}
}
