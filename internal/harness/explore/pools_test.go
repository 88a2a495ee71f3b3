package explore_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// These are the parts of scripts for a list of two tokens. The set busy has each holder behind its token, with a lease of 30 s.
const (
	fillPool  = "if redis.call('setnx', 'filled', 1) == 1 then redis.call('rpush', KEYS[1], 'a', 'b') end "
	findStale = "local stale = redis.call('zrangebyscore', 'busy', 0, redis.call('time')[1] - 30) "
	sweepPool = "for _, h in ipairs(stale) do redis.call('zrem', 'busy', h) redis.call('rpush', KEYS[1], h:sub(1, 1)) end "
	takeToken = "local t = redis.call('lpop', KEYS[1]) if t then redis.call('zadd', 'busy', redis.call('time')[1], t .. ARGV[1]) end return t"
	giveToken = "if redis.call('zrem', 'busy', ARGV[1]) == 1 then redis.call('lpush', KEYS[1], ARGV[1]:sub(1, 1)) end"
)

func isToken(reply string) bool { return reply != "nil" && reply != guesttest.Failed }

func TestPoolHasToCheckTheHolderOfAToken(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	giving := func(script string) guesttest.Program {
		return func(p proc) {
			if token := p.Redis("EVAL", fillPool+findStale+sweepPool+takeToken, 1, "free", p.Name()); isToken(token) {
				sendMail(p)
				p.Redis("EVAL", script, 1, "free", token+p.Name())
			}
		}
	}
	checked := test(t, giving(giveToken))
	assert.Regexp(t, "^PASS.*Lock: free, 2 permits", checked.text)
	assert.Empty(t, checked.Findings)
	blind := testWith(t, experiment.Pauses, giving(strings.Replace(giveToken, "== 1", ">= 0", 1)))
	assert.Regexp(t, `^FAIL.*c1 puts a permit into free that c\d still holds`, blind.text)
}

func TestReleaseCodeMayTakeBackAStaleToken(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Pauses, func(p proc) {
		holder := p.Redis("EVAL", fillPool+findStale+"return stale[1]", 1, "free")
		for _, works := range []bool{true, false} { // One line sends both, as it does through a library.
			if isToken(holder) {
				p.Redis("EVAL", giveToken, 1, "free", holder)
			}
			if !works {
				return
			}
			token := p.Redis("EVAL", takeToken, 1, "free", p.Name())
			if !isToken(token) {
				return
			}
			holder = token + p.Name()
			sendMail(p)
		}
	})
	require.Regexp(t, "^PASS.*Lock: free", o.text)
}

func TestFlagForAFilledTokenListIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		if sendAll(p, "SET filled 1 NX EX 30") == "OK" {
			sendAll(p, "RPUSH tokens a b")
		}
		if token := p.Redis("LPOP", "tokens"); isToken(token) {
			sendMail(p)
			p.Redis("RPUSH", "tokens", token)
		}
	})
	require.Equal(t, []string{"tokens"}, o.Lock.Keys)
	require.Contains(t, o.rules(rules.Error), "overlap-without-fault", "the flag expires, and the list is filled again")
}

func TestWaiterForTheTokenOfADeadHolderWaitsForEver(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	withTokens := func(n int) outcome {
		fill := []any{"RPUSH", "permits:for:mail"}
		for range n {
			fill = append(fill, "x")
		}
		return testWith(t, experiment.Everyday, func(p proc) {
			p.Timeout = time.Hour
			if isToken(p.Redis("BLPOP", "permits:for:mail", 0)) {
				sendMail(p)
				p.Redis("RPUSH", "permits:for:mail", "x")
			}
		}, seededWith(fill...))
	}
	single := withTokens(1)
	assert.Equal(t, []string{"never-expires"}, single.rules(rules.Error))
	assert.Contains(t, single.text, "c2 BLPOP permits:for:mail 0 -> no reply")
	assert.Regexp(t, "^INCONCLUSIVE.*only with up to 15 tokens", withTokens(runner.MaxClients).text)
}

func TestNumberOfFreePermitsIsASemaphoreIfItIsHeeded(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	counting := func(looksFirst bool, least int) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			if looksFirst && p.Redis("GET", "free") == "0" {
				return
			}
			left, err := strconv.Atoi(p.Redis("DECR", "free"))
			if err != nil {
				return
			}
			if left >= least {
				sendMail(p)
			}
			p.Redis("INCR", "free")
		}, seededWith("SET", "free", 2))
	}
	const anyNumber = -1000
	assert.Equal(t, []string{"never-expires"}, counting(false, 0).rules(rules.Error))
	assert.Contains(t, counting(true, anyNumber).rules(rules.Error), "overlap-without-fault")
	gauge := counting(false, anyNumber)
	assert.Empty(t, gauge.Lock.Keys)
	assert.NotEqual(t, testreport.Fail, gauge.Status)
}

func TestJobThatIsPutBackBeforeItIsDoneIsNoPermit(t *testing.T) {
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		for attempt := 0; isToken(p.Redis("LPOP", "jobs")); attempt++ {
			if sendMail(p); attempt == 0 {
				p.Redis("RPUSH", "jobs", "a")
			}
		}
	}, seededWith("RPUSH", "jobs", "a"))
	require.Equal(t, testreport.Inconclusive, o.Status)
}

func TestCountedPermitThatALostReplyHasLeftIsNotTheOneReleased(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const (
		take = `redis.call('setnx', KEYS[1], 2) local now = redis.call('time')[1]
			if redis.call('incrby', KEYS[1], redis.call('zremrangebyscore', 'busy', 0, now - 30)) > 0 then
				redis.call('decr', KEYS[1]) return redis.call('zadd', 'busy', now, ARGV[1])
			end`
		give = "if redis.call('zrem', 'busy', ARGV[1]) == 1 then redis.call('incr', KEYS[1]) end"
	)
	o := test(t, func(p proc) {
		for round := 0; ; round++ {
			if id := fmt.Sprint(p.Name(), "-", round); p.Redis("EVAL", take, 1, "free", id) == "1" {
				sendMail(p)
				p.Redis("EVAL", give, 1, "free", id)
			}
			p.Sleep(20 * time.Second)
		}
	})
	require.Regexp(t, "^PASS.*Lock: free, 2 permits", o.text)
}

func TestCounterThatBeginsBelowZeroIsNoPool(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) { sendAll(p, "DECR n; DEL n; SET n 5") })
	require.Empty(t, o.Lock.Keys)
}

func TestQueueThatIsFedTheSameJobIsNoPool(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		for {
			p.Redis("RPUSH", "jobs", "report")
			if isToken(p.Redis("LPOP", "jobs")) {
				sendMail(p)
			}
			p.Sleep(20 * time.Second)
		}
	})
	require.Equal(t, testreport.Inconclusive, o.Status)
}

func TestIgnoredListIsNoPoolBesideNamedData(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for ignored, isLock := range map[string]bool{"free": false, "other": true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if token := p.Redis("LPOP", "free"); isToken(token) {
				p.Redis("INCR", "n")
				p.Redis("RPUSH", "free", token)
			}
		}, seededWith("RPUSH", "free", "a", "b"), func(t *runner.Target) {
			t.Program.Data, t.Program.Ignored = []string{"n"}, []string{ignored}
		})
		assert.Equal(t, isLock, strings.Contains(o.text, "Lock: free"), ignored)
	}
}
