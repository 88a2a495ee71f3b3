package sqldb

import (
	"strings"
	"testing"

	"locksim/internal/harness/evidence"

	"github.com/stretchr/testify/require"
)

func TestLongQueryIsShownWithItsCondition(t *testing.T) {
	t.Parallel()
	columns := strings.Repeat(", t.name AS t_name", 20)
	for sql, want := range map[string]string{
		"SELECT t.id" + columns + " FROM t WHERE id = 1 FOR UPDATE": "SELECT t.id, ... FROM t WHERE id = 1 FOR UPDATE",
		"SELECT id, name FROM t":                                    "SELECT id, name FROM t",
		"SELECT id, pg_advisory_lock(id)" + columns + " FROM t":     "SELECT id, pg_advisory_lock(id), t.name",
	} {
		c := &Call{Request: &evidence.Request{}, server: &Server{}}
		c.AddTokens(nil, "BEGIN")
		c.AddTokens(nil, sql)
		require.Contains(t, c.ShownText(), "BEGIN; "+want)
		require.Equal(t, Shorten("BEGIN; "+sql, maxText), c.Text, "saved runs depend on it")
	}
}
