package rules_test

import (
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
	},
	twins: map[string]example{
		"acquires again": recording(func(r *recorder) {
			loseConnection(r, r.connect("c1").acquire(sessionLock, 0))
			fresh := r.connect("c1")
			fresh.acquire(sessionLock, 0)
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
