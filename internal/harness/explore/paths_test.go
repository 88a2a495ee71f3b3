package explore_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

const swapTo = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], ARGV[2]) end`

func countOf(p proc) int {
	n, err := strconv.Atoi(p.Redis("GET", "n"))
	if err != nil {
		p.Exit(guest.Exit{Code: 1})
	}
	return n
}

// swapsWithin reports whether one of some attempts has added 1.
func swapsWithin(p proc, attempts int) bool {
	for range attempts {
		if n := countOf(p); p.Redis("EVAL", swapTo, 1, "n", n, n+1) != "nil" {
			return true
		}
	}
	return false
}

// testCounter tests a handler as a job, and as a service.
func testCounter(t *testing.T, handle func(proc) int) []outcome {
	seed := seededWith("SET", "n", 0)
	return []outcome{testWith(t, experiment.Everyday, func(p proc) { p.Log(http.StatusText(handle(p))) }, seed),
		testRoute(t, "POST /count", handle, seed)}
}

func (o outcome) requireNoRace(t *testing.T, assumptions ...string) {
	require.Equal(t, testreport.Pass, o.Status)
	require.Empty(t, o.Findings)
	require.ElementsMatch(t, assumptions, o.fault(t, "contention").Assumptions)
}

func TestPathOfALaterCallerIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, flawed := range []bool{false, true} {
		for _, o := range testCounter(t, func(p proc) int {
			switch {
			case p.Redis("EVAL", swapTo, 1, "n", 0, 1) != "nil":
			case flawed:
				p.Redis("SET", "n", countOf(p)+1) // the update
			default:
				p.Redis("INCR", "n")
			}
			return http.StatusOK
		}) {
			if flawed {
				o.requireBug(t, "lost-update", "the update")
			} else {
				require.Equal(t, testreport.Pass, o.Status)
				require.Empty(t, o.rules(rules.Warning))
			}
		}
	}
}

func TestFallbackAfterTheLastRetryIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, attempts := range []int{1, 4} {
		for _, o := range testCounter(t, func(p proc) int {
			if !swapsWithin(p, attempts) {
				p.Redis("SET", "n", countOf(p)+1) // the fallback
			}
			return http.StatusOK
		}) {
			o.requireBug(t, "lost-update", "the fallback")
			require.LessOrEqual(t, strings.Count(o.text, "In series"), 2)
			require.NotContains(t, o.text, "c2's retry")
		}
	}
}

func TestRetriesMayRunOutOnlyWithAnError(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	givingUp := func(attempts, status int) []outcome {
		return testCounter(t, func(p proc) int {
			if swapsWithin(p, attempts) {
				return http.StatusOK
			}
			return status
		})
	}
	for _, o := range slices.Concat(givingUp(3, http.StatusInternalServerError), givingUp(3, http.StatusConflict)) {
		o.requireNoRace(t)
	}
	require.Equal(t, []string{"fails-under-contention"}, givingUp(1, http.StatusInternalServerError)[1].rules(rules.Warning))
	silent := givingUp(5, http.StatusOK)
	require.Contains(t, silent[0].fault(t, "contention").Assumptions, "a refused write may be dropped")
	require.Equal(t, []string{"not-serializable"}, silent[1].rules(rules.Error))
	require.Contains(t, silent[1].text, "is answered like a success, and has no effect")
}

func TestRetryOfAnEndlessProgramIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "only two callers meet", func(p proc, endless bool) {
		for swapsWithin(p, 9) && endless {
			p.Sleep(20 * time.Second)
		}
	}, seededWith("SET", "n", 0))
}

func TestRivalThatWorksOnlyOnceLeavesARetryUnraced(t *testing.T) {
	thorough.Only(t)
	for _, once := range []bool{true, false} {
		o := testRoute(t, "POST /vote", func(p proc) int {
			countOf(p)
			if once && p.Redis("SISMEMBER", "voters", p.Name()) != "0" || !swapsWithin(p, 9) {
				return http.StatusConflict
			}
			p.Redis("SADD", "voters", p.Name())
			return http.StatusOK
		}, seededWith("SET", "n", 0))
		require.Equal(t, once, slices.Contains(o.fault(t, "contention").Assumptions, "only two callers meet"))
	}
}

func TestRecreatingWhatARivalHasStoredIsNoUndo(t *testing.T) {
	thorough.Only(t)
	for _, flawed := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			early := countOf(p)
			if n, err := strconv.Atoi(p.Redis("GETDEL", "n")); err == nil {
				p.Redis("SET", "n", map[bool]int{false: n, true: early}[flawed]+1)
			}
		}, seededWith("SET", "n", 5))
		require.Equal(t, flawed, o.Status == testreport.Fail)
	}
}

func TestBranchAtAThresholdIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		errors, warnings bool
		flush            func(proc)
	}{
		"a reset drops a count": {errors: true, flush: func(p proc) { p.Redis("SET", "n", 0) }},
		"a batch is larger":     {warnings: true, flush: func(p proc) { p.Redis("INCRBY", "total", p.Redis("GETSET", "n", 0)) }},
		"control":               {flush: func(p proc) { p.Redis("DECRBY", "n", 7) }},
	} {
		t.Run(name, func(t *testing.T) {
			for _, o := range testCounter(t, func(p proc) int {
				if p.Redis("INCR", "n") == "7" {
					c.flush(p)
				}
				return http.StatusOK
			}) {
				require.Equal(t, c.errors, o.Status == testreport.Fail)
				require.Equal(t, c.warnings, len(o.rules(rules.Warning)) > 0)
			}
		})
	}
}

func TestTwoCallersCrossAThresholdTogether(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, flawed := range []bool{true, false} {
		o := testRoute(t, "POST /count", func(p proc) int {
			n := p.Redis("INCR", "n")
			if flawed {
				n = p.Redis("GET", "n")
			}
			if n == "12" {
				p.Redis("INCRBY", "n", 100)
				p.Redis("RPUSH", "prizes", "one")
			}
			return http.StatusOK
		}, seededWith("SET", "n", 0))
		require.Equal(t, flawed, len(o.Findings) > 0)
	}
}

func TestLaterCallerThatDoesNotFinishIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "only two callers meet", func(p proc, spins bool) {
		if p.Redis("INCR", "n") == "15" {
			for spins {
				p.Sleep(time.Microsecond)
			}
		}
	}, seededWith("SET", "n", 0))
}

func TestRetriesBeyondTheLastRivalAreListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for attempts, isListed := range map[int]bool{5: false, 6: true} {
		o := testWith(t, experiment.Everyday, func(p proc) { p.Log(strconv.FormatBool(swapsWithin(p, attempts))) }, seededWith("SET", "n", 0))
		require.Equal(t, isListed, strings.Contains(o.text, "over 5 lost races"))
	}
}

func TestRandomValueThatOnlyAThresholdStoresIsNotCompared(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testRoute(t, "POST /count", func(p proc) int {
		p.Redis("SET", "account", `{"unlock": null}`, "NX")
		if p.Redis("INCR", "n") == "7" {
			code := make([]byte, 8)
			p.Random(code)
			p.Redis("GET", "n")
			p.Redis("SET", "account", fmt.Sprintf(`{"unlock": "%x %d"}`, code, p.Wall()))
		}
		return http.StatusOK
	}, seededWith("SET", "n", 0))
	require.Empty(t, o.Findings)
}
