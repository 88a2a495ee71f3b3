//go:build mysql

package mysqltest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
)

func TestTruncateDeletesEachRowAndIsUndone(t *testing.T) {
	replies, log := converse(t,
		[]string{"DELETE FROM accounts WHERE id = 2", "INSERT INTO accounts VALUES (3, 0)", "TRUNCATE TABLE app.accounts"})
	require.Equal(t, []string{"1@0", "1@0", "0@0"}, replies[0])
	require.Empty(t, log.Unsupported)
	truncate := log.Requests[len(log.Requests)-1]
	require.True(t, truncate.Has(evidence.Write))
	require.Equal(t, []string{"accounts/1", "accounts/3"}, truncate.Keys)

	for range 2 {
		replies, _ = converse(t, []string{"SELECT count(*) FROM accounts", "TRUNCATE accounts"})
		require.Equal(t, "2@0", replies[0][0])
	}
}

func TestRebuildAtEachStartWipesNoOtherCopy(t *testing.T) {
	pinned.Only(t)
	program := guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		s.try("DROP TABLE IF EXISTS shelf")
		s.try("CREATE TABLE shelf (id int PRIMARY KEY, items int)")
		p.Log(s.try("INSERT INTO shelf VALUES (1, 10)"))
		s.try("UPDATE shelf SET items = items - 1")
		p.Log(s.try("SELECT items FROM shelf"))
	})
	target := targetOf(t, process.Program{Path: "job", Runtime: program}, "testdata/schema.sql")
	target = explore.Prepare(t.Context(), target, explore.Options{})
	_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0, time.Second}}, 0)
	require.Empty(t, log.Unsupported)
	require.Equal(t, []string{"1", "8"}, log.Processes[1].Output)
}
