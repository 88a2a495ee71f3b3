package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// These correct programs meet schedules that only a random search makes.

func errorsIn(t *testing.T, target runner.Target, starts []time.Duration, faults ...string) []string {
	return resultOf(t, target, starts, faults...).rules(rules.Error)
}

// resultOf returns that of a case in which the copies start at some times, and of the first few planned ones.
func resultOf(t *testing.T, target runner.Target, starts []time.Duration, faults ...string) outcome {
	c := runner.Case{Starts: starts, Horizon: 2 * time.Minute, Faults: guesttest.Schedule(t, faults...)}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday, First: &c, Budget: 1})
	require.NoError(t, err)
	return outcomeOf(t, report)
}

// Its release fails after a rival has had its turn. No serial run with that fault has this order.
func TestOrderThatNoSerialRunCanRepeatIsNoError(t *testing.T) {
	t.Parallel()
	target := targetOf(lockedByAnObject(false))
	conditionalStore(&target)
	target.Program.Data = []string{"n", "http://store/job"} // Its lock is then not recognized.
	o := resultOf(t, target, []time.Duration{0, runner.ContentionOffset},
		"before c1.request#1  error-reply doc>c1", "before c1.request#4  error-reply doc>c1")
	require.Empty(t, o.rules(rules.Error))
	require.Contains(t, o.text, "the outcome of some races")
}

// Both look at the data before they lock, so their requests form a cycle. The second holder then falls back on a default.
func TestValueAfterAFailedReadIsNotBlamedOnARace(t *testing.T) {
	t.Parallel()
	job := func(key string) runner.Target {
		return targetOf(func(p proc) {
			p.Redis("GET", "log")
			underKey(p, key, func() {
				entry := p.Redis("GET", "entry")
				p.Redis("SET", "log", p.Redis("GET", "log")+entry)
			})
		})
	}
	together := []time.Duration{0, runner.ContentionOffset}
	require.Empty(t, errorsIn(t, job("lock"), together, "before c2.request#4  error-reply r1>c2"))
	require.NotEmpty(t, errorsIn(t, job(""), together))
}

// c1 frees the key in its first round, and is refused in its second. In series, c2's cooldown would be over by then.
func TestRoundsOfALoopAreSectionsOfTheirOwn(t *testing.T) {
	t.Parallel()
	reports := targetOf(func(p proc) {
		for range 2 {
			switch {
			case p.Redis("SET", "lock", p.Name(), "NX", "PX", 60000) != "OK":
			case p.Redis("GET", "events") == "nil":
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
			case p.Post("mail") == guesttest.Failed:
				return
			}
			p.Redis("INCR", "events")
			p.Sleep(time.Second)
		}
	})
	require.Empty(t, errorsIn(t, reports, []time.Duration{0, 900 * time.Millisecond}, "before c2.request#3  delay doc>c2 65s"))
}

// As a Redlock library does, one call frees the key after each failed attempt to renew it, and tries again.
func TestRetryOfAFailedRenewalIsNoLeak(t *testing.T) {
	t.Parallel()
	const renew = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], 10000) end return 0`
	job := targetOf(func(p proc) {
		underKey(p, "lock", func() {
			for range 2 {
				for _, script := range []string{renew, recipe.DeleteIfOwner, renew, renew} {
					p.Sleep(200 * time.Millisecond)
					if p.Redis("EVAL", script, 1, "lock", p.Name()) == "1" && script == renew {
						break
					}
				}
			}
		})
	})
	require.Empty(t, errorsIn(t, job, []time.Duration{0}, "before c1.request#3  error-reply r1>c1"))
}

func TestLeaseHasToSurviveOneFailedRenewalButNotTwo(t *testing.T) {
	t.Parallel()
	const renew = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], 10000) end return 0`
	renewing := func(times int) runner.Target {
		return targetOf(func(p proc) {
			underKey(p, "lock", func() {
				for range times {
					p.Sleep(8 * time.Second / time.Duration(times))
					p.Redis("EVAL", renew, 1, "lock", p.Name())
				}
				p.Sleep(4 * time.Second)
				p.Redis("INCR", "n")
			})
		})
	}
	starts := []time.Duration{0, 11 * time.Second}
	const first, second = "before c1.request#2  error-reply r1>c1", "before c1.request#3  error-reply r1>c1"
	require.NotEmpty(t, errorsIn(t, renewing(1), starts, first))
	require.NotEmpty(t, errorsIn(t, renewing(1), starts, first, "at 1s  pause c1 gc 200ms"), "an unrelated fault excuses nothing")
	require.Empty(t, errorsIn(t, renewing(2), starts, first, second))
}

// The first two look at the data before they lock, so their requests form a cycle. The third finds an empty server.
func TestDataThatIsLostLaterIsNotBlamedOnARace(t *testing.T) {
	t.Parallel()
	job := targetOf(func(p proc) {
		p.Redis("GET", "log")
		addUnder(p, "lock", "+")
	})
	require.Empty(t, errorsIn(t, job, []time.Duration{0, runner.ContentionOffset, 2 * time.Second}, "at 1s  restart r1 kill"))
}

// The serial run has to wait for a later copy that is partitioned there too, or it lacks that one's work.
func TestLaterCopyGetsTheTimeToOutliveItsFault(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, "cuts", func(p proc) {
		p.Timeout = time.Hour
		p.Redis("LLEN", "events")
		p.Redis("LPUSH", "events", 1)
		for p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10_000) != "OK" {
			p.Sleep(100 * time.Millisecond)
		}
		for range 2 {
			if p.Redis("RPOP", "events") == "1" {
				p.Redis("INCR", "handled")
			}
		}
		p.Redis("EVAL", `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end`, 1, recipe.Key, p.Name())
	})
	require.Equal(t, testreport.Pass, o.Status, o.text)
}
