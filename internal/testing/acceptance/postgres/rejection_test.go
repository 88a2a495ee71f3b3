package postgres

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestStatementThatFailsWithoutAFaultIsNamed(t *testing.T) {
	t.Parallel()
	const raises = "DO $$ BEGIN RAISE unique_violation; END $$"
	for _, c := range []struct {
		statements []string
		blocking   []bool
	}{
		{[]string{"SELECT 1 / 1"}, nil},
		{[]string{raises}, []bool{false}},
		{[]string{raises, "SELECT 1 / 0"}, []bool{true}},
	} {
		job := func(s *session) {
			script("SELECT pg_advisory_lock(1)", "WORK", "SELECT pg_advisory_unlock(1)")(s)
			for _, statement := range c.statements {
				s.try("%s", statement)
			}
		}
		var blocking []bool
		for _, gap := range firstBug(t, targetOf(t, job), "pauses", first).NotTested {
			if strings.Contains(gap.What, "behind a statement that fails") {
				blocking = append(blocking, gap.Blocking)
			}
		}
		assert.Equal(t, c.blocking, blocking, c.statements)
	}
}

// asyncpg never recovers a connection whose BEGIN has failed, and a server that is out of space or locks does not fail that.
func TestLastingErrorsSpareABareBegin(t *testing.T) {
	t.Parallel()
	for option, want := range map[string][]bool{"sql-spared-begin": {true, false, true}, "": {true, true, true}} {
		var failed []bool
		target := targetOf(t, func(s *session) {
			s.Sleep(2 * time.Second)
			for _, statement := range []string{"SELECT 1", "BEGIN;", "BEGIN; SELECT 1"} {
				if s.Name() == "c1" {
					failed = append(failed, strings.HasPrefix(s.try("%s", statement), "error"))
				}
			}
		})
		target.Program.Protocol = strings.Fields(option)
		run(t, target, 0, "at 1s error-reply postgres>c1 10s")
		assert.Equal(t, want, failed, option)
	}
}
