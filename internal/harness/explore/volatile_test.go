package explore_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// These tests are about values that depend on time or chance, so that no two runs have the same.

// numberIn returns the digits at the beginning of a text, or 0.
func numberIn(text string) (n int64) {
	for _, digit := range text[:len(text)-len(strings.TrimLeft(text, "0123456789"))] {
		n = 10*n + int64(digit-'0')
	}
	return n
}

func stamp(p proc, _ string) string { return strconv.FormatInt(p.Wall().Milliseconds(), 10) }

func extended(p proc, old string) string {
	return fmt.Sprint(max(p.Wall().Milliseconds(), numberIn(old)) + time.Hour.Milliseconds())
}

func update(p proc, next func(p proc, old string) string) bool {
	old := p.Redis("GET", "value")
	return old != guesttest.Failed && p.Redis("SET", "value", next(p, old)) == "OK" // updates
}

// testCounted tests a route that also counts its requests, so that something is compared whatever else it does.
func testCounted(t *testing.T, handle func(proc) (body string), changes ...func(*runner.Target)) outcome {
	return testWith(t, experiment.Everyday, func(p proc) {
		p.ServeBodies(":80", func(request string) (int, string) {
			if request != "POST /a" {
				return http.StatusNotFound, ""
			}
			body := handle(p)
			p.Redis("INCR", "requests")
			return http.StatusOK, fmt.Sprintf(`{"value":%q}`, body)
		})
	}, append(changes, requesting("POST /a"))...)
}

func testUpdate(t *testing.T, next func(p proc, old string) string) outcome {
	return testCounted(t, func(p proc) string { return fmt.Sprint(update(p, next)) })
}

func TestVolatileValueThatBuildsOnTheOldOneMustNotLoseAnUpdate(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, next := range map[string]func(proc, string) string{
		"deadline":       extended,
		"list of IDs":    func(p proc, old string) string { return old + "," + randomID(p) },
		"count and time": func(p proc, old string) string { return fmt.Sprint(numberIn(old)+1, ":", stamp(p, old)) },
		"random amount":  func(p proc, old string) string { return fmt.Sprint(numberIn(old) + int64(randomID(p)[0])) },
		"ciphertext":     func(p proc, old string) string { return fmt.Sprintf("%s", sha256.Sum256([]byte(old+randomID(p)))) },
		"object by ID": func(p proc, old string) string {
			return fmt.Sprintf(`{%q:1,%s`, randomID(p), strings.Replace(old, "nil", `{"a":1}`, 1)[1:])
		},
	} {
		t.Run(name, func(t *testing.T) { testUpdate(t, next).requireBug(t, "lost-update", "// updates") })
	}
	testWith(t, experiment.Everyday, func(p proc) { underLock(p, "value", func() bool { return update(p, extended) }) }).requireClean(t)
}

func TestLastWriterOfAVolatileValueMayWin(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	once := func(create func(proc, string) string) func(proc, string) string {
		return func(p proc, old string) string { return strings.Replace(old, "nil", create(p, ""), 1) }
	}
	token := func(p proc, _ string) string { return randomID(p) }
	for name, next := range map[string]func(proc, string) string{
		"last seen": stamp, "first seen": once(stamp), "new token": token, "salt that nobody has got": once(token),
		"sliding deadline": func(p proc, _ string) string { return extended(p, "") },
	} {
		t.Run(name, func(t *testing.T) {
			o := testUpdate(t, next)
			o.requireClean(t)
			assert.Contains(t, o.fault(t, "contention").Assumptions, "the last writer may win")
		})
	}
}

func TestWriteBackMustNotRevertARandomValue(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(value func(proc, string) string) outcome {
		return raceHandlers(t, func(p proc) int {
			return statusIf(update(p, func(_ proc, old string) string { return old }))
		}, func(p proc) int {
			return statusIf(isToken(sendAll(p, "SET value "+value(p, "")+"; INCR resets")))
		}, seededWith("SET", "value", "old"))
	}
	o := race(func(p proc, _ string) string { return randomID(p) })
	o.requireBug(t, "lost-update", "// updates")
	assert.Contains(t, o.text, "POST /a writes the old value back")
	race(stamp).requireClean(t)
}

func TestDefaultThatALaterRivalWouldNotStoreMayBeLost(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(option string) outcome {
		return raceHandlers(t, func(p proc) int {
			return statusIf(underLock(p, "value", func() bool { return update(p, extended) && isToken(p.Redis("INCR", "sales")) }))
		}, func(p proc) int {
			sendAll(p, "SET value "+extended(p, "")+option)
			return http.StatusOK
		}, func(t *runner.Target) { t.Program.Data = []string{"value", "sales"} })
	}
	race(" NX").requireClean(t)
	assert.Regexp(t, "^FAIL.*works-without-lock", race("").text)
}

