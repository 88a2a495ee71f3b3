package rules_test

import (
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var releasesForeignLockCases = cases{
	bugs: map[string]example{
		"plain DEL": program{job: recipe.Job{Release: func(p proc) {
			p.Redis("DEL", recipe.Key) // BUG plain DEL
		}}},
		"DEL after no work": program{job: recipe.Job{Work: recipe.Nothing, Release: func(p proc) {
			p.Redis("UNLINK", recipe.Key) // BUG DEL after no work
		}}},
		"GET then DEL": program{job: recipe.Job{Release: func(p proc) {
			if p.Redis("GET", recipe.Key) == p.Name() {
				p.Redis("DEL", recipe.Key) // BUG GET then DEL
			}
		}}},
		"cleared flag": program{job: recipe.Job{
			Acquire: func(p proc) bool {
				const set = `if redis.call("get", KEYS[1]) == "1" then return 0 end
					redis.call("set", KEYS[1], "1", "PX", 10000) return 1`
				return p.Redis("EVAL", set, 1, recipe.Key) == "1"
			},
			Release: func(p proc) { p.Redis("SET", recipe.Key, 0, "PX", 10000) }, // BUG cleared flag
		}},
		"DEL of a hash": program{job: recipe.Job{Acquire: recipe.Enter(1), Release: func(p proc) {
			p.Redis("DEL", recipe.Key) // BUG DEL of a hash
		}}},
		"one token for all": program{job: recipe.Job{
			Acquire: func(p proc) bool { return p.Redis("SET", recipe.Key, "locked", "NX", "PX", 10000) == "OK" },
			Release: func(p proc) { p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, "locked") }, // BUG one token for all
		}},
		"cleanup after an error": program{job: recipe.Job{Acquire: func(p proc) bool {
			reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000)
			if reply == guesttest.Failed {
				p.Redis("DEL", recipe.Key) // BUG cleanup after an error
			}
			return reply == "OK"
		}}},
		"racy takeover": program{main: recipe.Stamped(func(p proc, _ string) {
			p.Redis("DEL", recipe.Key) // BUG racy takeover
		})},
	},
	twins: map[string]example{
		"compare and delete": program{job: recipe.Job{Release: recipe.Unlock}},
		"atomic takeover":    program{main: recipe.Stamped(recipe.DeleteIf)},
	},
}
