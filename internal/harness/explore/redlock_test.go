package explore_test

import (
	"crypto/sha1"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models/redis"
)

// inTurn is an unmarked Redlock that asks all three servers, one after another.
type inTurn struct {
	quorum int
	// ownTokens gives each server another token.
	ownTokens bool
	// loadsScript makes the first request to a server fail with NOSCRIPT.
	loadsScript bool
	// skipsValidity leaves out the check of the elapsed time.
	skipsValidity bool
}

func (l inTurn) run(p proc) {
	servers, votes, began := []string{"r1", "r2", "r3"}, 0, p.Monotonic()
	token := func(server string) string {
		if l.ownTokens {
			return p.Name() + server
		}
		return p.Name()
	}
	for _, server := range servers {
		if l.vote(p, server, token(server)) == "OK" {
			votes++
		}
	}
	if votes >= l.quorum && (l.skipsValidity || p.Monotonic()-began < 8*time.Second) {
		recipe.Write(p)
	}
	for _, server := range servers {
		p.RedisAt(server, "EVAL", recipe.DeleteIfOwner, 1, recipe.Key, token(server))
	}
}

func (l inTurn) vote(p proc, server, token string) string {
	if !l.loadsScript {
		return p.RedisAt(server, "SET", recipe.Key, token, "NX", "PX", 10000)
	}
	const script = `return redis.call("set", KEYS[1], ARGV[1], "NX", "PX", 10000)`
	sum := fmt.Sprintf("%x", sha1.Sum([]byte(script)))
	if reply := p.RedisAt(server, "EVALSHA", sum, 1, recipe.Key, token); reply != guesttest.Failed {
		return reply
	}
	p.RedisAt(server, "SCRIPT", "LOAD", script)
	return p.RedisAt(server, "EVALSHA", sum, 1, recipe.Key, token)
}

func TestRedlockThatAsksInTurn(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	three := on(redis.Redlock{Nodes: 3})
	for _, lock := range []inTurn{{quorum: 2}, {quorum: 2, ownTokens: true, loadsScript: true}} {
		correct := test(t, lock.run, three)
		require.Equal(t, testreport.Pass, correct.Status)
		require.Empty(t, correct.Findings)
		require.Equal(t, "overwritten", correct.fault(t, "pause").Data)

		minority, hasty := lock, lock
		minority.quorum, hasty.skipsValidity = 1, true
		require.Contains(t, test(t, minority.run, three).rules(rules.Error), "works-without-lock")
		require.Equal(t, []string{"expired-on-arrival"}, test(t, hasty.run, three).rules(rules.Warning))
	}
}

// Without a timeout and a check of the elapsed time, a client takes expired votes for a lock.
func TestRedlockThatWaitsForAHungServer(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for timeout, twoHolders := range map[time.Duration]bool{time.Hour: true, time.Second: false} {
		job := drawnJob{ttl: 2 * time.Minute, timeout: timeout, waits: 5, steps: []string{"renew", "work", "post"}, careless: true, servers: 3}
		o := test(t, nil, func(target *runner.Target) { *target = job.target() })
		require.Equal(t, twoHolders, o.fault(t, "hang").TwoHolders, timeout)
	}
}

// After a partition, TCP delivers the votes and the releases of a failed attempt in the middle of the next one's hold.
func TestRedlockWithOneTokenForAllAttempts(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := drawnJob{ttl: 5 * time.Second, timeout: time.Second, waits: 5, unmarked: true, servers: 3}
	testSteps := func(steps string) outcome {
		job.steps = strings.Fields(steps)
		return test(t, nil, func(target *runner.Target) { *target = job.target() })
	}
	require.Empty(t, testSteps("renew work read renew work write held? post").Findings, "it keeps a majority to the end")

	o := testSteps("read work work work work write")
	require.Equal(t, []string{"overlap-after-fault"}, o.rules(rules.Error))
	require.Contains(t, o.text, "make a new token for each acquire and each retry")
}
