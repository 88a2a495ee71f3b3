package rules_test

import (
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var strandedLockCases = cases{
	bugs: map[string]example{
		"early return": program{profile: "everyday", main: unlessDone(recipe.Nothing)},
		"no release at all": blaming{`"NX", "PX"`, program{profile: "everyday", job: recipe.Job{
			Unmarked: true, Retries: 15, Release: recipe.Nothing,
		}}},
		"no release after an error": program{profile: "everyday", main: servesUnderLock(recipe.Nothing), requests: onePost},
		"unnoticed grant":           program{profile: "everyday", job: looksAgain(false)},
	},
	twins: map[string]example{
		"release on every path":  program{profile: "everyday", main: unlessDone(recipe.Unlock)},
		"rivals skip the work":   program{profile: "everyday", job: recipe.Job{Unmarked: true, Release: recipe.Nothing}},
		"release after an error": program{profile: "everyday", main: servesUnderLock(recipe.Unlock), requests: onePost},
		"noticed grant":          program{profile: "everyday", job: looksAgain(true)},
	},
}

// unlessDone returns a job that does something else than its work if another copy has done that.
func unlessDone(instead func(proc)) func(proc) {
	return func(p proc) {
		if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG early return
			return
		}
		if p.Redis("EXISTS", "done") == "1" {
			instead(p)
			return
		}
		p.Redis("SET", "done", 1)
		recipe.Unlock(p)
	}
}

// looksAgain returns a job that tries a second time in another way when it is refused.
func looksAgain(notices bool) recipe.Job {
	const setIfFree = `return redis.call("set", KEYS[1], ARGV[1], "NX", "PX", 10000)`
	return recipe.Job{Retries: 15, Acquire: func(p proc) bool {
		if recipe.SetNX(p) {
			return true
		}
		return p.Redis("EVAL", setIfFree, 1, recipe.Key, p.Name()) == "OK" && notices // BUG unnoticed grant
	}}
}

// servesUnderLock returns a service that takes some step, and answers, if its write fails.
func servesUnderLock(onError func(proc)) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG no release after an error
				return 409
			}
			if p.Redis("INCR", "orders") == guesttest.Failed {
				onError(p)
				return 500
			}
			recipe.Unlock(p)
			return 200
		})
	}
}
