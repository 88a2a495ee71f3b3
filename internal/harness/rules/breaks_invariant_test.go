package rules_test

import "locksim/internal/harness/evidence"

var breaksInvariantCases = cases{
	bugs: map[string]example{
		"second payment": recording(func(r *recorder) {
			r.connect("c1").write(nil)
			r.connect("c2").write(nil) // BUG second payment
			checkPaidOnce(r)
		}),
	},
	twins: map[string]example{
		"one payment": recording(func(r *recorder) {
			r.connect("c1").write(nil)
			r.connect("c2").read()
			checkPaidOnce(r)
		}),
	},
}

// checkPaidOnce is the server's check, after the run, of the invariant that there is one write.
func checkPaidOnce(r *recorder) {
	var writes []*evidence.Request
	for _, q := range r.Requests {
		if q.WritesData() {
			writes = append(writes, q)
		}
	}
	if len(writes) != 1 {
		broken := evidence.Invariant{Moment: r.now(), Text: "SELECT count(*) = 1 FROM payments", LastWrite: writes[len(writes)-1]}
		r.BrokenInvariants = append(r.BrokenInvariants, broken)
	}
}
