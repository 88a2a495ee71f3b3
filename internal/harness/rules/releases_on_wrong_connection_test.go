package rules_test

var releasesOnWrongConnectionCases = cases{
	bugs: map[string]example{
		"unlock through a pool": recording(func(r *recorder) {
			lock := r.connect("c1").acquire(sessionLock, 0)
			r.connect("c1").release(lock) // BUG unlock through a pool
		}),
	},
	twins: map[string]example{
		"pinned connection": recording(func(r *recorder) {
			c := r.connect("c1")
			c.release(c.acquire(sessionLock, 0))
		}),
	},
}
