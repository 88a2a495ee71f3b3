package explore_test

import (
	"context"
	"crypto/sha1"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// counter is a job without markers that increments a key under a lock.
type counter struct {
	lock, data string
	unit       time.Duration
	// bug is one of the keys of counterBugs.
	bug string
	// noisy adds traffic that has nothing to do with the lock.
	noisy bool
}

var counterBugs = map[string][]string{
	"none": nil, "early read": {"lost-update"}, "own key": {"lost-update"}, "plain DEL": {"releases-foreign-lock"},
	"late write": {"works-without-lock"}, "late TTL": {"never-expires"}, "early return": {"stranded-lock"},
}

func (c counter) acquire(p proc, key string) bool {
	ttl := (10 * c.unit).Milliseconds()
	if c.bug == "late TTL" {
		return p.Redis("SETNX", key, p.Name()) == "1" && p.Redis("EVAL", recipe.ExpireIfOwner, 1, key, p.Name(), ttl) == "1"
	}
	return p.Redis("SET", key, p.Name(), "NX", "PX", ttl) == "OK"
}

func (c counter) run(p proc) {
	key, value := c.lock, ""
	if c.noisy {
		p.Redis("INCR", "starts")
		p.Redis("SET", "last-seen", p.Name(), "EX", 600)
	}
	switch c.bug {
	case "own key":
		key += ":" + p.Name()
	case "early read":
		value = p.Redis("GET", c.data)
	}
	for try := 0; !c.acquire(p, key); try++ {
		if p.Sleep(c.unit); try == 3 {
			return
		}
	}
	if value == "" {
		value = p.Redis("GET", c.data)
	}
	switch {
	case c.bug == "early return" && value != "nil" && value != guesttest.Failed:
		return
	case c.bug == "late write":
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
	}
	if p.Sleep(c.unit); value != guesttest.Failed {
		p.Redis("SET", c.data, value+"1")
	}
	if c.bug == "plain DEL" {
		p.Redis("DEL", key)
	} else {
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
	}
}

func TestFindingsDependOnNoNameScaleOrUnrelatedTraffic(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	names := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"lock", "geofence:count", "mutex:7", "a", "cache:lease", "Z"}), 2, 2, rapid.ID)
	variants := rapid.Custom(func(t *rapid.T) counter {
		keys := names.Draw(t, "keys")
		unit := rapid.SampledFrom([]time.Duration{200 * time.Millisecond, time.Second, 7 * time.Second, time.Minute}).Draw(t, "unit")
		return counter{lock: keys[0], data: keys[1], unit: unit, noisy: rapid.Bool().Draw(t, "noisy")}
	})
	for bug, want := range counterBugs {
		for seed := range 8 {
			c := variants.Example(seed)
			c.bug = bug
			o := test(t, c.run)
			require.Equal(t, want, o.rules(rules.Error), "%+v", c)
			require.NotEqual(t, testreport.Inconclusive, o.Status, "%+v", c)
		}
	}
}

func TestHarmThroughABugIsNoLimit(t *testing.T) {
	t.Parallel()
	buggy := counter{lock: "lock", data: "geofence:count", unit: time.Second, bug: "own key"}
	o := test(t, buggy.run)
	require.Contains(t, o.Findings[0].Detail, "locks lock:c2")
	require.Equal(t, "lost-update", o.Findings[0].Rule)
	require.True(t, o.fault(t, "contention").ThroughBug)
	require.Zero(t, o.fault(t, "contention").Row)

	exempt := test(t, buggy.run, func(t *runner.Target) { t.Program.Ignored = evidence.Patterns{"geo*"} })
	require.Empty(t, exempt.rules(rules.Error))
	require.Equal(t, []string{"geofence:count"}, exempt.Lock.Ignored)
	require.NotContains(t, exempt.text, "Not affected", "its work is invisible")
}

func TestLockBehindAThrottleIsTested(t *testing.T) {
	t.Parallel()
	o := test(t, func(p proc) {
		if p.Redis("SET", "throttle", 1, "NX", "EX", 30) == "OK" {
			recipe.Job{Unmarked: true, Release: func(p proc) { p.Redis("DEL", recipe.Key) }}.Run(p)
		}
	})
	require.Equal(t, []string{recipe.Key}, o.Lock.Keys)
	require.Equal(t, []string{"releases-foreign-lock"}, o.rules(rules.Error))
}

func TestBudgetEndsATestWithWhatIsLeft(t *testing.T) {
	t.Parallel()
	report, err := explore.Test(t.Context(), targetOf(recipe.Job{}.Run), explore.Options{Budget: 1})
	require.NoError(t, err)
	o := outcomeOf(t, report)
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "raise it with --budget")
	require.Contains(t, o.text, "server clock jumps")
}

func TestTimeEndsATestWithWhatIsFoundAndWhatIsLeft(t *testing.T) {
	t.Parallel()
	// The time ends in a phase, or else with the first finding.
	test := func(job recipe.Job, last discover.Phase) outcome {
		budget, end := context.WithCancel(t.Context())
		defer end()
		report, err := explore.Test(t.Context(), targetOf(job.Run), explore.Options{Time: budget, Found: func(findings.Finding) { end() },
			Phase: func(phase discover.Phase) {
				if phase == last {
					end()
				}
			}})
		require.NoError(t, err)
		return outcomeOf(t, report)
	}
	for _, last := range []discover.Phase{discover.Learning, explore.Injecting} {
		o := test(recipe.Job{}, last)
		require.Equal(t, testreport.Inconclusive, o.Status, o.text)
		require.Contains(t, o.text, "the time of --for is over")
		require.Equal(t, last == explore.Injecting, strings.Contains(o.text, "server clock jumps"), o.text)
	}
	o := test(recipe.Job{Release: func(p proc) { p.Redis("DEL", recipe.Key) }}, "")
	require.Equal(t, []string{"releases-foreign-lock"}, o.rules(rules.Error))
	require.Contains(t, o.text, "the time of --for is over")
}

