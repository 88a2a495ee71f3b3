package explore_test

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// paying counts a payment under the lock, if a first step lets it, and then takes a last one.
func paying(t *testing.T, first func(proc) bool, last func(proc)) outcome {
	return outcomeOf(t, serving(t, func(p proc) int {
		if !first(p) {
			return http.StatusGone
		}
		if !tryLock(p, p.Name()) {
			return http.StatusConflict
		}
		p.Redis("INCR", "payments")
		last(p)
		unlock(p, p.Name())
		return http.StatusOK
	}))
}

func TestCachesAreNoWorkAndCostFewRuns(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	caching := func(keys ...string) outcome {
		return paying(t, func(p proc) bool {
			for _, key := range keys {
				fills(key, "EX", 300)(p)
			}
			return true
		}, func(p proc) {
			for _, key := range keys {
				p.Redis("SET", key, 0, "EX", 300)
			}
		})
	}
	few, many := caching("a", "b"), caching("a", "b", "c", "d", "e", "f", "g", "h")
	require.Equal(t, testreport.Pass, many.Status, many.text)
	require.Contains(t, many.text, "the content of a, b, c, d and 4 more keys")
	require.Less(t, many.Runs, 2*few.Runs)
}

func TestKeyThatExpiresStillCountsIfItDecidesOrChanges(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	marker := paying(t, func(p proc) bool { return p.Redis("GET", "paid") == "nil" }, func(p proc) { p.Redis("SET", "paid", 1, "EX", 300) })
	require.Equal(t, testreport.Fail, marker.Status, marker.text)

	balance := paying(t, func(p proc) bool {
		return p.Redis("SET", "balance", strconv.Quote(p.Redis("GET", "balance")), "EX", 300) == "OK"
	}, func(p proc) { p.Redis("GET", "balance") })
	require.Equal(t, testreport.Fail, balance.Status, balance.text)
	require.NotContains(t, balance.text, "taken for a cache")

	require.Equal(t, testreport.Pass, paying(t, func(proc) bool { return true }, recipe.Nothing).Status)
}

func TestAuditRowDoesNotHideWorkInAKeyThatExpires(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for checksEarly, want := range map[bool]testreport.Status{true: testreport.Fail, false: testreport.Pass} {
		o := outcomeOf(t, serving(t, func(p proc) int {
			isFree := checksEarly && p.Redis("GET", "seat") == "nil"
			if !tryLock(p, p.Name()) {
				return http.StatusConflict
			}
			status := http.StatusGone
			p.Redis("RPUSH", "audit", "tried")
			if (isFree || !checksEarly && p.Redis("GET", "seat") == "nil") && p.Redis("SET", "seat", "taken", "EX", 3000) == "OK" {
				status = http.StatusOK
			}
			unlock(p, p.Name())
			return status
		}))
		require.Equal(t, want, o.Status, o.text)
	}
}

// The first caller is also the one that fills the cache, but that is not why the second gets another answer.
func TestCacheIsNotBlamedForAResponseThatOtherDataExplains(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := outcomeOf(t, serving(t, func(p proc) int {
		isFirst := p.Redis("LLEN", "guesses") == "0" // counts early
		fills("config", "EX", 300)(p)
		if !tryLock(p, p.Name()) {
			return http.StatusConflict
		}
		p.Redis("RPUSH", "guesses", "wrong")
		unlock(p, p.Name())
		return map[bool]int{true: http.StatusCreated, false: http.StatusOK}[isFirst]
	}))
	o.requireWarning(t, "not-serializable", "counts early")
}

func TestEvictionIsHarmlessOnlyIfTheProgramRestoresTheKey(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	selling := func(restores bool) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			p.Serve(":80", func(string) int {
				if p.Redis("GET", "settings") == "nil" && restores && p.Redis("LLEN", "sales") == "1" {
					p.Redis("SET", "settings", "fee", "NX", "EX", 300)
				}
				if p.Redis("GET", "configured") == "nil" { // A rival may get here too, and evict what the buyer has stored.
					p.Redis("SET", "settings", "none", "NX", "EX", 300)
					p.Redis("SET", "configured", 1)
					p.Redis("DEL", "settings") // evicts
				}
				status := http.StatusGone
				recipe.Job{Unmarked: true, Retries: 3, Work: func(p proc) {
					if p.Redis("LLEN", "sales") == "0" && p.Redis("RPUSH", "sales", 1) == "1" {
						p.Redis("SET", "settings", "fee", "EX", 300)
						status = http.StatusOK
					}
				}}.Run(p)
				return status
			})
		}, requesting("POST /buy"))
	}
	o := selling(true)
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, testreport.Fail, selling(false).Status)
}

func TestFillingACacheIsNotTheWorkOfALogin(t *testing.T) {
	t.Parallel()
	for isLogin, want := range map[bool][]string{true: {"config"}, false: nil} {
		target := targetOf(func(p proc) {
			p.Serve(":80", func(request string) int {
				fills("config", "EX", 300)(p)
				if request == "POST /pay" && tryLock(p, p.Name()) {
					p.Redis("RPUSH", "payments", p.Redis("GET", "config"))
					unlock(p, p.Name())
				}
				return http.StatusOK
			})
		})
		requesting(httpfile.Template{Wire: guesttest.Request("GET /form"), Login: isLogin}.String(), "POST /pay")(&target)
		found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
		require.NoError(t, err)
		require.ElementsMatch(t, want, found.Baseline.Spec.Caches())
	}
}
