package explore_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// These tests are about the code that only an error reaches.

func chargeCard(p proc) bool { return strings.HasPrefix(p.Post("pay"), "HTTP/1.1 2") }

func moveState(p proc, from, to string) bool {
	const script = "if redis.call('hget', KEYS[1], 'state') == ARGV[1] then redis.call('hset', KEYS[1], 'state', ARGV[2]) return 1 end"
	return p.Redis("EVAL", script, 1, "order", from, to) == "1"
}

func sending(commands string) func(proc) int {
	return func(p proc) int {
		sendAll(p, commands)
		return http.StatusOK
	}
}

func TestHandlerMustNotRestoreAStateThatARivalHasChanged(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(handle func(proc)) outcome {
		return raceHandlers(t, func(p proc) int {
			if !moveState(p, "new", "paying") {
				return http.StatusConflict
			}
			if !chargeCard(p) {
				handle(p)
				return http.StatusBadGateway
			}
			return http.StatusOK
		}, sending("HSET order state cancelled"), seededWith("HSET", "order", "state", "new"))
	}
	o := race(func(p proc) { p.Redis("HSET", "order", "state", "new") }) // restores
	o.requireBug(t, "lost-update", "// restores")
	assert.Contains(t, o.text, "After an error, POST /a writes order and erases a change by POST /b")
	assert.Regexp(t, "^PASS", race(func(p proc) { moveState(p, "paying", "new") }).text)
}

func TestHandlerMayOverwriteWhatItWouldInSeries(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	raceHandlers(t, func(p proc) int {
		if p.Redis("GET", "gateway") == "cleared" { // The call is a later request in one of the orders.
			p.Redis("PING")
		}
		if !chargeCard(p) {
			p.Redis("SET", "gateway", "down")
			return http.StatusBadGateway
		}
		return http.StatusOK
	}, sending("SET gateway cleared"), seededWith("SET", "gateway", "up")).requireClean(t)
}

func TestRefundNeedsTheLockAndAFreshRead(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	add := func(p proc, amount int) (before int, done bool) {
		done = underLock(p, "wallet", func() bool {
			var err error
			before, err = strconv.Atoi(p.Redis("GET", "balance"))
			return err == nil && p.Redis("SET", "balance", before+amount) == "OK"
		})
		return before, done
	}
	refunding := func(refund func(p proc, before int)) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			if before, done := add(p, -10); done && !chargeCard(p) {
				refund(p, before)
			}
		}, seededWith("SET", "balance", 100))
	}
	correct := refunding(func(p proc, _ int) { add(p, 10) })
	correct.requireClean(t)
	assert.Contains(t, correct.text, "a lock that only an error handler takes")
	refunding(func(p proc, _ int) {
		p.Redis("INCRBY", "balance", 10) // falls between a holder's read and write
	}).requireBug(t, "works-without-lock", "// falls between")
	refunding(func(p proc, before int) {
		underLock(p, "wallet", func() bool { return p.Redis("SET", "balance", before) == "OK" }) // restores
	}).requireBug(t, "lost-update", "// restores")
}

func TestRivalMaySeeWorkThatIsThenUndone(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const reserve = "if redis.call('get', KEYS[1]) + 0 > 0 then redis.call('decr', KEYS[1]) return 1 end redis.call('rpush', KEYS[2], 'x')"
	undoing := func(undo func(proc)) outcome {
		return raceHandlers(t, func(p proc) int {
			if p.Redis("EVAL", reserve, 2, "stock", "waiting") != "1" {
				return http.StatusAccepted
			}
			if !chargeCard(p) {
				undo(p)
				return http.StatusBadGateway
			}
			return http.StatusOK
		}, sending("INCRBY stock 5"), seededWith("SET", "stock", 1))
	}
	o := undoing(func(p proc) { p.Redis("INCR", "stock") })
	o.requireClean(t)
	assert.Contains(t, o.fault(t, "server-error").Assumptions, "a rival may see work that then fails")
	undoing(func(p proc) { addOne(p, "stock") }).requireBug(t, "lost-update", "n+1")
}

func TestErrorsBesideTheLockAreInjected(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := func(withoutServer, afterFailedCall func(proc)) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("PING") != "PONG" {
				withoutServer(p)
			} else if underLock(p, "n", func() bool { return addOne(p, "n") }) && !chargeCard(p) {
				afterFailedCall(p)
			}
		})
	}
	giveUp := func(proc) {}
	counted := job(giveUp, func(p proc) { p.Redis("INCR", "failures") })
	counted.requireClean(t)
	assert.NotContains(t, counted.text, "no two callers fail at once")
	assert.Contains(t, job(giveUp, func(p proc) { addOne(p, "failures") }).text, "no two callers fail at once")
	assert.Regexp(t, "^FAIL.*works-without-lock", job(func(p proc) { addOne(p, "n") }, giveUp).text)
	job(giveUp, func(p proc) { p.Redis("DEL", "lock:n") }).requireBug(t, "releases-foreign-lock", `"DEL"`)
}

func TestEffectAfterTheReleaseGetsFaultsIfItMustHappenOnce(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, retries := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			isFirst := underLock(p, "order", func() bool { return p.Redis("HSETNX", "order", "state", "paid") == "1" })
			if isFirst && !chargeCard(p) && retries {
				chargeCard(p)
			}
		}, func(t *runner.Target) { t.Once = []string{"http://pay/"} })
		assert.Equal(t, retries, o.fault(t, "lost-reply").Repeated)
	}
}

