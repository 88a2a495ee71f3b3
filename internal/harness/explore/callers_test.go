package explore_test

import (
	"encoding/hex"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

const assumedExclusive = "different callers exclude each other too"

// forUsers serves POST /buy/USER.
func forUsers(buy func(p proc, user string) bool) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(request string) int {
			user, buys := strings.CutPrefix(request, "POST /buy/")
			if !buys {
				return http.StatusNotFound
			}
			return statusIf(buy(p, user))
		})
	}
}

func countUp(p proc, key string) bool { return p.Redis("SET", key, stored(p, key)+1) == "OK" }

func countUnder(p proc, lock, key string) bool {
	token := p.Redis("INCR", "tokens")
	if token == "" || p.Redis("SET", "lock:"+lock, token, "NX", "PX", 10000) != "OK" {
		return false
	}
	counted := countUp(p, key)
	p.Redis("EVAL", `return redis.call("GET", KEYS[1]) == ARGV[1] and redis.call("DEL", KEYS[1])`, 1, "lock:"+lock, token)
	return counted
}

// takeSeat succeeds again for the user who has it.
func takeSeat(p proc, user string) bool {
	if owner := p.Redis("HGET", "seat", "owner"); owner != "nobody" {
		return owner == user
	}
	return p.Redis("HSET", "seat", "owner", user) != ""
}

func TestEqualCallersDoNotHideARace(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	isFirst := func(p proc, user string) bool { return p.Redis("HINCRBY", "seen", user, 1) == "1" }
	for name, c := range map[string]struct {
		buy   func(p proc, user string) bool
		races bool
	}{
		"a lock per user":       {func(p proc, user string) bool { return countUnder(p, user, "sold") }, true},
		"and data per user":     {func(p proc, user string) bool { return countUnder(p, user, "sold:"+user) }, false},
		"one lock for all":      {func(p proc, user string) bool { return countUnder(p, "all", "sold") && isFirst(p, user) }, false},
		"once per user":         {func(p proc, user string) bool { return isFirst(p, user) && countUp(p, "sold") }, true},
		"and an atomic counter": {func(p proc, user string) bool { return isFirst(p, user) && p.Redis("INCR", "sold") != "" }, false},
		"an equal value":        {takeSeat, true},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, forUsers(c.buy), requesting("POST /buy/ann"), seededWith("HSET", "seat", "owner", "nobody"))
			require.Equal(t, testreport.Pass, o.Status)
			if c.races {
				require.NotEmpty(t, o.Findings)
				require.Contains(t, o.Findings[0].Detail, "the first sends ann, and the next ann2")
				require.Contains(t, o.fault(t, "contention").Assumptions, assumedExclusive)
			} else {
				require.Empty(t, o.Findings)
				require.NotContains(t, o.fault(t, "contention").Assumptions, assumedExclusive)
			}
		})
	}
}

func TestCallersThatCannotBeVariedAreNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	assumed := func(request, key string) []string {
		buy := func(p proc, user string) bool { return stored(p, "account:"+user) == 1 && countUnder(p, user, key) }
		o := testWith(t, experiment.Everyday, forUsers(buy), typing(t, request), seededWith("SET", "account:ann", 1))
		return o.fault(t, "contention").Assumptions
	}
	require.Contains(t, assumed("POST /buy/ann", "sold"), assumedExclusive)
	require.NotContains(t, assumed("POST /buy/ann", "sold:ann"), assumedExclusive)
	require.Contains(t, assumed("POST /buy/ann\nAuthorization: Bearer x", "sold:ann"), assumedExclusive)
}

func TestIdempotentRouteMustRefuseAnotherUser(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		p.ServeBodies(":80", func(request string) (int, string) { return statusIf(takeSeat(p, request[len("POST /"):])), "{}" })
	}, requesting("POST /ann", "POST /bob"), seededWith("HSET", "seat", "owner", "nobody"), func(t *runner.Target) { t.Raced = true })
	require.Equal(t, testreport.Fail, o.Status)
}

func TestRandomKeyIsAlsoSentTwiceAtOnce(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(isAtomic bool) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, key string) bool {
			return stored(p, "key:"+key) == 0 && (p.Redis("SETNX", "key:"+key, 1) == "1" || !isAtomic) && p.Redis("INCR", "paid") != ""
		}), typing(t, "POST /buy/{{$guid}}"))
	}
	o := race(false)
	require.NotEmpty(t, o.Findings)
	require.Contains(t, o.Findings[0].Detail, "the very request of the first")
	require.Empty(t, race(true).Findings)
}

