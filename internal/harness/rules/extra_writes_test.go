package rules_test

import (
	"locksim/internal/testing/recipe"
)

var extraWritesCases = cases{
	bugs: map[string]example{
		"check only before the lock": program{profile: "everyday", main: func(p proc) {
			if p.Redis("EXISTS", "paid") == "0" { // BUG check only before the lock
				recipe.Job{Retries: 3, Work: func(p proc) {
					p.Redis("INCRBY", "payouts", 50)
					p.Redis("SETNX", "paid", 1)
				}}.Run(p)
			}
		}},
	},
	twins: map[string]example{
		"check under the lock": program{profile: "everyday", job: recipe.Job{Retries: 3, Work: func(p proc) {
			if p.Redis("EXISTS", "paid") == "0" {
				p.Redis("INCRBY", "payouts", 50)
				p.Redis("SETNX", "paid", 1)
			}
		}}},
	},
}
