package explore_test

import (
	"testing"

	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func TestSmallAmountOfDataIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for _, read := range [][]any{{"LRANGE", "items", 0, -1}, {"LRANGE", "items", 0, 99}, {"KEYS", "item*"}} {
		requireAssumed(t, "contention", "more data", func(p proc, flawed bool) {
			whileLocked(p, func() {
				p.Redis(map[bool][]any{true: read, false: {"LINDEX", "items", 0}}[flawed]...)
				recipe.Increment(p)
			})
		}, seededWith("RPUSH", "items", "a", "b"))
	}
}

func TestWriteAfterTheLastJobIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "an empty queue", func(p proc, flawed bool) {
		for more := true; more; {
			if more = p.Redis("RPOPLPUSH", "jobs", "active") == "a"; more {
				p.Redis("INCR", "done")
				p.Redis("LREM", "active", 1, "a")
			}
			p.Redis("INCR", "rounds")
		}
		if flawed {
			p.Redis("INCR", "batches")
		}
	}, seededWith("RPUSH", "jobs", "a"))
}
