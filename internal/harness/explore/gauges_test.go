package explore_test

import (
	"math"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// sendAll sends some commands that semicolons separate, with the client's name for @. It returns the last reply.
func sendAll(p proc, commands string) (reply string) {
	for command := range strings.SplitSeq(strings.ReplaceAll(commands, "@", p.Name()), ";") {
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		reply = p.Redis(args...)
	}
	return reply
}

// addUnsafely loses an update unless a lock protects it.
func addUnsafely(p proc) {
	if n, err := strconv.Atoi(p.Redis("GET", "n")); err == nil {
		p.Sleep(20 * time.Millisecond)
		p.Redis("SET", "n", n+1)
	}
}

func TestBookkeepingAroundTheWorkIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct{ before, after string }{
		"gauge":                   {"INCR k", "DECR k"},
		"gauge in a transaction":  {"MULTI; INCR k; EXPIRE k 60; EXEC", "DECR k"},
		"presence":                {"SADD k @; SCARD k", "SREM k @"},
		"presence with NX":        {"HSETNX k @ 1", "HDEL k @"},
		"gauge that is shown":     {"INCR k; GET k", "DECR k"},
		"presence that is listed": {"SADD k @; SMEMBERS k", "SREM k @"},
		"private scratch":         {"SETEX k:@ 60 7", "GET k:@; DEL k:@"},
		"gauge with a floor":      {"INCR k", "EVAL if(tonumber(redis.call('get',KEYS[1])or(0))>0)then(redis.call)('decr',KEYS[1])end 1 k"},
		"tags":                    {"ZADD k 1 page", "ZRANGE k 0 -1; DEL page; DEL k"},
		"progress":                {"SETEX k 60 0", "SETEX k 60 100; DEL k"},
		"attempts":                {"GET k; SET k 0 NX EX 60; INCR k", "DEL k"},
		"cache":                   {"GET k; GET price; SET k 5 NX EX 60", "DEL k"},
		"settings":                {"MULTI; HSETNX k grace 20; HSET k next 5; EXEC", "HDEL k next"},
	} {
		t.Run(name, func(t *testing.T) {
			around := func(work func(proc)) outcome {
				return testRoute(t, "POST /x", func(p proc) int {
					sendAll(p, c.before)
					work(p)
					sendAll(p, c.after)
					return http.StatusOK
				}, seededWith("MSET", "n", 0, "price", 5))
			}
			correct := around(func(p proc) { p.Redis("INCR", "n") })
			require.Empty(t, correct.Findings)
			require.Regexp(t, "the key k(:c1)? as a lock", correct.text)
			require.Equal(t, []string{"lost-update"}, around(addUnsafely).rules(rules.Error))
		})
	}
}

func TestBookkeepingUnderALockIsNoInnerLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for commands, locks := range map[string]int{
		"SET k 0 NX EX 60; INCR k; INCR n; DEL k":           1,
		"GET k; GET price; SET k 5 NX EX 60; INCR n; DEL k": 1,
		"HSETNX k @ 1; INCR n; HDEL k @":                    1,
		"SET k @ NX EX 60; INCR n; DEL k":                   2,
	} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if recipe.SetNX(p) {
				sendAll(p, commands)
				recipe.Unlock(p)
			}
		})
		require.Len(t, o.Lock.Keys, locks, commands)
	}
}

// Each of these lets a rival in, and its work leaves no outcome that could be wrong.
func TestSemaphoresAndBrokenLocksAreNoBookkeeping(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	always := func(string) bool { return true }
	isOK := func(reply string) bool { return reply == "OK" }
	isOne := func(reply string) bool { return reply == "1" }
	isNotFull := func(reply string) bool { return reply != "-1" }
	hasRoom := func(reply string) bool { n, err := strconv.Atoi(reply); return err == nil && n <= 500 }
	for name, c := range map[string]struct {
		acquire, release string
		enters           func(reply string) bool
	}{
		"counted permits":      {"INCR k", "DECR k", hasRoom},
		"listed permits":       {"SADD k @; SCARD k", "SREM k @", hasRoom},
		"scripted permits":     {"EVAL return(redis.call('incr',KEYS[1])<500)and(7)or(-1) 1 k", "DECR k", isNotFull},
		"permits read back":    {"INCR k; GET k", "DECR k", hasRoom},
		"misspelled check":     {"GET k; SETEX k 60 taken", "DEL k", always},
		"permits with a tally": {"SADD k @; INCR tries; SCARD k", "SREM k @", hasRoom},
		"no NX":                {"SET k @ EX 60", "DEL k", isOK},
		"token as field":       {"HSETNX k @ 1", "HDEL k @", isOne},
		"ignored refusal":      {"SET k @ NX EX 60", "DEL k", always},
		"checked release":      {"SET k @ EX 60", "GET k; DEL k", always},
		"first to count":       {"INCR k", "DEL k", isOne},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, func(p proc) {
				if c.enters(sendAll(p, c.acquire)) {
					p.Redis("INCR", "n")
				}
				sendAll(p, c.release)
			})
			require.Equal(t, []string{"k"}, o.Lock.Keys)
		})
	}
}

