// Package trial executes one run: it takes a [Spec] and returns a [Result] with the history
// and its four verdicts.
//
// A Spec is plain data: the lock system, the clients and their workload ([Cast]), the fault
// schedule, the latency and the seed. Scenario files and Go tests build the same Spec:
//
//	r := trial.Test(t, trial.Spec{
//		System:   Mine{TTL: 10 * time.Second},
//		Cast:     trial.Writers(2, resource.Fenced("doc")),
//		Schedule: faults.MustParse("before c1.write#1  pause c1 gc 14s"),
//	})
//	require.Equal(t, check.Kept, r.Promise.Status)
//
// This package records the clients' lock operations, so a lock under test cannot misreport
// them:
//
//   - Only the outcome of a whole exchange counts. "Refused" and "not held" become unknown if
//     an earlier request of the same operation may have taken effect, as when a retried SET NX
//     finds its own key.
//   - Errors are unknown, unless the request reached nobody.
//   - Heartbeats and loss notifications, which a lock reports through Grant.Session, are
//     recorded as renewals and as an instantaneous "not held".
//   - A reentrant acquire is a renewal, and its release promises nothing new.
//   - An invalid grant (a negative TTL, an anchor in the future) fails the run and names the
//     client.
package trial
