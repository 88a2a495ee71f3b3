package rules_test

import (
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var stalledWaiterCases = cases{
	bugs: map[string]example{
		"wake-up withdrawn": program{profile: "everyday", job: blockingJob(withdraw, func(p proc) string {
			return p.Redis("BLPOP", "wake", 10) // BUG wake-up withdrawn
		})},
		"timeout in milliseconds": program{profile: "everyday", job: blockingJob(recipe.Nothing, func(p proc) string {
			return p.Redis("BLPOP", "wake", 10000) // BUG timeout in milliseconds
		})},
	},
	twins: map[string]example{
		"wake-up left for a late waiter": program{profile: "everyday", job: blockingJob(recipe.Nothing, func(p proc) string {
			return p.Redis("BLPOP", "wake", 10)
		})},
		"short timeout as a safety net": program{profile: "everyday", job: blockingJob(withdraw, func(p proc) string {
			return p.Redis("BLPOP", "wake", 2)
		})},
		"slow polling": program{profile: "everyday", job: blockingJob(withdraw, func(p proc) string {
			p.Sleep(5 * time.Minute)
			return ""
		})},
	},
}

func withdraw(p proc) { p.Redis("DEL", "wake") }

// blockingJob returns a job whose release pushes a wake-up, and which calls wait after each refusal.
func blockingJob(after func(proc), wait func(proc) string) recipe.Job {
	const release = `if redis.call("get", KEYS[1]) == ARGV[1] then
		redis.call("del", KEYS[2]) redis.call("lpush", KEYS[2], 1) redis.call("del", KEYS[1]) end`
	return recipe.Job{
		Acquire: func(p proc) bool {
			p.Timeout = 24 * time.Hour
			for !recipe.SetNX(p) {
				if wait(p) == guesttest.Failed {
					return false
				}
			}
			return true
		},
		Release: func(p proc) { p.Redis("EVAL", release, 2, recipe.Key, "wake", p.Name()) },
		After:   after,
	}
}
