package rules_test

import (
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/models/redis"
)

var worksWithoutLockCases = cases{
	bugs: map[string]example{
		"fail open": program{job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "nil" // BUG fail open
		}}},
		"retries run out": program{profile: "clocks", job: recipe.Job{Acquire: func(p proc) bool {
			for range 30 {
				if reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000); reply != "nil" { // BUG retries run out
					return reply == "OK"
				}
				p.Sleep(time.Second)
			}
			return true
		}}},
		"write after release": program{job: recipe.Job{After: func(p proc) {
			p.Post("doc") // BUG write after release
		}}},
		"release before the work": program{job: recipe.Job{Work: recipe.Nothing, After: func(p proc) {
			p.Redis("SET", "report", p.Name()) // BUG release before the work
		}}},
		"work on an error path": blaming{`"HSET"`, program{main: onAcquireError(recipe.Increment)}},
		"minority":              blaming{`"SET"`, program{job: recipe.Redlock(1), system: redis.Redlock{Nodes: 3}}},
	},
	twins: map[string]example{
		"error count on an error path": program{main: onAcquireError(func(p proc) { p.Redis("HINCRBY", "account", "errors", 1) })},
		"majority":                     program{job: recipe.Redlock(2), system: redis.Redlock{Nodes: 3}},
	},
}

// onAcquireError returns a job that does something else if its acquire fails.
func onAcquireError(fallback func(proc)) guesttest.Program {
	return recipe.Job{Work: recipe.Increment, Acquire: func(p proc) bool {
		reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000)
		if reply == guesttest.Failed {
			fallback(p)
		}
		return reply == "OK"
	}}.Run
}
