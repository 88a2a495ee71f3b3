package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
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

// Two pollers that both find the job open insert its mail twice, with different IDs and times.
func TestRowThatAPollerInsertsAgainIsARepeat(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, done bool); INSERT INTO jobs VALUES (7, false);
		CREATE TABLE mails (id serial PRIMARY KEY, job int, sent timestamptz DEFAULT now())`}
	poller := func(look string) runner.Target {
		target := deployed(t, targetOf(t, func(s *session) {
			for ; ; s.Sleep(time.Minute) {
				if s.do("%s", look) == "7" {
					s.do("INSERT INTO mails (job) VALUES (7)")
					s.do("UPDATE jobs SET done = true WHERE id = 7")
				}
			}
		}), db)
		target.Once = evidence.Patterns{"mails/*"}
		return target
	}
	firstBug(t, poller("SELECT id FROM jobs WHERE NOT done"), "everyday", first).requireErrors(t, "repeated-effect")
	require.Empty(t, firstBug(t, poller("UPDATE jobs SET done = true WHERE NOT done RETURNING id"), "everyday", first).Findings)
}
