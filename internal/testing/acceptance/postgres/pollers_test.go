package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/runner"
)

// The manual says that now() is the start of the transaction, at every isolation level.
func TestPollerThatKeepsItsSnapshotOrTimeIsInconclusive(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		level, clock string
		isFrozen     bool
	}{
		{"REPEATABLE READ", "clock_timestamp()", true},
		{"READ COMMITTED", "now()", true},
		{"READ COMMITTED", "clock_timestamp()", false},
	} {
		target := targetOf(t, func(s *session) {
			s.try("UPDATE accounts SET balance = balance + 1 WHERE id = 1")
			for s.try("BEGIN ISOLATION LEVEL %s", c.level); ; s.Sleep(30 * time.Second) {
				s.try("SELECT id FROM accounts WHERE to_timestamp(fence) > %s", c.clock)
			}
		})
		isNamed := func(gap runner.Gap) bool {
			return gap.Blocking && strings.Contains(gap.Reason, "never ends its transaction")
		}
		require.Equal(t, c.isFrozen, slices.ContainsFunc(firstBug(t, target, "everyday", first).NotTested, isNamed), "%+v", c)
	}
}
