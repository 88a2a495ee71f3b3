package rules_test

import (
	"time"

	"locksim/internal/harness/evidence"
)

var outlivesLeaseCases = cases{
	bugs: map[string]example{
		"no renewal for a TTL": recording(func(r *recorder) {
			c := r.connect("c1")
			c.acquire(libraryLease, 10*time.Second)
			r.wait(12 * time.Second)
			c.write(nil) // BUG no renewal for a TTL
		}),
		"release by the library": recording(func(r *recorder) {
			c := r.connect("c1")
			lease := c.acquire(libraryLease, 10*time.Second)
			c.release(lease)
			c.Holds[0].To = evidence.Moment{} // The program has not noticed.
			r.wait(time.Second)
			c.write(nil) // BUG release by the library
		}),
	},
	twins: map[string]example{
		"renewed in time": recording(func(r *recorder) {
			c := r.connect("c1")
			lease := c.acquire(libraryLease, 10*time.Second)
			r.wait(6 * time.Second)
			c.renew(lease)
			r.wait(6 * time.Second)
			c.write(nil)
		}),
		"not told yet": recording(func(r *recorder) {
			c := r.connect("c1")
			c.acquire(libraryLease, 10*time.Second)
			r.wait(10*time.Second + libraryLease.NoticeDelay)
			c.write(nil)
		}),
		"no library to tell it": recording(func(r *recorder) {
			c := r.connect("c1")
			c.acquire(leaseRow, 10*time.Second)
			r.wait(12 * time.Second)
			c.write(nil)
		}),
	},
}
