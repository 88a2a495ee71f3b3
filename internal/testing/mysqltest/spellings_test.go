//go:build mysql

package mysqltest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
)

// In all but the last, two copies read 0 and store 1.
func TestNoSpellingHidesALostUpdate(t *testing.T) {
	const read = "SELECT n FROM counters"
	for _, c := range []struct {
		name, read, write string
		lost              bool
	}{
		{"quoted names", `SELECT "n" FROM "counters"`, `UPDATE "counters" SET "n" = %s`, true},
		{"a part of a document", "SELECT doc->>'$.n' FROM counters", "UPDATE counters SET doc = JSON_SET(doc, '$.n', %s)", true},
		{"a fallback", read, "UPDATE counters SET n = IFNULL(%s, n)", true},
		{"a modifier", "SELECT SQL_NO_CACHE * FROM counters", "UPDATE counters SET n = %s", true},
		{"a column called set", "SELECT `set` FROM counters", "UPDATE counters SET `set` = %s", true},
		{"a column called where", "SELECT `where` FROM counters", "UPDATE counters SET `where` = %s", true},
		{"an increment", read, "UPDATE counters SET n = n + 1 + 0 * %s", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			program := load(t, "testdata/spellings.py", process.Options{Args: []string{c.read, c.write}})
			options := explore.Options{Profile: "everyday", FailFast: true, Budget: 10}
			report, err := explore.Test(t.Context(), targetOf(t, program, "testdata/spellings.sql"), options)
			require.NoError(t, err)
			require.Equal(t, c.lost, len(report.FindingsOf("lost-update")) > 0, "%+v", report.Gaps)
		})
	}
}
