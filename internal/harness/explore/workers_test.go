package explore_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// takingJobs is a worker without a library.
func takingJobs(work func(proc)) guesttest.Program {
	return func(p proc) {
		for p.Redis("BRPOP", "jobs", 0) != guesttest.Failed {
			work(p)
		}
	}
}

func TestWorkerIsRacedAtItsLimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	work := func(s kiosk) outcome {
		return testWith(t, experiment.Everyday, takingJobs(func(p proc) { s.buy(p) }), queueing(s.stock, 7))
	}
	for stock, state := range map[int]string{7: "already run 6 times", 5000: "stock"} {
		o := work(kiosk{stock: stock})
		o.requireBug(t, "extra-writes", "the check")
		require.Contains(t, o.Findings[0].Detail, state)
		work(kiosk{stock: stock, rereads: true, rechecks: true}).requireClean(t)
	}
}

func queueing(stock int, jobs ...any) func(*runner.Target) {
	return setUpBy(func(p proc) {
		p.Redis("SET", "stock", stock)
		p.Redis(append([]any{"LPUSH", "jobs"}, jobs...)...)
	})
}

const takeIfInStock = `if tonumber(redis.call('get', KEYS[1])) < tonumber(ARGV[1]) then return 0 end
	redis.call('decrby', KEYS[1], ARGV[1]) return 1`

func TestLibraryIsNotTheLockOfAWorkerWithoutOne(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, jobs := range [][]any{{1}, {1, 2}} {
		o := testWith(t, experiment.Everyday, queueLibrary(func(p proc) {
			if n, err := strconv.Atoi(p.Redis("GET", "stock")); err == nil && n > 0 {
				p.Redis("DECR", "stock")
			}
		}), queueing(10, jobs...))
		require.Equal(t, testreport.Fail, o.Status)
		require.Contains(t, o.text, "stock = -1")

		o = testWith(t, experiment.Everyday, queueLibrary(func(p proc) { p.Redis("EVAL", takeIfInStock, 1, "stock", 1) }), queueing(10, jobs...))
		o.requireClean(t)
		require.Empty(t, o.Lock.Keys)
	}
}

func TestRaceWithinOneOfSeveralJobsIsAnError(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const swap = `if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('decr', KEYS[1]) return 1`
	for heeds, want := range map[bool]testreport.Status{false: testreport.Fail, true: testreport.Pass} {
		for name, work := range map[string]func(proc){
			"a failed swap": func(p proc) {
				if swapped := p.Redis("EVAL", swap, 1, "stock", p.Redis("GET", "stock")); swapped == "1" || swapped == "0" && !heeds {
					p.Redis("RPUSH", "orders", "book")
				}
			},
			"a second delivery": func(p proc) {
				if p.Redis("SISMEMBER", "paid", 7) == "0" && (p.Redis("SADD", "paid", 7) == "1" || !heeds) {
					p.Redis("INCRBY", "payouts", 50)
				}
			},
		} {
			require.Equal(t, want, testWith(t, experiment.Everyday, takingJobs(work), queueing(10, 7, 7)).Status, name)
		}
	}
}

func TestJobThatFindsItsLockBusyIsNoRace(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, takingJobs(func(p proc) {
		p.Redis("GET", "stock")
		whileLocked(p, func() { p.Redis("DECR", "stock") })
	}), queueing(10, 1, 2))
	require.Equal(t, testreport.Pass, o.Status)
}

func TestJobThatOvertakesAnotherIsNoError(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		for {
			if amount, err := strconv.Atoi(p.Redis("RPOP", "jobs")); err == nil && p.Redis("EXISTS", "stock") == "1" {
				p.Redis("INCR", "results:"+p.Redis("EVAL", takeIfInStock, 1, "stock", amount))
			} else {
				p.Sleep(5 * time.Second)
			}
		}
	}, queueing(10, 9, 2, 2))
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, o.text, "overtaken another")
}

func TestSecondJobOfAWorkerIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for _, c := range []struct{ jobs, atOnce int }{{1, 1}, {2, 1}, {1, 5}, {2, 5}} {
		worker := func(p proc) {
			for reply := ""; reply != "nil"; {
				if reply = p.Redis("LPOP", "jobs", c.atOnce); reply != "nil" && reply != guesttest.Failed {
					recipe.Job{}.Run(p)
				}
			}
		}
		o := testWith(t, experiment.Everyday, worker, seededWith([]any{"RPUSH", "jobs", "signup", "order"}[:2+c.jobs]...))
		require.Equal(t, c.jobs > 1, strings.Contains(fmt.Sprint(o.fault(t, "contention").Assumptions), "in any order"), c)
	}
}

func TestRefusedAcquireThatSetsTheTTLIsExplained(t *testing.T) {
	thorough.Only(t)
	const acquire = `local won = redis.call("setnx", KEYS[1], ARGV[1]) redis.call("expire", KEYS[1], 10) return won`
	o := testWith(t, experiment.Everyday, recipe.Job{Acquire: func(p proc) bool {
		return p.Redis("EVAL", acquire, 1, recipe.Key, p.Name()) == "1" // BUG refused
	}}.Run)
	o.requireBug(t, "renews-foreign-lock", "BUG refused")
	require.Contains(t, o.text, "set the TTL only with a successful acquire")
}
