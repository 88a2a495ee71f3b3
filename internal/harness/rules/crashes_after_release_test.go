package rules_test

import (
	"locksim/internal/harness/guest"
	"locksim/internal/testing/recipe"
)

var crashesAfterReleaseCases = cases{
	bugs: map[string]example{
		"second release": program{profile: "everyday", job: recipe.Job{After: func(p proc) {
			crashUnless(p, p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) == "1") // BUG second release
		}}},
	},
	twins: map[string]example{
		"second release tolerated": program{profile: "everyday", job: recipe.Job{After: recipe.Unlock}},
		"crash on a lost lock": program{job: recipe.Job{Release: func(p proc) {
			crashUnless(p, p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) == "1")
		}}},
	},
}

func crashUnless(p proc, ok bool) {
	if !ok {
		p.Exit(guest.Exit{Code: 1, Crashed: true})
	}
}
