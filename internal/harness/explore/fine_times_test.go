package explore_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

const (
	withDigits = "times with microseconds"
	withSpeed  = "several requests of one operation within a millisecond"
	withTie    = "two operations in series within a millisecond"
)

// storeIfNewer adds to a balance, with a version that has to exceed the last.
func storeIfNewer(p proc, version int64) {
	const store = `if tonumber(ARGV[2]) > tonumber(redis.call('HGET', KEYS[1], 'at') or 0) then
		redis.call('HSET', KEYS[1], 'balance', ARGV[1], 'at', ARGV[2]) end`
	p.Redis("EVAL", store, 1, "account", numberIn(p.Redis("HGET", "account", "balance"))+10, version)
}

func addToBalance(p proc) { p.Redis("SET", "balance", numberIn(p.Redis("GET", "balance"))+10) }

// withTimeAsToken returns a job whose lock has its time in seconds, as the result of an expression in Lua.
func withTimeAsToken(stored string) recipe.Job {
	token := func(p proc) string { return p.Redis("GET", "token:"+p.Name()) }
	return recipe.Job{Unmarked: true, Work: addToBalance,
		Acquire: func(p proc) bool {
			p.Redis("SET", "token:"+p.Name(), strconv.FormatFloat(float64(p.Wall().Microseconds())/1e6, 'f', -1, 64))
			return p.Redis("EVAL", "return redis.call('SET', KEYS[1], ARGV[2] .. "+stored+", 'NX', 'PX', 10000)", 1,
				recipe.Key, token(p), p.Name()) == "OK"
		},
		Release: func(p proc) { p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()+token(p)) },
	}
}

// expiringBy returns a job that gives its work a deadline from the server's clock.
func expiringBy(milliseconds string) recipe.Job {
	return recipe.Job{Unmarked: true, Work: func(p proc) {
		addToBalance(p)
		const script = "local t = redis.call('TIME') redis.call('PEXPIREAT', KEYS[1], t[1] * 1000 + 90000 + %s)"
		p.Redis("EVAL", fmt.Sprintf(script, milliseconds), 1, "balance")
	}}
}

// withTwoEvents returns a job that adds two entries to a history.
func withTwoEvents(nameOf func(p proc, number int) string) recipe.Job {
	return recipe.Job{Unmarked: true, Work: func(p proc) {
		for number := range 2 {
			p.Redis("HSET", "history", nameOf(p, number), number)
		}
	}}
}

func TestDependenceOnTheLastDigitsOfATimeIsFoundByExperiment(t *testing.T) {
	t.Parallel()
	withWork := func(work func(proc)) recipe.Job { return recipe.Job{Unmarked: true, Work: work} }
	for name, c := range map[string]struct {
		job          recipe.Job
		want, output string
	}{
		"a token that Lua rounds": {withTimeAsToken("tonumber(ARGV[1])"), withDigits, "takes no effect"},
		"a token that stays text": {job: withTimeAsToken("ARGV[1]")},
		"a fraction in a TTL":     {expiringBy("t[2] / 1000"), withDigits, "not an integer"},
		"a rounded TTL":           {job: expiringBy("math.floor(t[2] / 1000)")},
		"a time as the version":   {withWork(func(p proc) { storeIfNewer(p, p.Wall().Milliseconds()) }), withTie, "takes no effect"},
		"a counter as the version": {job: withWork(func(p proc) {
			storeIfNewer(p, numberIn(p.Redis("HGET", "account", "at"))+1)
		})},
		"two entries by time": {withTwoEvents(func(p proc, _ int) string { return fmt.Sprint(p.Name(), ":", p.Wall().Milliseconds()) }),
			withSpeed, "history"},
		"two entries by number": {job: withTwoEvents(func(p proc, n int) string {
			return fmt.Sprint(p.Name(), n, ":", p.Wall().Milliseconds())
		})},
		"a rate limit that any early caller meets": {job: withWork(func(p proc) {
			if now := p.Wall().Milliseconds(); now-numberIn(p.Redis("GET", "last")) >= 15 {
				p.Redis("SET", "last", now)
				addToBalance(p)
			}
		})},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			requireTimeGap(t, c.job.Run, c.want, c.output)
		})
	}
}

