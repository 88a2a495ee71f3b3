package postgres

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/trial"
)

// requestsOf runs one client that sends statements, and returns a request for each.
func requestsOf(t *testing.T, statements ...string) []*evidence.Request {
	target := targetOf(t, func(s *session) {
		for _, statement := range statements {
			s.do("%s", statement)
		}
	})
	spec, err := target.Spec(runner.Case{Starts: []time.Duration{0}})
	require.NoError(t, err)
	runner := trial.NewRunner()
	defer runner.Close()
	_, err = runner.Run(&spec)
	require.NoError(t, err)
	return process.Evidence(runner.World()).Requests[1:] // The first one connects.
}

// describeWrites lists the writes of a request with their values and flags.
func describeWrites(r *evidence.Request) string {
	flag := func(name string, set bool) string { return map[bool]string{true: " " + name}[set] }
	var writes []string
	for _, e := range r.Effects {
		if e.Kind == evidence.Write {
			flags := flag("appends", e.Appends) + flag("deletes", e.Deletes) + flag("conditional", e.Conditional)
			writes = append(writes, fmt.Sprintf("%s.%s=%s%s", e.Key, e.Field, e.Value, flags))
		}
	}
	return strings.Join(writes, ", ")
}

func TestWritesDescribeTheirValues(t *testing.T) {
	t.Parallel()
	for statement, want := range map[string]string{
		write:                                "accounts/1.balance=110",
		write + " AND balance = 100":         "accounts/1.balance=110 conditional",
		"INSERT INTO accounts VALUES (3, 7)": "accounts/3.id=3 appends, accounts/3.balance=7 appends, accounts/3.fence=0 appends",
		"DELETE FROM accounts WHERE id = 2":  "accounts/2.id= deletes, accounts/2.balance= deletes, accounts/2.fence= deletes",
	} {
		require.Equal(t, want, describeWrites(requestsOf(t, statement)[0]), statement)
	}
}

func TestUnlockOfAStackedLockLeavesItHeld(t *testing.T) {
	t.Parallel()
	const lock, unlock = "SELECT pg_advisory_lock(7)", "SELECT pg_advisory_unlock(7)"
	requests := requestsOf(t, "SELECT pg_advisory_lock(8)", lock, lock, unlock, unlock, unlock)
	var held []string
	for i, r := range requests {
		if r.StillHeld != nil {
			held = append(held, fmt.Sprint(i, " ", r.StillHeld.Key))
		}
	}
	require.Equal(t, []string{"3 advisory-lock:7"}, held)
}
