package rules_test

import (
	"time"

	"locksim/internal/testing/recipe"
)

var expiredOnArrivalCases = cases{
	bugs: map[string]example{
		"no look at the clock": program{job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) == "OK" // BUG no look at the clock
		}}},
	},
	twins: map[string]example{
		"elapsed time checked": program{job: recipe.Job{Acquire: func(p proc) bool {
			began := p.Monotonic()
			return recipe.SetNX(p) && p.Monotonic()-began < time.Second
		}}},
	},
}
