package rules_test

import "locksim/internal/testing/recipe"

var renewsForeignLockCases = cases{
	bugs: map[string]example{
		"plain PEXPIRE": program{job: recipe.Job{Work: recipe.InSteps(func(p proc) bool {
			return p.Redis("PEXPIRE", recipe.Key, 10000) == "1" // BUG plain PEXPIRE
		})}},
		"renewal by SET XX": program{job: recipe.Job{Work: recipe.InSteps(func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "XX", "PX", 10000) == "OK" // BUG renewal by SET XX
		})}},
	},
	twins: map[string]example{
		"renewal by SET IFEQ": program{job: recipe.Job{Work: recipe.InSteps(func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "IFEQ", p.Name(), "PX", 10000) == "OK"
		})}},
	},
}
