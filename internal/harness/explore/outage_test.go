package explore_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models/redis"
)

// A Redis that cannot save refuses writes and serves reads. A lock that is still there may have only a moment left.
func TestLookAtTheLockIsNoRenewal(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, trustsLook := range []bool{true, false} {
		o := testWith(t, experiment.Cuts, recipe.Job{Unmarked: true, Work: func(p proc) {
			for range 4 {
				reply := p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000)
				if reply != "1" && (reply != guesttest.Failed || !trustsLook || p.Redis("GET", recipe.Key) != p.Name()) {
					p.Exit(guest.Exit{Code: 1})
				}
				p.Sleep(3 * time.Second)
				p.Post("api.example.com", "")
			}
		}}.Run)
		require.Equal(t, trustsLook, o.fault(t, "error-outage").TwoHolders)
	}
}

// The replica that takes over has no lock, so a rival gets it while the first client still waits. Only one who ignores that works.
func TestClientThatWaitsForReplicasIsNoHolderYet(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, heedsReplicas := range []bool{true, false} {
		o := testWith(t, experiment.Crashes, func(p proc) {
			if !recipe.SetNX(p) {
				return
			}
			if p.Redis("WAIT", 1, 3000) == "1" || !heedsReplicas {
				recipe.Write(p)
			}
			recipe.Unlock(p)
		}, on(redis.SetNX{Replicas: 1}))
		require.Equal(t, !heedsReplicas, o.fault(t, "failover").TwoHolders)
	}
}

func TestEvictionWithoutALockIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, evicts := range []bool{true, false} {
		o := testWith(t, experiment.Everyday, func(p proc) { p.Redis("INCR", "total") }, func(t *runner.Target) { t.Evicts = evicts })
		require.Equal(t, evicts, strings.Contains(o.text, "the eviction of data"))
	}
}

// A stamp from a server that is behind looks old to a rival with the right time. A jump during the hold would leave the stamp as it is.
func TestServerClockIsOffBeforeTheAcquire(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const acquire = `local now = ARGV[1] == "" and redis.call("time")[1] or ARGV[1]
		local since = redis.call("get", KEYS[1])
		if since and ARGV[2] - since <= 10 then return 0 end
		redis.call("set", KEYS[1], now) return now`
	for _, byServer := range []bool{true, false} {
		o := testWith(t, experiment.Clocks, func(p proc) {
			now := fmt.Sprint(int64(p.Wall() / time.Second))
			if stamp := mustRedis(p, "EVAL", acquire, 1, recipe.Key, map[bool]string{false: now}[byServer], now); stamp != "0" {
				recipe.Write(p)
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, stamp)
			}
		})
		require.Equal(t, byServer, o.fault(t, "server-clock").TwoHolders)
		require.Contains(t, o.fault(t, "drift").Bound, "drifted apart")
	}
	require.NotContains(t, testWith(t, experiment.Clocks, recipe.Job{}.Run).fault(t, "drift").Bound, "drifted apart")
}