func TestDataSafetyCanBeRequired(t *testing.T) {
	t.Parallel()
	for profile, want := range map[string]testreport.Status{"everyday": testreport.Pass, "pauses": testreport.Fail} {
		report, err := explore.Test(t.Context(), targetOf(recipe.Job{}.Run), explore.Options{Profile: experiment.Profile(profile)})
		require.NoError(t, err)
		result := testreport.New(report, testreport.Options{RequireDataSafe: true, Replay: func(id string) string { return id }})
		require.Equal(t, want, result.Status, result.Unmet)
	}
}

func TestWakeUpSignalIsNoLock(t *testing.T) {
	t.Parallel()
	const release = `if redis.call("get", KEYS[1]) == ARGV[1] then
		redis.call("del", KEYS[2]) redis.call("lpush", KEYS[2], 1) redis.call("del", KEYS[1]) end`
	job := recipe.Job{Unmarked: true, After: func(p proc) { p.Redis("DEL", "signal") }, Release: func(p proc) {
		p.Redis("EVAL", release, 2, recipe.Key, "signal", p.Name())
	}}
	require.Equal(t, []string{recipe.Key}, test(t, job.Run).Lock.Keys)
}

func TestFirstValueOfACounterIsNoLock(t *testing.T) {
	t.Parallel()
	sell := func(atomically bool) guesttest.Program {
		return func(p proc) {
			p.Redis("SETNX", "stock", 1)
			if atomically {
				p.Redis("EVAL", `if redis.call("get", KEYS[1]) == "1" then redis.call("decr", KEYS[1]) end`, 1, "stock")
			} else if p.Redis("GET", "stock") == "1" {
				p.Redis("DECR", "stock")
			}
		}
	}
	require.Equal(t, []string{"not-serializable"}, test(t, sell(false)).rules(rules.Error))
	require.Equal(t, testreport.Pass, test(t, sell(true)).Status)
}

func TestKeyThatStaysForEverGetsAWarningByAnyName(t *testing.T) {
	t.Parallel()
	claims := func(key string) guesttest.Program {
		return func(p proc) {
			if p.Redis("SETNX", key, 1) == "1" {
				recipe.Increment(p)
			}
		}
	}
	named := test(t, claims("report"), func(t *runner.Target) { t.Program.Lock = evidence.Patterns{"report"} })
	require.Equal(t, []string{"never-expires"}, named.rules(rules.Error))
	for _, key := range []string{"report:lock", "leaderboard:seeded"} {
		record := test(t, claims(key))
		require.Equal(t, []string{"never-expires"}, record.rules(rules.Warning), key)
		require.Equal(t, testreport.Pass, record.Status, key)
		require.Contains(t, record.text, "the key "+key+": it makes a rival skip its work")
	}
}

// The second copy finds the script loaded, so it needs fewer round trips than the first.
func TestProbeAllowsForAScriptThatIsNotLoadedYet(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = `return redis.call("set", KEYS[1], ARGV[1], "NX", "PX", 10000)`
	const release = `if redis.call("get", KEYS[2]) or redis.call("get", KEYS[1]) ~= ARGV[1] then return 0 end
		redis.call("del", KEYS[1]) redis.call("set", KEYS[2], 1, "PX", 20000) return 1`
	digest := fmt.Sprintf("%x", sha1.Sum([]byte(acquire)))
	o := test(t, recipe.Job{
		Unmarked: true,
		Acquire: func(p proc) bool {
			reply := p.Redis("EVALSHA", digest, 1, recipe.Key, p.Name())
			if reply == guesttest.Failed {
				p.Redis("SCRIPT", "LOAD", acquire)
				reply = p.Redis("EVALSHA", digest, 1, recipe.Key, p.Name())
			}
			return reply == "OK"
		},
		Release: func(p proc) {
			p.Redis("EVAL", release, 2, recipe.Key, "latch:"+p.Name(), p.Name())
			p.Redis("DEL", "latch:"+p.Name())
		},
	}.Run)
	require.Equal(t, []string{recipe.Key}, o.Lock.Keys)
	require.Equal(t, testreport.Pass, o.Status)
}

func TestReadThatIsRepeatedUnderTheLockIsNotBlamed(t *testing.T) {
	t.Parallel()
	restores := func(p proc) {
		p.Redis("GET", "stock")
		if p.Redis("GET", "restored") == "nil" { // stale
			underKey(p, "lock", func() {
				p.Redis("SET", "stock", p.Redis("GET", "stock")+"+")
				p.Redis("SET", "restored", 1)
			})
		}
	}
	report, err := explore.Test(t.Context(), targetOf(restores), explore.Options{Profile: experiment.Everyday, FailFast: true})
	require.NoError(t, err)
	outcomeOf(t, report).requireBug(t, "extra-writes", "stale")
}
