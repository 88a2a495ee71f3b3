package explore_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// fairLock queues its clients. Each script gives a free lock to the first of them.
func fairLock(releaseIf string) guesttest.Program {
	const (
		owns    = "redis.call('get', KEYS[1]) == ARGV[1]"
		advance = ` if redis.call('exists', KEYS[1]) == 0 then
			local first = redis.call('zrange', KEYS[2], 0, 0)[1]
			if first then redis.call('zrem', KEYS[2], first) redis.call('set', KEYS[1], first, 'EX', 10) end
		end `
		acquire = "if " + owns + " then return 1 end redis.call('zadd', KEYS[2], 'NX', redis.call('time')[1], ARGV[1])" +
			advance + "return " + owns
	)
	return func(p proc) {
		run := func(script string) string { return p.Redis("EVAL", script, 2, "k", "queue", "token-"+p.Name()) }
		for range 30 {
			if run(acquire) == "1" {
				addUnsafely(p)
				break
			}
			p.Sleep(time.Second)
		}
		run("redis.call('zrem', KEYS[2], ARGV[1]) if " + cmp.Or(releaseIf, owns) + " then redis.call('del', KEYS[1]) end" + advance)
	}
}

func TestLockThatIsHandedToAWaiterIsTheWaiters(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	correct := testWith(t, experiment.Anything, fairLock(""), seededWith("SET", "n", 0))
	require.Equal(t, testreport.Pass, correct.Status)
	require.NotContains(t, correct.rules(rules.Warning), "works-without-lock")

	blind := testWith(t, experiment.Anything, fairLock("true"), seededWith("SET", "n", 0))
	require.Equal(t, []string{"releases-foreign-lock"}, blind.rules(rules.Error))
	assert.Contains(t, blind.text, "EXISTS k; …; SET k token-c1 EX 10; GET k}", "a long script shows what it does to the lock")
}
