package explore_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/trial"
)

// poller tries a lock until it has it, or until it has used up its attempts and works all the same.
type poller struct {
	interval, ttl time.Duration
	attempts      int
	// twoSteps sets the TTL with a second command.
	twoSteps bool
}

// test returns the result, and the number of attempts in all runs together.
func (x poller) test(t *testing.T) (outcome, int64) {
	var total atomic.Int64
	try := func(p proc) bool {
		if total.Add(1); !x.twoSteps {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", x.ttl.Milliseconds()) == "OK"
		}
		return p.Redis("SETNX", recipe.Key, p.Name()) == "1" && p.Redis("PEXPIRE", recipe.Key, x.ttl.Milliseconds()) == "1"
	}
	o := test(t, recipe.Job{Unmarked: true, Acquire: func(p proc) bool {
		for attempt := 1; !try(p) && attempt != x.attempts; attempt++ {
			if x.interval > 0 {
				p.Sleep(x.interval)
			}
		}
		return true
	}}.Run)
	return o, total.Load()
}

// Fifty attempts take 5 s. Each later one adds a twentieth to the wait, so ten minutes take
// 50 + ln(600 / 5) / ln(1.05) = 148. At full speed they take 600 s / 102 ms = 5,882.
func TestSlowedWaitGrowsByATwentieth(t *testing.T) {
	t.Parallel()
	for pace, want := range map[int]int{50: 148, 0: 5882} {
		attempts := 0
		target := targetOf(func(p proc) {
			for p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 600) != "OK" {
				attempts++
				p.Sleep(100 * time.Millisecond)
			}
		})
		target.Program.Lock, target.Program.Unmarked = []string{recipe.Key}, true
		spec, err := target.Spec(runner.Case{Starts: []time.Duration{0, time.Millisecond}, Horizon: time.Hour, Pace: pace})
		require.NoError(t, err)
		runner := trial.NewRunner()
		defer runner.Close()
		_, err = runner.Run(&spec)
		require.NoError(t, err)
		require.InDelta(t, want, attempts, 1, "pace %d", pace)
	}
}

func TestPollingCostsLittleWhateverTheTTL(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	x := poller{interval: 100 * time.Millisecond, ttl: 10 * time.Second}
	_, short := x.test(t)
	x.ttl = 10 * time.Minute
	o, long := x.test(t)
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, o.Runs, o.Completed)
	require.Less(t, long, 4*short, "the waits are 60 times as long")

	x.twoSteps, x.ttl = true, 10*time.Second
	o, dead := x.test(t)
	require.Contains(t, o.rules(rules.Error), "never-expires")
	require.Less(t, dead, 4*short, "a day has 864,000 attempts")
}

func TestWaiterThatNeverSleepsGetsAVerdict(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o, _ := poller{ttl: 30 * time.Second}.test(t)
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, o.Runs, o.Completed)
	require.Equal(t, "overwritten", o.fault(t, "pause").Data)
}

// Slowing cannot shorten a day for a client that never sleeps, so it is paused instead.
func TestSpinningBystanderSkipsTheDayBehindADeadKey(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	// Only a client that has waited sets the key without a TTL, so its rival is still there when it dies.
	job := recipe.Job{Unmarked: true, Acquire: func(p proc) bool {
		if recipe.SetNX(p) {
			return true
		}
		for p.Redis("SETNX", recipe.Key, p.Name()) != "1" {
		}
		return p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000) == "1"
	}}
	report, err := explore.Test(t.Context(), targetOf(job.Run), explore.Options{Clients: 3, Profile: "everyday"})
	require.NoError(t, err)
	o := outcomeOf(t, report)
	require.Contains(t, o.rules(rules.Error), "never-expires")
	require.Equal(t, o.Runs, o.Completed)
}

func TestNoRecoveryIsPromisedIfAWaiterKeepsADeadKeyAlive(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := recipe.Job{Retries: -1}
	require.Contains(t, test(t, job.Run).text, "A dead holder blocks the next client for at most 10 s")
	job.Acquire = func(p proc) bool {
		acquired := recipe.SetNX(p)
		p.Redis("EXPIRE", recipe.Key, 10)
		return acquired
	}
	require.Contains(t, test(t, job.Run).text, "the next client did not always get the lock")
}

func TestHangBeforeTheFirstReadIsALimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	patient := func(p proc) {
		p.Timeout = time.Hour
		recipe.Job{Work: recipe.Increment}.Run(p)
	}
	require.Equal(t, "overwritten", test(t, patient).fault(t, "hang").Data)
}

func TestSlowedWaiterStillUsesUpItsRetries(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o, _ := poller{interval: 100 * time.Millisecond, ttl: 10 * time.Second, attempts: 1500}.test(t)
	require.Equal(t, []string{"works-without-lock"}, o.rules(rules.Error))
}

func TestDeadWaiterMustNotKeepItsPlace(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = `local now, head = redis.call('time')[1], redis.call('zrange', 'queue', 0, 0)[1]
		if (not head or head == ARGV[1]) and redis.call('set', KEYS[1], ARGV[1], 'NX', 'EX', 10) then
			redis.call('zrem', 'queue', ARGV[1]) return 1
		end
		redis.call('zadd', 'queue', 'NX', now, ARGV[1]) `
	for upkeep, want := range map[string]string{
		"":                                    `^FAIL.*no-recovery.*c2 has waited for it and is still in queue`,
		"redis.call('expire', 'queue', 3600)": `^FAIL.*no-recovery`,
		"if not head then redis.call('expire', 'queue', 3600) end": `^PASS.*warning: the work does not resume`,
		"redis.call('zremrangebyscore', 'queue', 0, now - 30)":     `^PASS no bug found in job Lock`,
	} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			for range 20 {
				if p.Redis("EVAL", acquire+upkeep, 1, "k", p.Name()) == "1" {
					sendMail(p)
					p.Redis("EVAL", "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", 1, "k", p.Name())
					return
				}
				p.Sleep(time.Second)
			}
			p.Redis("ZREM", "queue", p.Name())
		})
		require.Regexp(t, want, o.text, upkeep)
	}
}

// On SeaweedFS 4.18, a waiter that kept the tag of a deleted lock in its conditions never got that lock.
func TestWaiterThatMissesAFreeLockIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = `local holder = redis.call('get', KEYS[1])
		if holder then return holder elseif ARGV[2] ~= '' then return ARGV[2] end
		return redis.call('set', KEYS[1], ARGV[1], 'px', 10000)`
	requireAssumed(t, "contention", "a waiter may never get the lock", func(p proc, remembers bool) {
		recipe.Job{Acquire: func(p proc) bool {
			seen := ""
			for range 20 {
				reply := p.Redis("EVAL", acquire, 1, recipe.Key, p.Name(), seen)
				if reply == "OK" {
					return true
				}
				if remembers {
					seen = reply
				}
				p.Sleep(time.Second)
			}
			return false
		}}.Run(p)
	})
}

func TestWaiterForAJobThatIsDoneMissesNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = `if redis.call('exists', KEYS[2]) == 0 then return redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', 10000) end`
	o := testWith(t, experiment.Everyday, recipe.Job{Work: func(p proc) { p.Redis("SET", "done", 1) }, Acquire: func(p proc) bool {
		for range 5 {
			if p.Redis("EVAL", acquire, 2, recipe.Key, "done", p.Name()) == "OK" {
				return true
			}
			p.Sleep(time.Second)
		}
		return false
	}}.Run)
	require.Equal(t, testreport.Pass, o.Status)
	require.NotContains(t, o.text, "misses a free lock")
}