// requireTimeGap requires that a test names at most one dependence on fine times, and is inconclusive only for lost digits.
func requireTimeGap(t *testing.T, program func(proc), want, output string) {
	report, err := explore.Test(t.Context(), targetOf(program), explore.Options{Profile: "pauses"})
	require.NoError(t, err)
	o := outcomeOf(t, report)
	gaps := slices.DeleteFunc(slices.Clone(o.NotTested), func(g runner.Gap) bool {
		return !slices.Contains([]string{withDigits, withSpeed, withTie}, g.What)
	})
	require.Equal(t, want == withDigits, o.Status == testreport.Inconclusive)
	if want == "" {
		require.Empty(t, gaps)
		return
	}
	require.Len(t, gaps, 1)
	require.Equal(t, want, gaps[0].What)
	require.Contains(t, strings.Join(gaps[0].Output, " "), output)
}

// A second has 500 round trips in the planned runs, and 500,000 on the fast network. That is beyond the bound on events.
func TestFastRunThatDoesNotFinishIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for pause, want := range map[time.Duration]string{0: withSpeed, 100 * time.Millisecond: ""} {
		job := recipe.Job{Unmarked: true, After: func(p proc) {
			for end := p.Wall() + time.Second; p.Wall() < end; {
				if p.Redis("PING"); pause > 0 {
					p.Sleep(pause)
				}
			}
		}}
		requireTimeGap(t, job.Run, want, "")
	}
}

func TestLostDigitsAreFoundInAnEndlessProgram(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]string{"tonumber(ARGV[1])": withDigits, "ARGV[1]": ""} {
		requireTimeGap(t, func(p proc) {
			for {
				withTimeAsToken(stored).Run(p)
				p.Sleep(20 * time.Second)
			}
		}, want, "takes no effect")
	}
}

func TestLostDigitsAreFoundInATakeover(t *testing.T) {
	t.Parallel()
	const swap = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('SET', KEYS[1], ARGV[2]) end`
	for precision, want := range map[time.Duration]string{time.Millisecond: withDigits, time.Microsecond: ""} {
		requireTimeGap(t, func(p proc) {
			own := (p.Wall() + 10*time.Second).Microseconds()
			if p.Redis("SETNX", recipe.Key, own) != "1" {
				seen := time.Duration(numberIn(p.Redis("GET", recipe.Key))) * time.Microsecond
				if seen > p.Wall() || p.Redis("EVAL", swap, 1, recipe.Key, seen.Truncate(precision).Microseconds(), own) != "OK" {
					return
				}
			}
			addToBalance(p)
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, own)
		}, want, "takes no effect")
	}
}

// leaseUntil returns a job whose lock is the time, in microseconds, at which its lease ends.
func leaseUntil(now func(p proc) int64) func(proc) {
	const acquire = `if tonumber(redis.call('get', KEYS[1]) or 0) > tonumber(ARGV[1]) then return 0 end
		redis.call('set', KEYS[1], ARGV[2]) return 1`
	return func(p proc) {
		var until int64
		recipe.Job{Release: func(p proc) { recipe.DeleteIf(p, fmt.Sprint(until)) }, Acquire: func(p proc) bool {
			from := now(p)
			until = from + 10_000_000
			return p.Redis("EVAL", acquire, 1, recipe.Key, from, until) == "1"
		}}.Run(p)
	}
}

// On Redis 8.8, such a lease without padding lost an update in one of four pairs of callers.
func TestLeaseThatJoinsATimeWithoutPaddingIsInconclusive(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for format, want := range map[string]testreport.Status{"%d%d": testreport.Inconclusive, "%d%06d": testreport.Pass} {
		o := testWith(t, experiment.Everyday, leaseUntil(func(p proc) int64 {
			return numberIn(fmt.Sprintf(format, p.Wall()/time.Second, p.Wall()%time.Second/time.Microsecond))
		}))
		require.Equal(t, want, o.Status)
		require.Equal(t, want != testreport.Pass, strings.Contains(o.text, "first tenth of a second"))
	}
}

func TestRunEarlyInASecondThatDoesNotFinishIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, leaseUntil(func(p proc) int64 {
		now := p.Wall()
		for now%time.Second/(10*time.Millisecond) == 9 {
			p.Sleep(time.Nanosecond)
		}
		return now.Microseconds()
	}))
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, o.text, "first tenth of a second")
	require.Contains(t, o.text, "has not finished")
}
