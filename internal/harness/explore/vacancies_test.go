package explore_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/thorough"
)

func TestLockThatIsReleasedByAWrite(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const isOver = "local now = tonumber(redis.call('time')[1]) if tonumber(redis.call('hget', KEYS[1], 'until') or 0) < now then "
	for name, s := range map[string]struct{ acquire, owner, release string }{
		"a word": {"if (redis.call('get', KEYS[1]) or 'free') == 'free' then redis.call('set', KEYS[1], ARGV[1], 'EX', 10) return 1 end",
			"redis.call('get', KEYS[1])", "redis.call('set', KEYS[1], 'free')"},
		"a record with an epoch": {isOver + "redis.call('hincrby', KEYS[1], 'epoch', 1) " +
			"redis.call('hset', KEYS[1], 'owner', ARGV[1], 'until', now + 10) return 1 end",
			"redis.call('hget', KEYS[1], 'owner')", "redis.call('hset', KEYS[1], 'until', 0)"},
	} {
		releasing := func(script string) func(proc) int {
			return func(p proc) int {
				id := randomID(p)
				if p.Redis("EVAL", s.acquire, 1, "l", id) != "1" {
					return http.StatusLocked
				}
				sendMail(p)
				p.Redis("EVAL", script, 1, "l", id)
				return http.StatusOK
			}
		}
		checked := testRoute(t, "POST /a", releasing("if "+s.owner+" == ARGV[1] then "+s.release+" end"), func(*runner.Target) {})
		assert.Regexp(t, "^PASS.*Lock: l", checked.text, name)
		blind := testWith(t, experiment.Pauses, func(p proc) { releasing(s.release)(p) })
		assert.Regexp(t, "^FAIL 1 bug.*c1 frees l while c2 holds it", blind.text, name)
	}
}

func TestPoolThatLeasesItsTokensByScore(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const lease = `local now = redis.call('time')[1] local t = redis.call('zrangebyscore', KEYS[1], 0, now)[1]
		if t then redis.call('zadd', KEYS[1], now + 10, t) return t .. (now + 10) end`
	returning := func(condition, score, second string) outcome {
		return testWith(t, experiment.Pauses, func(p proc) {
			if got := p.Redis("EVAL", lease, 1, "pool"); isToken(got) {
				p.Sleep(100 * time.Millisecond)
				p.Redis("INCR", "uses:"+got[:1])
				p.Redis("EVAL", "if "+condition+" then redis.call('zadd', KEYS[1], "+score+", ARGV[1]) end", 1, "pool", got[:1], got[1:])
			}
		}, seededWith("ZADD", "pool", 0, "a", 0, second))
	}
	checked := returning("redis.call('zscore', KEYS[1], ARGV[1]) == ARGV[2]", "0", "b")
	assert.Regexp(t, "^PASS no bug found in job Lock: pool, 2 permits", checked.text)
	const aMomentAgo = "redis.call('time')[1] - 2 + redis.call('time')[2] / 1e6"
	assert.Equal(t, []string{"releases-foreign-lock"}, returning("true", aMomentAgo, "a").rules(rules.Error))
}

func TestDataThatIsWrittenBackIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const add = "local n = (redis.call('hget', KEYS[1], 'left') or 0) + ARGV[1] " +
		"if n >= 0 then redis.call('hset', KEYS[1], 'left', n) return 1 end"
	lockOf := func(refund int, seed ...any) []string {
		return testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("EVAL", add, 1, "budget", -7) == "1" {
				p.Redis("INCR", "calls")
				p.Redis("EVAL", add, 1, "budget", refund)
			}
		}, seededWith(append([]any{"HSET", "budget", "left", 10}, seed...)...)).Lock.Keys
	}
	assert.Empty(t, lockOf(5), "it runs down")
	assert.Empty(t, lockOf(7, "plan", "basic"), "the other field would not be compared")
	assert.Equal(t, []string{"budget"}, lockOf(7))
}

func TestLateResultInAnIdempotencyKeyMustNotShortenIt(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	keeping := func(seconds int) outcome {
		return test(t, func(p proc) {
			if sendAll(p, "SET request pending NX EX 30") == "OK" {
				sendMail(p)
				p.Redis("SET", "request", "done", "EX", seconds) // the result
			}
		})
	}
	keeping(86400).requireWarning(t, "renews-foreign-lock", "the result")
	assert.Contains(t, keeping(5).rules(rules.Error), "renews-foreign-lock")
}

func TestResultThatReplacesItsOwnerMayOutlastTheLease(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const begin = "if redis.call('exists', KEYS[1]) == 0 then redis.call('hset', KEYS[1], 'owner', ARGV[1]) " +
		"return redis.call('expire', KEYS[1], 30) end"
	const store = "redis.call('hset', KEYS[1], 'result', 'x') redis.call('hdel', KEYS[1], 'owner')"
	for result, warns := range map[string]bool{store: false, "": true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("EVAL", begin, 1, "request", p.Name()) == "1" {
				sendMail(p)
				p.Redis("EVAL", "redis.call('expire', KEYS[1], 3600) "+result, 1, "request")
			}
		})
		assert.Equal(t, warns, slices.Contains(o.rules(rules.Warning), "implausible-ttl"), result)
	}
}

func TestUncheckedReleaseThatStoresSomethingNewIsNoPass(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = "if string.sub(redis.call('get', KEYS[1]) or 'free', 1, 4) == 'free' then " +
		"redis.call('set', KEYS[1], ARGV[1], 'EX', 10) return 1 end"
	for rule, suffix := range map[string]func(proc) string{
		"releases-foreign-lock": func(p proc) string { return "by-" + p.Name() },
		"lost-update":           func(p proc) string { return p.Redis("INCR", "version") }, // A late release sets it back.
	} {
		o := testWith(t, experiment.Pauses, func(p proc) {
			if p.Redis("EVAL", acquire, 1, "k", p.Name()) == "1" {
				free := "free-" + suffix(p)
				increment(p, func() {})
				p.Redis("SET", "k", free)
			}
		})
		assert.Equal(t, []string{rule}, o.rules(rules.Error))
		assert.Equal(t, rule == "lost-update", strings.Contains(o.text, "cannot pass - the key k as a lock"))
	}
}
