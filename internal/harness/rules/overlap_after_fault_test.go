package rules_test

import (
	"time"

	"locksim/internal/fault"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var overlapAfterFaultCases = cases{
	bugs: map[string]example{"renewal dies of an error": program{profile: "everyday", job: renewsUntilError(false), needsMarkers: true}},
	twins: map[string]example{
		"renewal goes on": program{profile: "everyday", job: renewsUntilError(true)},
		"stored expiry passes before the acquire can be sent": recording(func(r *recorder) {
			r.Lease = 10 * time.Second
			r.inject(fault.Pause("c1", fault.GC, 15*time.Second))
			r.wait(18 * time.Second)
			holder := r.connect("c1")
			holder.acquire(leaseRow, time.Nanosecond)
			r.connect("c2").acquire(leaseRow, r.Lease)
			r.wait(time.Second)
			holder.write(nil)
		}),
	},
}

// renewsUntilError returns a job that works for a little longer than its TTL.
func renewsUntilError(survives bool) recipe.Job {
	return recipe.Job{Work: func(p proc) {
		renewing := true
		for range 4 {
			if p.Sleep(3 * time.Second); renewing {
				reply := p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000) // BUG renewal dies of an error
				if reply == "0" {
					return
				}
				renewing = survives || reply != guesttest.Failed
			}
		}
	}}
}
