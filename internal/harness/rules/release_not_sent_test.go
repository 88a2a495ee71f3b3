package rules_test

import "locksim/internal/testing/recipe"

var releaseNotSentCases = cases{
	bugs: map[string]example{
		"no release": blaming{`"release doc"`, program{profile: "everyday", job: recipe.Job{Release: recipe.Nothing}}},
		"wrong token": program{profile: "everyday", needsMarkers: true, job: recipe.Job{Release: func(p proc) {
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, "another") // BUG wrong token
		}}},
	},
	twins: map[string]example{
		"own token": program{profile: "everyday", job: recipe.Job{Release: recipe.Unlock}},
	},
}