func TestRejectedRequestIsNotSaidToSucceed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, forUsers(func(p proc, _ string) bool {
		return stored(p, "stock") > 0 && p.Redis("DECR", "stock") == "0"
	}), requesting("POST /buy/ann"), seededWith("SET", "stock", 1))
	require.Equal(t, testreport.Fail, o.Status)
	require.NotContains(t, o.text, "both succeed")
}

func TestFieldIsVariedBesideTheCallerAndInsideAHash(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, forUsers(func(p proc, query string) bool {
		_, seat, _ := strings.Cut(query, "seat=")
		return countUnder(p, hex.EncodeToString([]byte(seat)), "sold")
	}), requesting("POST /buy/u{{$caller}}?seat=A5"))
	require.NotEmpty(t, o.Findings)
	require.Contains(t, o.Findings[0].Detail, "the first sends A5, and the next A6")
}

func TestReleaseThatMissesIsNamedWithoutMarkers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	assumed := func(suffix string) []string {
		return testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("SET", "lock", p.Name(), "NX", "PX", 10000) == "OK" {
				countUp(p, "sold")
				p.Redis("EVAL", `return redis.call("GET", KEYS[1]) == ARGV[1] and redis.call("DEL", KEYS[1])`, 1, "lock", p.Name()+suffix)
			}
		}).fault(t, "contention").Assumptions
	}
	require.Contains(t, assumed("?"), "the lock is kept on purpose")
	require.NotContains(t, assumed(""), "the lock is kept on purpose")
}

func TestSecondCallerHasToBeAbleToWork(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(secondBalance int) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, user string) bool {
			return p.Redis("EXISTS", "sold") != "" && stored(p, user) > 0 && p.Redis("INCR", "sold") != ""
		}), requesting("POST /buy/u{{$caller}}"), seededWith("MSET", "u1", 1, "u2", secondBalance))
	}
	o := race(0)
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "for a second caller: POST /buy/u2 gets 409")
	require.Equal(t, testreport.Pass, race(1).Status)
}

func TestCallersShareWhatOnlyOneCanCreate(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(isAtomic bool, prelude int) outcome {
		return bookEvent(t, func(p proc) {
			p.ServeBodies(":80", func(request string) (int, string) {
				switch {
				case request == "POST /book/7":
					return statusIf(isAtomic && p.Redis("INCR", "sold") != "" || !isAtomic && countUp(p, "sold")), "{}"
				case p.Redis("INCR", "attempts") == "1":
					return http.StatusCreated, `{"id": 7}`
				}
				return http.StatusConflict, "{}"
			})
		}, ownEvent, prelude)
	}
	require.Equal(t, testreport.Fail, race(false, 1).Status)
	require.Equal(t, testreport.Pass, race(true, 1).Status)
	require.Contains(t, race(false, 0).fault(t, "contention").Assumptions, "only one caller can send some requests")
}

func TestAcquireWithoutAConditionGetsItsOwnAdvice(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	target := targetOf(forUsers(func(p proc, _ string) bool {
		if p.Redis("SET", "lock", "locked", "EX", 5) != "OK" {
			return false
		}
		p.Sleep(100 * time.Millisecond)
		return p.Redis("DEL", "lock") != ""
	}))
	requesting("POST /buy/ann")(&target)
	target.Raced = true
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday, FailFast: true})
	require.NoError(t, err)
	require.Contains(t, outcomeOf(t, report).text, "acquire only if the lock is free")
}

func TestFailedRequestIsNotSaidToSucceed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("SISMEMBER", "users", "ann") != "0" {
				return http.StatusConflict
			}
			if p.Redis("DECR", "coupons"); p.Redis("SADD", "users", "ann") != "1" {
				return http.StatusInternalServerError
			}
			return http.StatusOK
		})
	}, requesting("POST /claim"))
	require.NotEmpty(t, o.Findings)
	require.Contains(t, o.Findings[0].Detail, "both take effect, although")
}

func TestRecordOfARandomKeyIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(count func(proc, string) bool) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, key string) bool {
			return p.Redis("SET", "request:"+key, "seen", "NX", "EX", 86400) == "OK" && count(p, "used")
		}), typing(t, "POST /buy/{{$guid}}"))
	}
	require.Equal(t, testreport.Pass, race(func(p proc, key string) bool { return p.Redis("INCR", key) != "" }).Status)
	require.Equal(t, testreport.Fail, race(countUp).Status)
}
