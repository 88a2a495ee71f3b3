package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
)

// SET TRANSACTION has no effect on later transactions, says its page in PostgreSQL's manual.
func TestRetryHasToSetItsIsolationLevelAgain(t *testing.T) {
	t.Parallel()
	verdict := func(setsAgain bool) result {
		return firstBug(t, deployed(t, targetOf(t, func(s *session) {
			fails := func(reply string) bool { return strings.HasPrefix(reply, "error") }
			for attempt := range 3 {
				if fails(s.try("BEGIN")) || (attempt == 0 || setsAgain) && fails(s.try("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")) {
					break
				}
				if n := s.try("SELECT n FROM tally WHERE id = 1"); !fails(n) && !fails(s.try("UPDATE tally SET n = %s + 1 WHERE id = 1", n)) {
					s.try("COMMIT")
					return
				}
				s.try("ROLLBACK")
			}
			s.Log("giving up")
		}), seamTables), "pauses", 0)
	}
	require.Equal(t, testreport.Pass, verdict(true).Status)
	bug := verdict(false)
	require.Equal(t, testreport.Fail, bug.Status)
	require.Equal(t, "lost-update", bug.errors()[0].Rule)
	require.Contains(t, bug.errors()[0].Detail, "c3")
}