func TestFailedCheckMustNotBeTakenForWorkThatIsDue(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, goesOn := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			whileLocked(p, func() {
				if paid := p.Redis("LLEN", "payouts"); paid == "0" || goesOn && paid == guesttest.Failed {
					p.Redis("RPUSH", "payouts", "order 7")
				}
			})
		}, func(t *runner.Target) { t.Once = []string{"payouts"} })
		assert.Equal(t, goesOn, o.Status == testreport.Fail, o.text)
		assert.Equal(t, goesOn, strings.Contains(o.text, "stop or try again"))
	}
}

func TestHandlerMustNotRefundWhatARivalHasRefunded(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const reserve = "if redis.call('hget', KEYS[1], 'state') == 'new' then redis.call('hset', KEYS[1], 'state', 'held') " +
		"redis.call('decr', KEYS[2]) return 1 end"
	cancel := func(p proc) int {
		return statusIf(moveState(p, "new", "cancelled") || moveState(p, "held", "cancelled") && isToken(p.Redis("INCR", "stock")))
	}
	race := func(refundsAnyway bool) outcome {
		return raceHandlers(t, func(p proc) int {
			if p.Redis("EVAL", reserve, 2, "order", "stock") != "1" {
				return http.StatusConflict
			}
			for range 3 { // A single error does not reach the handler.
				if !strings.HasPrefix(p.Post("pay"), "HTTP/1.1 5") {
					return http.StatusOK
				}
			}
			if moveState(p, "held", "cancelled") || refundsAnyway {
				p.Redis("INCR", "stock") // refunds
			}
			return http.StatusBadGateway
		}, cancel, setUpBy(func(p proc) { sendAll(p, "HSET order state new; SET stock 5") }))
	}
	o := race(true)
	o.requireBug(t, "not-serializable", "// refunds")
	assert.Contains(t, o.text, "although POST /b has already done so")
	assert.Regexp(t, "^PASS", race(false).text)
}

func TestStoredResultIsAStepOfTheWork(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, skips := range []bool{true, false} {
		o := testRoute(t, "POST /pay", func(p proc) int {
			return statusIf(underLock(p, "pay", func() bool {
				return p.Redis("GET", "result") != "nil" && skips || chargeCard(p) && p.Redis("SET", "result", "paid", "EX", 300) == "OK"
			}))
		}, func(*runner.Target) {})
		assert.Contains(t, o.text, "taken for a cache")
		assert.Equal(t, skips, strings.Contains(o.fault(t, "kill").Bound, "half-done work"))
	}
}

func TestRivalThatStoresWhatIsThereLosesNothingToAHandler(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	purging := func(release string) func(proc) int {
		return func(p proc) int {
			before := p.Redis("SET", "purged", release, "GET")
			if strings.HasPrefix(before, "v") && before != release && !chargeCard(p) {
				p.Redis("SET", "purged", before) // restores
			}
			return http.StatusOK
		}
	}
	seed := seededWith("SET", "purged", "v0")
	assert.Regexp(t, "^PASS", raceHandlers(t, purging("v1"), purging("v1"), seed).text)
	raceHandlers(t, purging("v1"), purging("v2"), seed).requireBug(t, "lost-update", "// restores")
}

func TestHandlerOfALaterCallerIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	refunding := func(refund func(p proc, left int)) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("HSETNX", "wallet", "balance", 100) != "0" {
				return
			}
			if left, err := strconv.Atoi(p.Redis("HINCRBY", "wallet", "balance", -10)); err == nil && !chargeCard(p) {
				refund(p, left)
			}
		})
	}
	refunding(func(p proc, left int) { p.Redis("HSET", "wallet", "balance", left+10) }).requireBug(t, "lost-update", "left+10")
	refunding(func(p proc, _ int) { p.Redis("HINCRBY", "wallet", "balance", 10) }).requireClean(t)
}

func TestHandlerMustNotEraseARandomValue(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	storing := func(value func(proc) string) outcome {
		return raceHandlers(t, func(p proc) int {
			if old := p.Redis("GETSET", "user", value(p)); isToken(old) && !chargeCard(p) {
				p.Redis("SET", "user", old) // restores
			}
			return http.StatusOK
		}, sending("INCR visits"), seededWith("SET", "user", "old"))
	}
	o := storing(randomID)
	o.requireBug(t, "lost-update", "// restores")
	assert.Regexp(t, "Observed: .* no change In series: .* user has a new value", o.text)
	storing(func(p proc) string { return stamp(p, "") }).requireClean(t)
}

func TestEachPatternOfOnceThatMatchesNothingIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for patterns, want := range map[string]testreport.Status{"mails stock": testreport.Pass, "stock": testreport.Inconclusive} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("SADD", "greeted", "ann") == "1" {
				p.Redis("RPUSH", "mails", "ann")
			}
			p.Redis("DECR", "stock")
		}, func(t *runner.Target) { t.Once = strings.Fields(patterns) })
		require.Equal(t, want, o.Status)
		require.Contains(t, o.text, "--once stock: running alone")
	}
}
