package explore_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models/redis"
)

func TestCodeForALaterRedisIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for _, question := range [][]string{{"INFO"}, {"HELLO", "2"}, {"EVAL", "return redis.REDIS_VERSION", "0"}} {
		requireAssumed(t, "contention", "the server is Redis 7.0", func(p proc, hasOtherCode bool) {
			isLater := !strings.Contains(p.Exchange("r1:6379", resp.Strings(question...)), "7.0.")
			job := recipe.Job{}
			if isLater && hasOtherCode {
				job.Release = func(p proc) { p.Redis("DELEX", recipe.Key) }
			}
			job.Run(p)
		})
	}
}

// On Redis 8.8, a partitioned primary had connected_slaves:0 after 60 s, and such a worker got its lock beside a rival.
func TestWaitForTheConnectedReplicasIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for policy, want := range map[string]bool{
		"as connected": true, "if connected": true, "as connected, after a fixed one": true, "fixed": false, "refuses": false,
	} {
		o := test(t, func(p proc) {
			if strings.HasSuffix(policy, "a fixed one") {
				p.Redis("WAIT", 1, 100)
			}
			recipe.Job{Acquire: func(p proc) bool {
				switch isAlone := strings.Contains(p.Exchange("r1:6379", resp.Strings("INFO")), "connected_slaves:0"); {
				case isAlone && policy == "refuses":
					return false
				case isAlone && strings.HasPrefix(policy, "as connected"):
					return recipe.SetNX(p) && p.Redis("WAIT", 0, 100) != guesttest.Failed
				case isAlone && policy == "if connected":
					return recipe.SetNX(p)
				}
				return recipe.SetNX(p) && p.Redis("WAIT", 1, 100) == "1"
			}}.Run(p)
		}, on(redis.SetNX{Replicas: 1}))
		require.Equal(t, want, strings.Contains(o.text, "a Redis primary that has lost its replicas"), policy)
	}
}

// On Redis 8.8, a worker that compared the IDs as text applied 11 of 30 pipelined entries.
func TestStreamIDsThatAreRankedAsTextAreAnAssumption(t *testing.T) {
	thorough.Only(t)
	requireAssumed(t, "contention", "the entries of a stream are a millisecond apart", func(p proc, asText bool) {
		rank := func(id string) string {
			if ms, sequence, _ := strings.Cut(id, "-"); !asText {
				return fmt.Sprintf("%020s-%020s", ms, sequence)
			}
			return id
		}
		whileLocked(p, func() {
			id := p.Redis("XADD", "payments", "*", "amount", 5)
			if last := p.Redis("GET", "last"); last == "nil" || rank(id) > rank(last) {
				p.Redis("INCRBY", "balance", 5)
				p.Redis("SET", "last", id)
			}
		})
	})
}
