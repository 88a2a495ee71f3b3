package explore_test

import (
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

type proc = *guesttest.Process

// correct holds jobs without a bug.
var correct = map[string]recipe.Job{
	"try once": {},
	"retry":    {Retries: 20},
	"renew":    {Work: recipe.InSteps(recipe.Renew)},
	"no work":  {Work: func(p proc) { p.Post("doc") }},
	"hash":     {Acquire: recipe.Enter(1), Release: recipe.Leave},
	"absolute expiry": {Acquire: func(p proc) bool {
		return p.Redis("SET", recipe.Key, p.Name(), "NX", "PXAT", p.Wall().Milliseconds()+10001) == "OK"
	}},
	"read back": {Retries: 3, Acquire: func(p proc) bool {
		return recipe.SetNX(p) || p.Redis("GET", recipe.Key) == p.Name()
	}},
	"repairs a missing TTL": {Acquire: func(p proc) bool {
		if p.Redis("SETNX", recipe.Key, p.Name()) == "1" {
			return recipe.Renew(p)
		}
		p.Redis("EXPIRE", recipe.Key, 10, "NX")
		return false
	}},
	"WATCH and MULTI": {Release: func(p proc) {
		owned := p.Redis("WATCH", recipe.Key) == "OK" && p.Redis("GET", recipe.Key) == p.Name()
		if owned && p.Redis("MULTI") == "OK" && p.Redis("DEL", recipe.Key) == "QUEUED" {
			p.Redis("EXEC")
		}
	}},
	"helper keys": {
		Acquire: func(p proc) bool { p.Redis("INCR", recipe.Key+":tries"); return recipe.SetNX(p) },
		After:   func(p proc) { p.Redis("SET", "last-run", p.Name()) },
	},
}

// getThenDel is a job with a bug that shows only if a contender arrives between two requests.
var getThenDel = recipe.Job{Release: func(p proc) {
	if p.Redis("GET", recipe.Key) == p.Name() {
		p.Redis("DEL", recipe.Key) // BUG GET then DEL
	}
}}
