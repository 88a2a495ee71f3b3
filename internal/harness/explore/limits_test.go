package explore_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// kiosk checks its stock before the lock. It may read it again under the lock, and may even look at the result.
type kiosk struct {
	stock                     int
	rereads, rechecks, serves bool
}

func (s kiosk) buy(p proc) (status int) {
	inStock := func() bool {
		n, err := strconv.Atoi(p.Redis("GET", "stock")) // the check
		return err == nil && n > 0
	}
	status = http.StatusConflict
	if inStock() {
		recipe.Job{Unmarked: true, Work: func(p proc) {
			if !s.rereads || inStock() || !s.rechecks {
				p.Redis("DECR", "stock")
				p.Redis("RPUSH", "orders", "book")
				status = http.StatusOK
			}
		}}.Run(p)
	}
	return status
}

func (s kiosk) test(t *testing.T) outcome {
	seed := seededWith("SET", "stock", s.stock)
	if s.serves {
		return testRoute(t, "POST /buy", s.buy, seed)
	}
	return testWith(t, experiment.Everyday, func(p proc) { s.buy(p) }, seed)
}

func testRoute(t *testing.T, route string, handle func(proc) int, seed func(*runner.Target)) outcome {
	return testWith(t, experiment.Everyday, func(p proc) {
		p.Serve(":80", func(request string) int {
			if request != route {
				return http.StatusNotFound
			}
			return handle(p)
		})
	}, seed, requesting(route))
}

func TestOutdatedCheckIsRacedAtItsLimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for serves, rule := range map[bool]string{false: "extra-writes", true: "accepts-twice"} {
		for stock, earlier := range map[int]string{2: "once", 7: "6 times", 20: "19 times"} {
			o := kiosk{stock: stock, serves: serves, rereads: stock == 7}.test(t)
			o.requireBug(t, rule, "the check")
			require.Contains(t, o.Findings[0].Detail, "already run "+earlier)
			require.Equal(t, []string{"orders gets book", "orders gets book", "stock = -1"}, o.Findings[0].Race.Outcomes[0].Data)
			require.NotContains(t, o.text, "GET stock -> 2")
		}
		for _, stock := range []int{7, 5000} {
			kiosk{stock: stock, serves: serves, rereads: true, rechecks: true}.test(t).requireNoRace(t)
		}
		for _, rereads := range []bool{false, true} {
			o := kiosk{stock: 5000, serves: serves, rereads: rereads}.test(t)
			o.requireBug(t, rule, "the check")
			require.Contains(t, o.Findings[0].Detail, "stock starts at 1 ")
		}
	}
}

func TestOnlyARepeatedDeleteWithoutAnotherEffectIsAWarning(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, c := range []struct {
		route   string
		refunds bool
		want    rules.Level
	}{{"DELETE /order", false, rules.Warning}, {"DELETE /order", true, rules.Error}, {"POST /redeem", false, rules.Error}} {
		o := testRoute(t, c.route, func(p proc) int {
			if p.Redis("GET", "order") != "paid" {
				return http.StatusGone
			}
			p.Redis("DEL", "order")
			if c.refunds {
				p.Redis("INCR", "refunds")
			}
			return http.StatusOK
		}, seededWith("SET", "order", "paid"))
		require.Equal(t, []string{"accepts-twice"}, o.rules(c.want), "%+v", c)
		require.Equal(t, c.want == rules.Error, o.Status == testreport.Fail, "%+v", c)
	}
}

