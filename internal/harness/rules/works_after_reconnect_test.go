package rules_test

import (
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

var worksAfterReconnectCases = cases{
	bugs: map[string]example{
		"silent reconnect": recording(func(r *recorder) {
			loseConnection(r, r.connect("c1").acquire(sessionLock, 0))
			fresh := r.connect("c1")
			fresh.write(fresh.read()) // BUG silent reconnect
		}),
		"outlasts the standoff": recording(func(r *recorder) {
			fresh := reconnectAfterStandoff(r, 5*time.Second)
			fresh.write(fresh.read()) // BUG outlasts the standoff
		}),
	},
	twins: map[string]example{
		"acquires again": recording(func(r *recorder) {
			loseConnection(r, r.connect("c1").acquire(sessionLock, 0))
			fresh := r.connect("c1")
			fresh.acquire(sessionLock, 0)
			fresh.write(fresh.read())
		}),
		"stops within the standoff": recording(func(r *recorder) {
			fresh := reconnectAfterStandoff(r, 2*time.Second)
			fresh.write(fresh.read())
		}),
		"older connection shows no loss": recording(func(r *recorder) {
			older := r.connect("c1")
			loseConnection(r, r.connect("c1").acquire(sessionLock, 0))
			older.write(older.read())
		}),
	},
}

func loseConnection(r *recorder, lock *evidence.Claim) {
	r.inject(fault.Reset(lock.Client(), "db"))
	lock.Ended = r.now()
}

// reconnectAfterStandoff lets a holder wait for 5 s before it works, lose its connection, and open another after some time.
func reconnectAfterStandoff(r *recorder, outage time.Duration) *conn {
	first := r.connect("c1")
	lock := first.acquire(sessionLock, 0)
	r.wait(5 * time.Second)
	first.write(first.read())
	r.LearnStandoff(r.Log)
	loseConnection(r, lock)
	r.wait(outage)
	return r.connect("c1")
}
