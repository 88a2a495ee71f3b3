package explore_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// searchOnly runs some random cases and nothing else.
func searchOnly(t *testing.T, target runner.Target, from, to int, o explore.Options) *findings.Report {
	o.Search = &explore.Search{Seed: 1, From: from, To: to, Only: true}
	report, err := explore.Test(t.Context(), target, o)
	require.NoError(t, err)
	return report
}

func TestRandomCaseReplaysAloneAndIsShrunk(t *testing.T) {
	t.Parallel()
	target := targetOf(recipe.Job{Release: plainDelete}.Run)
	found := searchOnly(t, target, 1, 200, explore.Options{FailFast: true}).FindingsOf(rules.ReleasesForeignLock)
	require.Len(t, found, 1)
	f := found[0]
	require.Len(t, f.Case.Faults, 1, "one fault takes the lock")
	require.Len(t, slices.DeleteFunc(slices.Clone(f.Case.Starts), func(at time.Duration) bool { return at == runner.Absent }), 2)
	require.Equal(t, found, searchOnly(t, target, f.Random, f.Random, explore.Options{}).FindingsOf(rules.ReleasesForeignLock))
}

func TestShardsDivideTheRandomCases(t *testing.T) {
	t.Parallel()
	target := targetOf(recipe.Job{}.Run)
	whole, merged := searchOnly(t, target, 1, 9, explore.Options{}), &findings.Report{}
	for no := 1; no <= 3; no++ {
		part := searchOnly(t, target, 1, 9, explore.Options{Shard: experiment.Shard{No: no, Of: 3}})
		require.Equal(t, 3, part.Search.Cases)
		merged.Merge(part)
	}
	require.Equal(t, whole.Search, merged.Search)
	require.Less(t, len(whole.Search.Orders), whole.Search.Schedules)
	o := outcomeOf(t, whole)
	require.Equal(t, testreport.Inconclusive, o.Status, "the planned experiments have not run")
	require.Contains(t, o.text, fmt.Sprintf("tried %d schedules in 9 cases, %d of them distinct", whole.Search.Schedules, len(whole.Search.Orders)))
}

func TestSearchThatRunsOutOfTimePasses(t *testing.T) {
	t.Parallel()
	budget, end := context.WithCancel(t.Context())
	defer end()
	report, err := explore.Test(t.Context(), targetOf(recipe.Job{}.Run), explore.Options{Profile: experiment.Everyday, Time: budget,
		Search: &explore.Search{From: 1, To: explore.LastCase}, Phase: func(phase discover.Phase) {
			if phase == explore.Searching {
				end()
			}
		}})
	require.NoError(t, err)
	require.NotNil(t, report.Search)
	require.Equal(t, testreport.Pass, outcomeOf(t, report).Status)
}

// The second waiter in a row takes the lock for stuck, and goes on without it. No planned experiment has three callers at once.
func TestSearchFindsABugOfTheThirdCaller(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := func(patience string) runner.Target {
		return targetOf(func(p proc) {
			if !underKey(p, "lock", func() { increment(p, func() {}) }) && p.Redis("INCR", "refusals") == patience {
				increment(p, func() {})
			}
		})
	}
	options := explore.Options{Profile: experiment.Everyday, FailFast: true}
	report := searchOnly(t, job("2"), 1, 100, options)
	require.Equal(t, testreport.Fail, outcomeOf(t, report).Status)
	c := report.Findings[slices.IndexFunc(report.Findings, func(f findings.Finding) bool { return f.Level == rules.Error })].Case
	require.Len(t, c.Starts, 3)
	require.Empty(t, c.Faults)
	require.Empty(t, outcomeOf(t, searchOnly(t, job("never"), 1, 100, options)).rules(rules.Error))
}

// errorsIn returns those of a case in which the copies start at some times, and of the first few planned ones.
func errorsIn(t *testing.T, target runner.Target, starts []time.Duration, faults ...string) []string {
	c := runner.Case{Starts: starts, Horizon: 2 * time.Minute, Faults: guesttest.Schedule(t, faults...)}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday, First: &c, Budget: 1})
	require.NoError(t, err)
	return outcomeOf(t, report).rules(rules.Error)
}

// Its release fails after a rival has had its turn. No serial run with that fault has this order.
func TestOrderThatNoSerialRunCanRepeatIsNoError(t *testing.T) {
	t.Parallel()
	target := targetOf(lockedByAnObject(false))
	conditionalStore(&target)
	require.Empty(t, errorsIn(t, target, []time.Duration{0, runner.ContentionOffset},
		"before c1.request#1  error-reply doc>c1", "before c1.request#4  error-reply doc>c1"))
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

func TestErrorPathsOfAnExternalCallRun(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	leaksAfter := func(reply string) runner.Target {
		target := targetOf(answering(func(p proc) bool {
			if p.Redis("SET", "lock", p.Name(), "NX", "PX", 30000) != "OK" {
				return false
			}
			began := p.Monotonic()
			got := p.Post("bank")
			if p.Monotonic()-began >= p.Timeout {
				got = "timeout"
			}
			return !strings.Contains(got, reply) && p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name()) == "1"
		}))
		requesting("POST /pay")(&target)
		return target
	}
	for reply, leaks := range map[string]bool{"500": true, "timeout": true, "never": false} {
		planned, err := explore.Test(t.Context(), leaksAfter(reply), explore.Options{Profile: experiment.Pauses})
		require.NoError(t, err)
		for _, report := range []*findings.Report{planned, searchOnly(t, leaksAfter(reply), 1, 100, explore.Options{Profile: experiment.Pauses})} {
			require.Equal(t, leaks, strings.Contains(outcomeOf(t, report).text, "After an error in its work"), reply)
		}
	}
}

func TestNewScheduleCostsNoBoot(t *testing.T) {
	t.Parallel()
	boots := func(forks bool) int {
		f := &forking{Program: service(recipe.Job{}), forks: forks}
		f.test(t, explore.Options{Search: &explore.Search{From: 1, To: 10, Only: true}}, "POST /pay")
		return f.distinctBoots()
	}
	require.Equal(t, 1, boots(true))
	require.Greater(t, boots(false), 5)
}
