package rules_test

import (
	"time"

	"locksim/internal/fault"
)

var sharedSessionCases = cases{
	bugs: map[string]example{
		"second thread": recording(func(r *recorder) {
			lease := r.connect("c1").acquire(libraryLease, 10*time.Second)
			r.connect("c1").adopt(lease) // BUG second thread
		}),
	},
	twins: map[string]example{
		"same thread again": recording(func(r *recorder) {
			c := r.connect("c1")
			c.adopt(c.acquire(libraryLease, 10*time.Second))
		}),
		"retry after a fault": recording(func(r *recorder) {
			lease := r.connect("c1").acquire(libraryLease, 10*time.Second)
			r.inject(fault.Reset("c1", "db"))
			r.connect("c1").adopt(lease)
		}),
	},
}
