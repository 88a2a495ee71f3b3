package rules_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/fault"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
)

var staleWriteCases = cases{
	bugs: map[string]example{
		"damage without a fault": recording(func(r *recorder) {
			c := r.connect("c1")
			claim := c.acquire(sessionLock, 0)
			r.Damage = append(r.Damage, judge.DamagingWrite{Request: c.write(nil), Stale: true}) // BUG damage without a fault
			c.release(claim)
		}),
	},
	twins: map[string]example{
		"pause beyond the lease": recording(func(r *recorder) {
			c := r.connect("c1")
			c.acquire(leaseRow, time.Second)
			r.inject(fault.Pause("c1", fault.GC, time.Minute))
			r.wait(time.Minute)
			r.Damage = append(r.Damage, judge.DamagingWrite{Request: c.write(nil), Stale: true})
		}),
	},
}

func TestWriteAfterTheReleaseIsStaleUnlessItReadsAgain(t *testing.T) {
	t.Parallel()
	for readsAgain, want := range map[bool]rules.Level{false: rules.Error, true: rules.Warning} {
		found := recording(func(r *recorder) {
			c := r.connect("c1")
			if c.release(c.acquire(sessionLock, 0)); readsAgain {
				c.read()
			}
			r.Damage = append(r.Damage, judge.DamagingWrite{Request: c.write(nil), Stale: true})
		}).judge(t)
		require.Len(t, found, 1)
		require.Equal(t, want, found[0].level)
	}
}
