package rules_test

import "locksim/internal/testing/recipe"

var implausibleTTLCases = cases{
	bugs: map[string]example{
		"milliseconds given to EX": program{profile: "everyday", job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 10000) == "OK" // BUG milliseconds given to EX
		}}},
		"renewal in microseconds": program{profile: "everyday", job: recipe.Job{Work: func(p proc) {
			p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10_000_000) // BUG renewal in microseconds
		}}},
	},
	twins: map[string]example{
		"milliseconds given to PX": program{profile: "everyday", job: recipe.Job{Acquire: recipe.SetNX}},
		"once a day":               program{main: recipe.Daily},
	},
}
