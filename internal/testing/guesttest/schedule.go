package guesttest

import (
	"testing"

	"locksim/internal/fault"
)

// Schedule parses the faults of a test case, one from each line.
func Schedule(t testing.TB, lines ...string) fault.Schedule {
	t.Helper()
	schedule := make(fault.Schedule, len(lines))
	for i, line := range lines {
		if err := schedule[i].UnmarshalText([]byte(line)); err != nil {
			t.Fatal(err)
		}
	}
	return schedule
}
