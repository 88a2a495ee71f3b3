//go:build mysql

package mysqltest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
)

// See "Statements That Cause an Implicit Commit" in MySQL's manual.
func TestImplicitCommitIsNotCalledARelease(t *testing.T) {
	db := database.MySQL{Schema: "CREATE TABLE accounts (id int PRIMARY KEY, n int); INSERT INTO accounts VALUES (1, 0)"}
	for statement, isImplicit := range map[string]bool{"ANALYZE TABLE accounts": true, "COMMIT": false} {
		job := guesttest.Program(func(p *guesttest.Process) {
			s := connect(p)
			s.try("BEGIN")
			n := s.try("SELECT n FROM accounts WHERE id = 1 FOR UPDATE")
			s.try("%s", statement)
			p.Sleep(time.Second)
			s.try("UPDATE accounts SET n = %s + 1 WHERE id = 1", n)
			s.try("COMMIT")
		})
		target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "job", Runtime: job})
		found := test(t, target, "contention", "").Findings
		require.NotEmpty(t, found, statement)
		require.Equal(t, isImplicit, strings.Contains(found[0].Detail, "is no COMMIT"), found[0].Detail)
	}
}
