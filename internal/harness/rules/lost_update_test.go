package rules_test

import (
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var lostUpdateCases = cases{
	bugs: map[string]example{
		"read before the lock": program{main: readsEarly("balance", overwriteBalance)},
		"SELECT then UPDATE": recording(func(r *recorder) {
			first, second := r.connect("c1"), r.connect("c2")
			read := first.read()
			second.write(second.read())
			first.write(read) // BUG SELECT then UPDATE
		}),
	},
	twins: map[string]example{
		"read of another field":      program{main: readsEarly("currency", overwriteBalance)},
		"second read under the lock": program{main: readsEarly("balance", recipe.Increment)},
		"serial transactions": recording(func(r *recorder) {
			first, second := r.connect("c1"), r.connect("c2")
			second.write(second.read())
			first.write(first.read())
		}),
	},
}

// readsEarly returns a job that reads a field before it acquires the lock.
func readsEarly(field string, work func(proc)) guesttest.Program {
	return func(p proc) {
		p.Redis("HGET", "account", field) // BUG read before the lock
		recipe.Job{Retries: 3, Work: work}.Run(p)
	}
}

func overwriteBalance(p proc) {
	p.Sleep(time.Second)
	p.Redis("HSET", "account", "balance", 1)
}