const swapIfSame = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], ARGV[1] .. "1") end`

func TestDroppedCompareAndSwapIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "may be dropped", func(p proc, flawed bool) {
		if p.Redis("EVAL", swapIfSame, 1, "n", p.Redis("GET", "n")) != "OK" && !flawed {
			p.Log("conflict")
		}
	}, seededWith("SET", "n", 1))
}

func TestRefusedRequestMayStoreOnlyWhatItsRivalStoresToo(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for command, fails := range map[string]bool{"SET": false, "INCRBY": true} {
		o := testRoute(t, "POST /edit", func(p proc) int {
			p.Redis(command, "edited", 1)
			if p.Redis("EVAL", swapIfSame, 1, "n", p.Redis("GET", "n")) != "OK" {
				return http.StatusConflict
			}
			return http.StatusOK
		}, seededWith("MSET", "n", 1, "edited", 0))
		require.Equal(t, fails, o.Status == testreport.Fail, command)
	}
}

func TestWriteThatIsRefusedAtItsLimitIsNotDropped(t *testing.T) {
	thorough.Only(t)
	o := testWith(t, experiment.Everyday, func(p proc) {
		if p.Redis("GET", "stock") != "0" {
			p.Redis("EVAL", `if redis.call("get", KEYS[1]) ~= "0" then redis.call("decr", KEYS[1]) end`, 1, "stock")
		}
	}, seededWith("SET", "stock", 5))
	require.Equal(t, testreport.Pass, o.Status)
	require.Empty(t, o.fault(t, "contention").Assumptions)
}

func TestLimitOfAnEndlessProgramIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "an outdated read does no harm", func(p proc, endless bool) {
		for (kiosk{rereads: true, rechecks: true}).buy(p) != 0 && endless {
			p.Sleep(time.Minute)
		}
	}, seededWith("SET", "stock", 15))
}

func TestCheckInAnEarlierCriticalSectionIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "an outdated read does no harm", func(p proc, flawed bool) {
		hasRoom := false
		whileLocked(p, func() { hasRoom = countOf(p) < 3 })
		whileLocked(p, func() {
			if n := countOf(p); hasRoom && (flawed || n < 3) {
				p.Redis("SET", "n", n+1)
			}
		})
	}, seededWith("SET", "n", 0))
}

func TestListingIsACheckOfTheKeysThatItMayFind(t *testing.T) {
	thorough.Only(t)
	for _, rechecks := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			hasRoom := func() bool {
				n, err := strconv.Atoi(p.Redis("EVAL", `return #redis.call("keys", "seat:*")`, 0))
				return err == nil && n < 3
			}
			if hasRoom() {
				whileLocked(p, func() {
					if !rechecks || hasRoom() {
						p.Redis("SET", "seat:"+p.Name(), 1)
					}
				})
			}
		})
		if rechecks {
			o.requireNoRace(t, "more data changes nothing")
		} else {
			require.Equal(t, testreport.Fail, o.Status)
			require.Contains(t, o.Findings[0].Detail, "already run 2 times")
		}
	}
}

func TestIncrementBeyondALimitIsNoLostUpdate(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testRoute(t, "POST /hit", func(p proc) int {
		if p.Redis("INCR", "visits"); countOf(p) < 4 {
			p.Redis("INCR", "n")
		}
		return http.StatusOK
	}, seededWith("SET", "n", 0))
	require.Equal(t, []string{"not-serializable"}, o.rules(rules.Error))
}

func TestLimitIsFoundAlthoughItsWindowPassesDuringTheRepeats(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testRoute(t, "POST /call", func(p proc) int {
		if countOf(p) >= 4 && p.Redis("EXISTS", "window") == "1" {
			return http.StatusTooManyRequests
		}
		p.Sleep(5 * time.Second)
		p.Redis("INCR", "n")
		return http.StatusOK
	}, setUpBy(func(p proc) { p.Redis("SET", "n", 0); p.Redis("SET", "window", 1, "EX", 90) }))
	require.Equal(t, testreport.Fail, o.Status)
}

func TestCheckThatOneLineRepeatsIsRacedAfterItsLastRead(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, o := range testCounter(t, func(p proc) int {
		for range 2 {
			if countOf(p) >= 6 {
				return http.StatusTooManyRequests
			}
		}
		p.Redis("INCR", "n")
		return http.StatusOK
	}) {
		require.Equal(t, testreport.Fail, o.Status)
	}
}

func TestRefusalThatIsLoggedIsStillOne(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	testRoute(t, "POST /redeem", func(p proc) int {
		isValid := p.Redis("GET", "uses") == "0" // checks
		if isValid {
			p.Redis("INCR", "uses")
		}
		p.Redis("RPUSH", "log", isValid)
		return statusIf(isValid)
	}, seededWith("SET", "uses", 0)).requireBug(t, "accepts-twice", "// checks")
}

func TestServiceIsRepeatedUpToAFarLimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(seats int64) outcome {
		return testRoute(t, "POST /join", func(p proc) int {
			hasRoom := numberIn(p.Redis("LLEN", "guests")) <= seats // counts
			return statusIf(hasRoom && p.Redis("RPUSH", "guests", "guest") != "")
		}, seededWith("RPUSH", "guests", "host"))
	}
	for seats, earlier := range map[int64]string{21: "20 times", 100: "99 times"} {
		o := race(seats)
		o.requireBug(t, "accepts-twice", "// counts")
		require.Contains(t, o.Findings[0].Detail, "already run "+earlier)
	}
	beyond := race(101)
	beyond.requireOutdatedRead(t)
	require.Regexp(t, `LLEN guests +at limits_test.go:\d+`, fmt.Sprint(beyond.NotTested))
}

func TestCheckInARequestThatAlsoWritesIsRacedAtItsLimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, key := range []string{"quota", "statistics"} {
		race := func(limit int64, isAtomic bool) outcome {
			return testRoute(t, "POST /use", func(p proc) int {
				const script = `redis.call("HINCRBY", KEYS[2], "visits", 1) local used = tonumber(redis.call("HGET", KEYS[1], "used"))
					if ARGV[1] == "true" and used < tonumber(ARGV[2]) then redis.call("HINCRBY", KEYS[1], "used", 1) end return used`
				hasRoom := numberIn(p.Redis("EVAL", script, 2, "quota", key, isAtomic, limit)) < limit
				if hasRoom && !isAtomic {
					p.Redis("HINCRBY", "quota", "used", 1)
				}
				return statusIf(hasRoom)
			}, seededWith("HSET", "quota", "used", 0))
		}
		require.Equal(t, testreport.Fail, race(5, false).Status, key)
		require.Equal(t, testreport.Fail, race(1000, false).Status, key)
		race(1<<40, false).requireOutdatedRead(t)
		race(5, true).requireNoRace(t)
		race(1000, true).requireNoRace(t)
	}
}

func TestLimitThatOnlyChangesAValueIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(isAtomic bool) outcome {
		return testRoute(t, "POST /enrol", func(p proc) int {
			taken := countOf(p)
			if n := numberIn(p.Redis("INCR", "n")); isAtomic {
				taken = int(n) - 1
			}
			p.Redis("RPUSH", "students", map[bool]string{true: "enrolled", false: "waiting"}[taken < 6])
			return http.StatusOK
		}, seededWith("SET", "n", 0))
	}
	o := race(false)
	require.Equal(t, testreport.Fail, o.Status)
	require.Contains(t, o.Findings[0].Detail, "already run 5 times")
	race(true).requireClean(t)
}

func TestRequestThatNeverHasWorkIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const take = `if tonumber(redis.call("GET", KEYS[1])) < tonumber(ARGV[1]) then return -1 end return redis.call("DECRBY", KEYS[1], ARGV[1])`
	for _, refusal := range []int{http.StatusUnprocessableEntity, http.StatusOK} {
		for amount, want := range map[int][]string{1: nil, 15: {"no fault hits POST /b"}, 5000: {"POST /b never has work"}} {
			o := raceHandlers(t, sending("INCRBY n 10"), func(p proc) int {
				if p.Redis("EVAL", take, 1, "n", amount) == "-1" {
					return refusal
				}
				return http.StatusOK
			}, seededWith("SET", "n", 10))
			require.Equal(t, want, o.fault(t, "kill").Assumptions)
		}
	}
}

func TestRaceOnUnprotectedDataDoesNotHideALimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for rechecks, want := range map[bool]testreport.Status{false: testreport.Fail, true: testreport.Pass} {
		o := testRoute(t, "POST /buy", func(p proc) int {
			visits, status := numberIn(p.Redis("GET", "visits")), kiosk{rereads: true, rechecks: rechecks}.buy(p)
			p.Redis("SET", "visits", visits+1)
			return status
		}, seededWith("MSET", "stock", 5, "visits", 0))
		require.Equal(t, want, o.Status)
	}
}

func TestCheckWhoseReplyHidesTheValueIsRacedAtAFarLimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testRoute(t, "POST /use", func(p proc) int {
		const hasRoom = `redis.call("HINCRBY", KEYS[1], "visits", 1) return tonumber(redis.call("HGET", KEYS[1], "used")) < 30`
		return statusIf(p.Redis("EVAL", hasRoom, 1, "quota") == "1" && p.Redis("HINCRBY", "quota", "used", 1) != "")
	}, seededWith("HSET", "quota", "used", 0))
	require.Equal(t, testreport.Fail, o.Status)
}

func TestLimitWithOnePlaceForEachUserIsReachedByOtherUsers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const addBelow = `if redis.call("SCARD", KEYS[1]) >= tonumber(ARGV[2]) then return 0 end return redis.call("SADD", KEYS[1], ARGV[1])`
	for guard, want := range map[int]testreport.Status{1000: testreport.Fail, 8: testreport.Pass} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			p.Serve(":80", func(request string) int {
				user, joins := strings.CutPrefix(request, "POST /join/")
				return statusIf(joins && numberIn(p.Redis("SCARD", "guests")) < 8 && p.Redis("EVAL", addBelow, 1, "guests", user, guard) == "1")
			})
		}, requesting("POST /join/{{$caller}}"), seededWith("SADD", "guests", "host"))
		require.Equal(t, want, o.Status)
	}
}

func TestLimitOfUnlockedDataIsRacedIfItGuardsLockedData(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	confirm := func(p proc) int { return statusIf(whileLocked(p, func() { p.Redis("INCRBY", "bookings", 100) })) }
	race := func(take func(proc) bool) outcome {
		book := func(p proc) int {
			return statusIf(stored(p, "seats") > 0 && take(p) && p.Redis("INCR", "bookings") != "")
		}
		return raceHandlers(t, book, confirm, seededWith("SET", "seats", 10))
	}
	require.Equal(t, testreport.Fail, race(func(p proc) bool { return p.Redis("DECR", "seats") != "" }).Status)
	const take = `return redis.call("GET", KEYS[1]) ~= "0" and redis.call("DECR", KEYS[1]) and "OK"`
	require.Equal(t, testreport.Pass, race(func(p proc) bool { return p.Redis("EVAL", take, 1, "seats") == "OK" }).Status)
}
