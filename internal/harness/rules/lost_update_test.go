package rules_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var lostUpdateCases = cases{
	bugs: map[string]example{
		"read before the lock": program{main: readsEarly("balance", overwriteBalance)},
		"read by another thread": program{main: func(p proc) {
			p.Background = true
			p.Redis("HGET", "account", "balance") // BUG read by another thread
			p.Background = false
			recipe.Job{Retries: 3, Work: overwriteBalance}.Run(p)
		}},
		"SELECT then UPDATE": recording(func(r *recorder) {
			first, second := r.connect("c1"), r.connect("c2")
			read := first.read()
			second.write(second.read())
			first.write(read) // BUG SELECT then UPDATE
		}),
	},
	twins: map[string]example{
		"read of another field":      program{main: readsEarly("currency", overwriteBalance)},
		"second read under the lock": program{main: readsEarly("balance", recipe.Increment)},
		"serial transactions": recording(func(r *recorder) {
			first, second := r.connect("c1"), r.connect("c2")
			second.write(second.read())
			first.write(first.read())
		}),
	},
}

// readsEarly returns a job that reads a field before it acquires the lock.
func readsEarly(field string, work func(proc)) guesttest.Program {
	return func(p proc) {
		p.Redis("HGET", "account", field) // BUG read before the lock
		recipe.Job{Retries: 3, Work: work}.Run(p)
	}
}

func overwriteBalance(p proc) {
	p.Sleep(time.Second)
	p.Redis("HSET", "account", "balance", 1)
}

func TestLostUpdateNamesAReleaseBeforeTheCommit(t *testing.T) {
	t.Parallel()
	r := &recorder{Run: judge.Run{Log: &evidence.Log{Processes: []*evidence.Process{{Name: "c1"}, {Name: "c2"}}},
		Baseline: &judge.Baseline{LockKeys: evidence.Patterns{lockKey}}}}
	first, second := r.connect("c1"), r.connect("c2")
	lease := first.acquire(leaseRow, 10*time.Second)
	missed := first.write(first.read())
	first.release(lease)
	second.acquire(leaseRow, 10*time.Second)
	read := second.read()
	missed.CommittedBy = first.send("commit", "")
	second.write(read).Effects[0].Basis.Outdated = true

	found := rules.Explain(&r.Run, judge.Judge(&r.Run))
	require.Equal(t, "lost-update", found[0].Rule.Name)
	require.Same(t, lease.EndedBy, found[0].Related)
	require.Contains(t, found[0].Fix, "commit, then release")
}
