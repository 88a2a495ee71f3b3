package explore_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// These tests are about what only a race of two different requests shows.

func TestGuardHasToRefuseAStaleWriteAfterEveryRequest(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	settles := func(field string) func(proc) int {
		return func(p proc) int {
			return statusIf(underLock(p, "order", func() bool {
				return p.Redis("HLEN", "order") == "1" && p.Redis("HSETNX", "order", field, "yes") == "1"
			}))
		}
	}
	race := func(a, b string) outcome {
		return raceHandlersWith(t, "pauses", settles(a), settles(b), seededWith("HSET", "order", "id", 7))
	}
	apart := race("paid", "cancelled")
	assert.Equal(t, experiment.Overwritten, apart.fault(t, "pause").Data)
	assert.Equal(t, experiment.AtRisk, apart.fault(t, "suspend").Data)
	assert.True(t, apart.fault(t, "late-request").Unproven)

	together := race("settled", "settled")
	assert.Equal(t, experiment.Safe, together.fault(t, "pause").Data)
	assert.False(t, together.fault(t, "late-request").Unproven)
	assert.Contains(t, together.text, "most faults between two different requests")
}

func TestStaleWriteUnderALockWithoutATTLIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, ttl := range []string{"", " EX 10"} {
		settle := func(p proc) int {
			if sendAll(p, "SET lock @ NX"+ttl) != "OK" {
				return http.StatusLocked
			}
			done := p.Redis("HSETNX", "order", "settled", "yes") == "1"
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
			return statusIf(done)
		}
		text := raceHandlersWith(t, "pauses", settle, settle).text
		assert.Equal(t, ttl == "", strings.Contains(text, "a stale write of POST /a after POST /b"))
	}
}

// writerUnless returns the writer of a read-write lock, whom a condition on the readers in KEYS[1] keeps out.
func writerUnless(condition string) func(proc) int {
	return func(p proc) int {
		if p.Redis("EVAL", "if "+condition+" then return 0 end "+addWriter, 2, "readers", "writer", p.Name()) != "1" {
			return http.StatusLocked
		}
		writePair(p)
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, "writer", p.Name())
		return http.StatusOK
	}
}

func TestDeadReaderMustNotStayCounted(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const count = "if redis.call('exists', KEYS[2]) == 1 then return 0 end redis.call('incr', KEYS[1]) return 1"
	o := raceHandlers(t, func(p proc) int {
		if p.Redis("EVAL", count, 2, "readers", "writer") != "1" { // enters
			return http.StatusLocked
		}
		status := readPair(p)
		p.Redis("DECR", "readers")
		return status
	}, writerUnless("tonumber(redis.call('get', KEYS[1]) or 0) > 0"))
	o.requireBug(t, "never-expires", "// enters")
	assert.Contains(t, o.text, "A day later POST /b does no work")
}

func TestFlagThatARepeatClearsIsAWarning(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(ttl ...any) outcome {
		return raceHandlers(t, func(p proc) int {
			return statusIf(underLock(p, "audit", func() bool {
				p.Redis(append([]any{"SET", "frozen", 1}, ttl...)...) // freezes
				return sendAll(p, "INCR audits; DEL frozen") == "1"
			}))
		}, func(p proc) int {
			const deposit = "if redis.call('exists', KEYS[1]) == 0 then redis.call('incr', KEYS[2]) return 1 end"
			return statusIf(p.Redis("EVAL", deposit, 2, "frozen", "balance") == "1")
		})
	}
	race().requireWarning(t, "never-expires", "// freezes")
	race("EX", 10).requireClean(t)
}

func TestStockThatADeadClientHasNotPutBackIsAWarning(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	raceHandlers(t, func(p proc) int {
		if strings.HasPrefix(p.Redis("DECRBY", "stock", 2), "-") { // overdraws
			sendAll(p, "INCRBY stock 2; INCR misses")
			return http.StatusConflict
		}
		return http.StatusOK
	}, func(p proc) int {
		const takeOne = "if redis.call('get', KEYS[1]) + 0 > 0 then redis.call('decr', KEYS[1]) return 1 end"
		return statusIf(p.Redis("EVAL", takeOne, 1, "stock") == "1")
	}, seededWith("SET", "stock", 1)).requireWarning(t, "never-expires", "// overdraws")
}

func TestQuotaThatOneRequestUsesUpIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const (
		fits  = "(redis.call('get', KEYS[1]) or 0) + ARGV[1] <= 3"
		spend = "redis.call('incrby', KEYS[1], ARGV[1]) redis.call('expire', KEYS[1], 86400) return 1"
	)
	race := func(scripts ...string) outcome {
		spending := func(amount int) func(proc) int {
			return func(p proc) int {
				isRefused := func(script string) bool { return p.Redis("EVAL", script, 1, "quota", amount) != "1" }
				return statusIf(!slices.ContainsFunc(scripts, isRefused) && chargeCard(p))
			}
		}
		return raceHandlers(t, spending(1), spending(2))
	}
	assert.Regexp(t, "^PASS no bug found in job Lock: none.*the key quota as a lock", race("if "+fits+" then "+spend+" end").text)
	assert.Regexp(t, "^FAIL", race("return "+fits, spend).text)
}

func TestServiceThatDiesAtItsStartShowsItsOutputInARace(t *testing.T) {
	t.Parallel()
	o := test(t, func(p proc) {
		p.Log("no such module")
		p.Exit(guest.Exit{Code: 1})
	}, requesting("POST /a", "POST /b"), func(t *runner.Target) { t.Raced = true })
	assert.Regexp(t, "^INCONCLUSIVE.*never listened.*no such module", o.text)
}

func TestStaleWriteThatNoRivalCanMeetIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for ttl, isNamed := range map[int]bool{10: false, 7200: true} {
		settle := func(p proc) int {
			if p.Redis("GET", "session") != "1" || p.Redis("SET", "lock", p.Name(), "NX", "EX", ttl) != "OK" {
				return http.StatusConflict
			}
			done := p.Redis("HSETNX", "order", "settled", "yes") == "1"
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
			return statusIf(done)
		}
		text := raceHandlersWith(t, "pauses", settle, settle, seededWith("SET", "session", 1, "EX", 3600)).text
		assert.Equal(t, isNamed, strings.Contains(text, "has lost its lock, the latter does not get to their data"))
	}
}

func TestRemainsThatAWorkerCannotMeetAreNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	api := answering(func(p proc) bool {
		return underLock(p, "audit", func() bool { return isToken(sendAll(p, "SET frozen 1; INCR audits; DEL frozen")) }) &&
			isToken(sendAll(p, "RPUSH jobs job"))
	})
	audit := func(p proc) {
		underKey(p, "lock:audit", func() {
			if p.Redis("EXISTS", "frozen") == "0" {
				p.Redis("INCR", "audits")
			}
		})
	}
	const gap = "cannot be made to come a day later"
	assert.Contains(t, testRivals(t, api, consuming(audit)).text, gap)
	job := testRivals(t, api, audit)
	assert.NotContains(t, job.text, gap)
	assert.Contains(t, job.text, "never-expires")
}
