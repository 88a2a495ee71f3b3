package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// writeIfHeldBy works, and then writes on condition that the lock has a given owner.
func writeIfHeldBy(p proc, owner string) {
	p.Redis("GET", "report")
	p.Sleep(time.Second)
	p.Redis("EVAL", `if redis.call("get", KEYS[1]) == ARGV[1] then redis.call("set", KEYS[2], ARGV[2]) end`, 2, key, "report", owner, p.Name())
}

// After a wait, this program asks who the leader is and takes the answer for itself. A client that
// runs alone never gets there, so only a follow-up experiment pauses it at that point.
func TestGuardByTheWrongLeaderIsNotSafe(t *testing.T) {
	t.Parallel()
	o := test(t, func(p proc) {
		leader := p.Name()
		recipe{
			acquire: func(p proc) bool {
				if setNX(p) {
					return true
				}
				if p.Sleep(2 * time.Second); !setNX(p) {
					return false
				}
				leader = p.Redis("GET", key)
				return true
			},
			work: func(p proc) { writeIfHeldBy(p, leader) },
		}.run(p)
	})
	require.Equal(t, "overwritten", o.fault(t, "pause").Data)
	for _, f := range o.Faults {
		if f.TwoHolders {
			require.NotEqual(t, "safe", f.Data, f.ID)
		}
	}
}
