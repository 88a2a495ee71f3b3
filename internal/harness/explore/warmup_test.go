package explore_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// behind serves a job for POST /pay, and counts the processes that get that as their first request.
func behind(middleware func(proc), job recipe.Job, cold *atomic.Int64) *forking {
	job.Unmarked = true
	return &forking{forks: true, Program: func(p *guesttest.Process) {
		warm := false
		p.Serve(":8080", func(request string) int {
			middleware(p)
			if request != "POST /pay" {
				warm = true
				return http.StatusMethodNotAllowed
			}
			if !warm {
				cold.Add(1)
			}
			status, job := http.StatusConflict, job
			job.After = func(proc) { status = http.StatusOK }
			job.Run(p)
			return status
		})
	}}
}

func fills(key string, options ...any) func(proc) {
	return func(p proc) {
		if p.Redis("GET", key) == "nil" {
			p.Redis(append([]any{"SET", key, 0}, options...)...)
		}
	}
}

func TestWarmUpStaysWhateverAMiddlewareDoesBesideTheWork(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, middleware := range map[string]func(proc){
		"reads":         func(p proc) { p.Redis("GET", "config") },
		"fills a cache": fills("config"),
		"with a TTL":    fills("config", "EX", 300),
		"counts":        func(p proc) { p.Redis("INCR", "hits") },
	} {
		var cold atomic.Int64
		o, _ := behind(middleware, recipe.Job{}, &cold).test(t, pauses, "POST /pay")
		require.Equal(t, testreport.Pass, o.Status, "%s: %s", name, o.text)
		require.Zero(t, cold.Load(), name)
		if name != "reads" {
			require.Contains(t, o.text, "races for the first write to", name)
		}
		o, _ = behind(middleware, recipe.Job{Release: plainDelete}, &cold).test(t, pauses, "POST /pay")
		o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	}
}

func TestWarmUpDoesNotHideARaceOnProtectedData(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	count := recipe.Job{Work: func(p proc) { p.Redis("INCR", "payments") }}
	o, report := behind(fills("payments"), count, new(atomic.Int64)).test(t, pauses, "POST /pay")
	require.Equal(t, testreport.Fail, o.Status, o.text)
	require.NotContains(t, report.Program, "probe")
}
