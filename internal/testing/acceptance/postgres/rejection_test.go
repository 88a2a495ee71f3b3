package postgres

import (
	"strings"
	"testing"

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
