package explore_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

func TestBlindWriteRulesOutAPassOnlyIfALockMayHaveBeenMissed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(order func(p proc, number string)) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, _ string) bool {
			number := p.Redis("INCR", "orders")
			if number != "" {
				order(p, number)
			}
			return number != ""
		}), requesting("POST /buy/ann"))
	}
	own := race(func(p proc, number string) { p.Redis("SET", "order:"+number, "paid") })
	require.Equal(t, testreport.Pass, own.Status, own.text)
	require.NotContains(t, own.fault(t, "contention").Assumptions, "the last writer may win")

	shared := race(func(p proc, _ string) { p.Redis("SET", "buyer", "ann") })
	require.Equal(t, testreport.Pass, shared.Status, shared.text)
	require.Contains(t, shared.fault(t, "contention").Assumptions, "the last writer may win")

	require.NotEqual(t, testreport.Pass, race(func(p proc, number string) {
		p.Redis("SET", "order:"+number, "paid")
		p.Redis("SET", "latest", number)
	}).Status, "its value is not compared")
	require.NotEqual(t, testreport.Pass, race(func(p proc, _ string) {
		p.Redis("SET", "buyer", "ann")
		p.Redis("SET", "address", "Rome")
	}).Status, "other callers could mix the two")
	require.NotEqual(t, testreport.Pass, race(func(p proc, _ string) {
		p.Redis("GET", "serving")
		p.Redis("SET", "buyer", "ann")
		p.Redis("INCR", "serving")
	}).Status, "it may be a ticket lock")
}

func TestMirrorOfACounterIsNoGeneratedID(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(store ...any) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, _ string) bool {
			likes := p.Redis("INCR", "likes")
			return likes != "" && p.Redis(append(slices.Clip(store), likes)...) != ""
		}), requesting("POST /buy/ann"), seededWith("HSET", "post", "likes", 0))
	}
	require.Equal(t, testreport.Fail, race("HSET", "post", "likes").Status)
	require.Empty(t, race("EVAL", `if tonumber(redis.call("HGET", KEYS[1], "likes")) < tonumber(ARGV[1]) then
		redis.call("HSET", KEYS[1], "likes", ARGV[1]) end return 1`, 1, "post").Findings)
}

func TestRateCounterIsNeitherAnOwnerNorWork(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(work ...any) outcome {
		return testWith(t, experiment.Everyday, forUsers(func(p proc, _ string) bool {
			const count = `redis.call("INCR", KEYS[1]) return redis.call("EXPIRE", KEYS[1], 60)`
			return p.Redis("EVAL", count, 1, "calls") != "" && p.Redis(work...) != ""
		}), requesting("POST /buy/1"))
	}
	require.Equal(t, testreport.Pass, race("DECR", "stock").Status)
	require.Contains(t, race("SET", "report", "new").text, "writes without a read")
}
