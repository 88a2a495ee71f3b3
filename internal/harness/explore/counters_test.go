package explore_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// counting serves requests that count under the lock. They refresh a session without it, so that most runs have a conflict.
func counting(t *testing.T, count func(proc)) outcome {
	return test(t, func(p proc) {
		p.Serve(":80", func(string) int {
			p.Redis("GET", "session")
			p.Sleep(100 * time.Millisecond)
			p.Redis("SET", "session", 0, "EX", 300)
			if !recipe.SetNX(p) {
				return http.StatusConflict
			}
			status := http.StatusOK
			count(p)
			if p.Redis("RPUSH", "answers", 1) == guesttest.Failed {
				status = http.StatusInternalServerError
			}
			p.Sleep(time.Second)
			recipe.Unlock(p)
			return status
		})
	}, requesting("POST /answer"))
}

func TestCounterThatExpiresIsComparedByWhatWasAdded(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	overwrites := func(f testreport.Fault) bool { return f.Data == experiment.Overwritten }
	o := counting(t, func(p proc) {
		p.Redis("EVAL", `redis.call("incr", KEYS[1]) redis.call("expire", KEYS[1], 8)`, 1, "attempts")
	})
	require.Equal(t, testreport.Pass, o.Status, o.text)
	require.False(t, slices.ContainsFunc(o.Faults, overwrites), o.text)

	o = counting(t, func(p proc) {
		p.Redis("SET", "attempts", p.Redis("GET", "attempts")+"1", "EX", 300)
	})
	require.True(t, slices.ContainsFunc(o.Faults, overwrites), o.text)
}
