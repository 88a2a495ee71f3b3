//go:build mysql

package mysqltest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
)

// On MySQL 8.4 the first kind never sees a job that is added after an empty round.
func TestPollerThatKeepsItsSnapshotIsInconclusive(t *testing.T) {
	pinned.Only(t)
	db := database.MySQL{Schema: "CREATE TABLE jobs (id int PRIMARY KEY, done int); INSERT INTO jobs VALUES (1, 0)"}
	for _, c := range []struct {
		level, suffix, afterEmpty string
		isFrozen                  bool
	}{
		{"REPEATABLE READ", "", "DO 1", true},
		{"REPEATABLE READ", "", "ROLLBACK", false},
		{"REPEATABLE READ", "FOR UPDATE SKIP LOCKED", "DO 1", false},
		{"READ COMMITTED", "", "DO 1", false},
	} {
		job := guesttest.Program(func(p *guesttest.Process) {
			s := connect(p)
			s.try("SET SESSION TRANSACTION ISOLATION LEVEL %s", c.level)
			for s.try("SET autocommit = 0"); s.try("SELECT GET_LOCK('jobs', 30)") == "1"; p.Sleep(30 * time.Second) {
				if s.try("SELECT id FROM jobs WHERE done = 0 %s", c.suffix) == "1" {
					s.try("UPDATE jobs SET done = 1 WHERE id = 1")
					s.try("COMMIT")
				} else {
					s.try("%s", c.afterEmpty)
				}
				s.try("SELECT RELEASE_LOCK('jobs')")
			}
		})
		target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "job", Runtime: job})
		isNamed := func(gap runner.Gap) bool {
			return gap.Blocking && strings.Contains(gap.Reason, "never ends its transaction")
		}
		require.Equal(t, c.isFrozen, slices.ContainsFunc(test(t, target, "everyday", "1").NotTested, isNamed), "%+v", c)
	}
}
