package rules_test

import (
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/judge"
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