func TestCacheThatAnotherRouteInvalidatesIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	answering := func(onHit int) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			p.Serve(":80", func(request string) int {
				switch {
				case request == "PUT /stock":
					sendAll(p, "INCR n; DEL k")
				case request != "GET /price":
					return http.StatusNotFound
				case p.Redis("GET", "k") != "nil":
					return onHit
				default:
					sendAll(p, "GET price; SET k 5 NX EX 60")
				}
				return http.StatusOK
			})
		}, seededWith("SET", "price", 5), requesting("GET /price", "PUT /stock"), func(t *runner.Target) { t.Raced = true })
	}
	cache := answering(http.StatusOK)
	require.Empty(t, cache.Lock.Keys)
	require.Empty(t, cache.Findings)
	require.Equal(t, []string{"k"}, answering(http.StatusConflict).Lock.Keys)
}

func TestMemoizedValueIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	goesOn := func(proc) bool { return true }
	for name, c := range map[string]struct {
		fill  string
		onHit func(proc) bool
		locks int
	}{
		"memoizer":         {"SETEX k 60 42", goesOn, 0},
		"lock":             {"SETEX k 60 42", func(proc) bool { return false }, 1},
		"ignored token":    {"SETEX k 60 @", goesOn, 1},
		"impatient waiter": {"SETEX k 60 42", func(p proc) bool { p.Sleep(300 * time.Millisecond); return true }, 1},
		"semaphore":        {"HSET k @ 1", func(p proc) bool { return p.Redis("HLEN", "k") != "3" && sendAll(p, "HSET k @ 1") == "1" }, 1},
	} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("EXISTS", "k") == "0" {
				sendAll(p, c.fill)
			} else if !c.onHit(p) {
				return
			}
			sendAll(p, "INCR n; DEL k")
		})
		assert.Len(t, o.Lock.Keys, c.locks, name)
	}
}

func TestIgnoredKeyIsALockOnlyIfItStopsARival(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for worksAnyway, locks := range map[bool]int{true: 0, false: 1} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if sendAll(p, "SET k @ NX EX 60") == "OK" || worksAnyway {
				sendAll(p, "INCR n; DEL k")
			}
		}, func(t *runner.Target) { t.Program.Ignored = []string{"k"} })
		require.Len(t, o.Lock.Keys, locks)
	}
}

func TestCacheThatIsFilledInTheBackgroundIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for worksOnHit, locks := range map[bool]int{true: 0, false: 1} {
		o := testRoute(t, "POST /x", func(p proc) int {
			p.Background = true
			misses := p.Redis("GET", "k") == "nil"
			if misses {
				p.Redis("SETEX", "k", 60, 42)
			}
			p.Background = false
			if misses || worksOnHit {
				sendAll(p, "INCR n; DEL k")
			}
			return http.StatusOK
		}, seededWith("SET", "n", 0))
		require.Len(t, o.Lock.Keys, locks)
	}
}

func TestSemaphoreAroundUnseenWorkLosesADeadHoldersPermit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	limitedTo := func(permits int) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			n, err := strconv.Atoi(p.Redis("INCR", "k"))
			if err != nil {
				return
			}
			if n <= permits {
				p.Sleep(time.Second)
			}
			p.Redis("DECR", "k")
		})
	}
	require.Equal(t, []string{"never-expires"}, limitedTo(3).rules(rules.Error))
	require.Empty(t, limitedTo(math.MaxInt).Findings, "it is a gauge")
}

func TestLockAroundUnseenWorkIsNoCacheThoughEachAttemptIsCounted(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, countsFirst := range []bool{true, false} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			acquired := p.Redis("GET", "k") == "nil" && p.Redis("SETEX", "k", 60, 1) == "OK"
			if acquired && !countsFirst {
				p.Sleep(time.Second)
			}
			p.Redis("INCR", "attempts")
			if acquired && countsFirst {
				p.Sleep(time.Second)
			}
			if acquired || !countsFirst {
				p.Redis("DEL", "k")
			}
		})
		assert.Contains(t, o.rules(rules.Error), "overlap-without-fault")
	}
}
