package rules_test

import (
	"time"

	"locksim/internal/testing/recipe"
)

var tokenBeforeGrantCases = cases{
	bugs: map[string]example{
		"drawn first": program{profile: "everyday", main: func(p proc) {
			token := p.Redis("INCR", "tokens") // BUG drawn first
			recipe.Job{Retries: 3, Work: func(p proc) { writeFenced(p, token) }}.Run(p)
		}},
		"before a try-lock": program{profile: "everyday", main: func(p proc) {
			p.Redis("GET", "settings")
			token := p.Redis("INCR", "tokens") // BUG before a try-lock
			p.Redis("INCRBY", "attempts", 10)
			recipe.Job{Work: func(p proc) { writeFenced(p, token) }}.Run(p)
		}},
	},
	twins: map[string]example{
		"attempts are counted first": program{profile: "everyday", main: func(p proc) {
			p.Redis("INCR", "attempts")
			recipe.Job{Work: func(p proc) { writeFenced(p, p.Redis("INCR", "tokens")) }}.Run(p)
		}},
		"drawn under the lock": program{profile: "everyday", job: recipe.Job{Retries: 3, Work: func(p proc) {
			writeFenced(p, p.Redis("INCR", "tokens"))
		}}},
	},
}

func writeFenced(p proc, token string) {
	p.Sleep(500 * time.Millisecond)
	p.Redis("EVAL", `if (tonumber(ARGV[1]) or -1) >= tonumber(redis.call("get", KEYS[1]) or 0) then redis.call("set", KEYS[1], ARGV[1]) end`,
		1, "snapshot", token)
}
