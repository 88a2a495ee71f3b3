package explore_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// writeIfHeldBy works, and then writes on condition that the lock has a given owner.
func writeIfHeldBy(p proc, owner string) {
	p.Redis("GET", "report")
	p.Sleep(time.Second)
	p.Redis("EVAL", `if redis.call("get", KEYS[1]) == ARGV[1] then redis.call("set", KEYS[2], ARGV[2]) end`,
		2, recipe.Key, "report", owner, p.Name())
}

// After a wait, this program asks who the leader is and takes the answer for itself. A client that
// runs alone never gets there, so only a follow-up experiment pauses it at that point.
func TestGuardByTheWrongLeaderIsNotSafe(t *testing.T) {
	t.Parallel()
	o := test(t, func(p proc) {
		leader := p.Name()
		recipe.Job{
			Acquire: func(p proc) bool {
				if recipe.SetNX(p) {
					return true
				}
				if p.Sleep(2 * time.Second); !recipe.SetNX(p) {
					return false
				}
				leader = p.Redis("GET", recipe.Key)
				return true
			},
			Work: func(p proc) { writeIfHeldBy(p, leader) },
		}.Run(p)
	})
	require.Equal(t, "overwritten", o.fault(t, "pause").Data)
	for _, f := range o.Faults {
		if f.TwoHolders {
			require.NotEqual(t, "safe", f.Data, f.ID)
		}
	}
}

// The first write is refused for a client that has lost the lock. That says nothing about the second.
func TestAGuardOnOneWriteDoesNotCoverAnother(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const ifHeld = `if redis.call("get", KEYS[1]) == ARGV[1] then redis.call("rpush", KEYS[2], ARGV[1]) end`
	push := func(p proc) { p.Redis("EVAL", ifHeld, 2, recipe.Key, "log", p.Name()) }
	dataAfterPause := func(second func(proc)) string {
		return test(t, recipe.Job{Work: func(p proc) {
			push(p)
			p.Sleep(time.Second)
			second(p)
		}}.Run).fault(t, "pause").Data
	}
	require.Equal(t, "safe", dataAfterPause(push))
	require.Equal(t, "at risk", dataAfterPause(func(p proc) { p.Redis("RPUSH", "log", p.Name()) }))
	require.Equal(t, "at risk", dataAfterPause(func(p proc) { p.Redis("RPOP", "log") }))
	require.Equal(t, "at risk", dataAfterPause(func(p proc) { p.Redis("INCRBY", "balance", 100) }))
}

// The store refuses a write only if a rival comes between it and the read just before it.
func TestSwapAfterANewReadDoesNotGuardAnOldValue(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const swap = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], ARGV[2]) end`
	for name, c := range map[string]struct {
		value func(p proc, began, version int64) string
		want  string
	}{
		"its name":           {func(p proc, _, _ int64) string { return "0," + p.Name() }, "at risk"},
		"an old measurement": {func(_ proc, began, n int64) string { return fmt.Sprint(n+1, ",", began) }, "at risk"},
		"a count":            {func(p proc, _, n int64) string { return fmt.Sprint(n+1, ",", p.Name()) }, "safe"},
		"a new time":         {func(p proc, _, n int64) string { return fmt.Sprint(n+1, ",", p.Wall().Milliseconds()) }, "safe"},
	} {
		o := testWith(t, experiment.Pauses, recipe.Job{Work: func(p proc) {
			began := p.Wall().Milliseconds()
			p.Sleep(time.Second)
			old := p.Redis("GET", "report")
			if version, _, found := strings.Cut(old, ","); found {
				p.Redis("EVAL", swap, 1, "report", old, c.value(p, began, numberIn(version)))
			}
		}}.Run, seededWith("SET", "report", "0,"))
		require.Equal(t, c.want, o.fault(t, "pause").Data, name)
		require.Equal(t, c.want != "safe", strings.Contains(o.text, "a stale write that follows a new read"), name)
	}
}

func TestLostUpdateUnderASharedLockNamesTheSharing(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := recipe.Job{Acquire: recipe.Enter(2), Work: recipe.Increment, Release: recipe.Leave, Fields: "permits=2"}
	o := testWith(t, experiment.Everyday, job.Run)
	require.Equal(t, []string{"lost-update"}, o.rules(rules.Error))
	require.Contains(t, o.text, "as it does with a shared lock or a semaphore")
	require.Contains(t, o.text, "take an exclusive lock")
}

// No fault hits the second holder, but it gives up only because the first one's late write has spoiled its own.
func TestLeaseLeftAfterAFormerHoldersWriteIsAWarning(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const swap = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], ARGV[2]) end`
	o := testWith(t, experiment.Pauses, func(p proc) {
		if !recipe.SetNX(p) {
			return
		}
		old := p.Redis("GET", "total")
		if p.Sleep(time.Second); p.Redis("EVAL", swap, 1, "total", old, numberIn(old)+1) == "OK" {
			recipe.Unlock(p)
		}
	}, seededWith("SET", "total", 0))
	require.Empty(t, o.rules(rules.Error))
	require.Contains(t, o.rules(rules.Warning), "stranded-lock")
}

// A Redis without persistence forgets the counter with the lock, so the next holder's token is no higher than the stale one's.
func TestFenceDoesNotOutlastItsCounter(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const (
		acquire = `if redis.call("set", KEYS[1], ARGV[1], "NX", "PX", 10000) then return redis.call("incr", KEYS[2]) end`
		fenced  = `if tonumber(ARGV[1]) >= tonumber(redis.call("get", KEYS[1]) or 0) then
			redis.call("set", KEYS[1], ARGV[1]) return redis.call("set", KEYS[2], ARGV[2]) end`
	)
	o := test(t, func(p proc) {
		token := p.Redis("EVAL", acquire, 2, recipe.Key, "tokens", p.Name())
		if numberIn(token) > 0 {
			p.Sleep(time.Second)
			p.Redis("EVAL", fenced, 2, "fence", "report", token, p.Name())
			recipe.Unlock(p)
		}
	})
	require.Equal(t, "safe", o.fault(t, "pause").Data)
	require.Empty(t, o.fault(t, "pause").TokenTwice)
	require.NotEqual(t, "safe", o.fault(t, "restart").Data)
	require.Contains(t, o.fault(t, "restart").TokenTwice, "both get 1 from tokens")
	require.Contains(t, o.text, "counter of the tokens must not have a TTL")
}