func TestTokenThatIsPassedOnHasToBeTheStoredOne(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	creating := func(store func(p proc, own string) string) outcome {
		return testCounted(t, func(p proc) string {
			if stored := p.Redis("GET", "secret"); stored != "nil" {
				return stored
			}
			return store(p, randomID(p))
		})
	}
	with := func(options ...any) func(proc, string) string {
		return func(p proc, own string) string {
			p.Redis(append([]any{"SET", "secret", own}, options...)...) // creates
			return own
		}
	}
	creating(with()).requireBug(t, "lost-update", "// creates")
	creating(with("NX")).requireBug(t, "not-serializable", "// creates")
	creating(func(p proc, own string) string { return sendAll(p, "SETNX secret "+own+"; GET secret") }).requireClean(t)
	creating(func(p proc, own string) string {
		return map[string]string{"1": own, "0": "pending"}[p.Redis("SETNX", "secret", own)]
	}).requireClean(t)
}

func TestNewRecordsMustNotBuildOnTheSameState(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	adding := func(read string, item func(p proc, reply string) string) outcome {
		return testCounted(t, func(p proc) string {
			p.Redis("RPUSH", "orders", item(p, sendAll(p, read))) // adds
			return ""
		})
	}
	o := adding("LLEN orders", func(p proc, count string) string {
		return fmt.Sprint(time.Unix(0, int64(p.Wall())).UTC().Format("20060102-"), numberIn(count)+1)
	})
	o.requireBug(t, "not-serializable", "// adds")
	assert.Contains(t, o.text, `it stores "20260101-2" instead of "20260101-1"`)
	adding("LINDEX orders -1", extended).requireBug(t, "not-serializable", "// adds")
	adding("LLEN orders", func(p proc, count string) string { return randomID(p)[numberIn(count):] + count }).requireClean(t)
}

func TestDataThatExpiresBeforeTheRepeatIsNotVolatile(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, ttl := range []int{30, 3600} {
		o := testCounted(t, func(p proc) string {
			return p.Redis("SET", "n", numberIn(p.Redis("GET", "n"))+1, "EX", ttl) // counts
		}, seededWith("SET", "n", 5, "EX", ttl))
		o.requireBug(t, "lost-update", "// counts")
		assert.Contains(t, o.text, "n = 7")
	}
}

func TestWhatALaterCallerComputesFromTheTimeIsVolatile(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	take := func(p proc, old string) string {
		tokens, last, now := 0.0, int64(0), p.Wall().Milliseconds()
		if _, err := fmt.Sscanf(old, `{"tokens":%g,"at":%d}`, &tokens, &last); err != nil {
			tokens, last = 100, now
		}
		return fmt.Sprintf(`{"tokens":%g,"at":%d}`, min(100, tokens+float64(now-last)/60000)-1, now)
	}
	testWith(t, experiment.Everyday, func(p proc) { underLock(p, "bucket", func() bool { return update(p, take) }) }).requireClean(t)
	testUpdate(t, take).requireBug(t, "lost-update", "// updates")
}

func TestRandomValuesOfTwoWritersInTwoKeysAreNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for commands, isNamed := range map[string]bool{"SET key #; SET hash #": true, "MSET key # hash #": false} {
		rotate := func(p proc) int { return statusIf(sendAll(p, strings.ReplaceAll(commands, "#", randomID(p))) == "OK") }
		assert.Equal(t, isNamed, strings.Contains(raceHandlers(t, rotate, sending("INCR visits")).text, "belong together"))
	}
}

func TestKeyWithATokenOfAnyAlphabetIsVolatile(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := raceHandlers(t, func(p proc) int {
		token := randomID(p) + strconv.FormatInt(p.Wall().Milliseconds(), 36)
		return statusIf(isToken(sendAll(p, "MULTI; HSET session:"+token+" user ann; SADD sessions "+token+"; EXEC")))
	}, sending("SCARD sessions; SMEMBERS sessions"))
	o.requireClean(t)
	assert.NotContains(t, o.text, "the value of session:")
}

// No run shows the race of a value that a caller fetches with one request, and sends back with another.
func TestVolatileValueThatARequestOnlyReadsRulesOutAPass(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	renew := func(p proc) int { return statusIf(underLock(p, "value", func() bool { return update(p, extended) })) }
	assert.Regexp(t, "^INCONCLUSIVE.*the value of value", raceHandlers(t, renew, sending("GET value")).text)
	raceHandlers(t, renew, renew).requireClean(t)
}

func TestRandomNameOfASecondCallerIsVolatileBesideACounter(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	raceHandlers(t, func(p proc) int {
		now := p.Wall().Milliseconds()
		p.Redis("ZREMRANGEBYSCORE", "window", 0, now-60000)
		p.Redis("ZADD", "window", now, randomID(p))
		return sending("INCR requests")(p)
	}, sending("GET requests")).requireClean(t)
}
