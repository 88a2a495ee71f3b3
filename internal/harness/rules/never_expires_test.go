package rules_test

import "locksim/internal/testing/recipe"

var neverExpiresCases = cases{
	bugs: map[string]example{
		"SETNX then EXPIRE": program{profile: "everyday", job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SETNX", recipe.Key, p.Name()) == "1" && recipe.Renew(p) // BUG SETNX then EXPIRE
		}}},
		"a TTL of a millennium": program{profile: "everyday", job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", int64(31_536_000_000)) == "OK" // BUG a TTL of a millennium
		}}},
		"renewal drops the TTL": program{profile: "everyday", job: recipe.Job{Work: recipe.InSteps(func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "IFEQ", p.Name()) == "OK" // BUG renewal drops the TTL
		})}},
	},
	twins: map[string]example{
		"SET NX PX": program{profile: "everyday", job: recipe.Job{Acquire: recipe.SetNX}},
		"a TTL of four years": program{profile: "anything", job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 4*365*86400) == "OK"
		}}},
	},
}
