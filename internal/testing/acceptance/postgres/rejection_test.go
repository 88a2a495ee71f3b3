package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStatementThatFailsWithoutAFaultIsNamed(t *testing.T) {
	t.Parallel()
	for statement, named := range map[string]bool{"SELECT 1 / 0": true, "SELECT 1 / 1": false} {
		job := script("SELECT pg_advisory_lock(1)", "WORK", "SELECT pg_advisory_unlock(1)", statement)
		gaps := fmt.Sprint(firstBug(t, targetOf(t, job), "pauses", first).NotTested)
		assert.Equal(t, named, strings.Contains(gaps, "behind a statement that fails"), gaps)
	}
}
