package rules_test

import (
	"time"

	"locksim/internal/fault"
)

var expiresByClientClockCases = cases{
	bugs: map[string]example{
		"client's clock is ahead": recording(func(r *recorder) {
			lease := r.connect("c1").acquire(leaseRow, 10*time.Second)
			r.inject(fault.ClockStep("c2", time.Minute))
			lease.Ended = r.now()
			r.connect("c2").acquire(leaseRow, 10*time.Second) // BUG client's clock is ahead
			r.wait(time.Second)
		}),
	},
	twins: map[string]example{
		"server's clock is ahead": recording(func(r *recorder) {
			lease := r.connect("c1").acquire(leaseRow, 10*time.Second)
			r.inject(fault.ClockStep("db", time.Minute))
			lease.Ended = r.now()
			r.connect("c2").acquire(leaseRow, 10*time.Second)
			r.wait(time.Second)
		}),
		"takeover after the TTL": recording(func(r *recorder) {
			holder := r.connect("c1")
			lease := holder.acquire(leaseRow, 10*time.Second)
			r.inject(fault.ClockStep("c2", time.Minute))
			r.inject(fault.Pause("c1", fault.GC, 11*time.Second))
			r.wait(11 * time.Second)
			lease.Ended = r.now()
			r.connect("c2").acquire(leaseRow, 10*time.Second)
			r.wait(time.Second)
			holder.write(nil)
		}),
	},
}
