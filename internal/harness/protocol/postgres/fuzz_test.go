package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/testing/fuzzseed"
)

// A program may send any text, and it is read before the server has refused it. A leading comment changes nothing.
func FuzzStatement(f *testing.F) {
	fuzzseed.Add(f, `SELECT set_config($1::text, $2, true), pg_advisory_lock(1) FROM "a""b" WHERE c = E'\'' FOR UPDATE -- end`,
		"SET LOCAL synchronous_commit = 'off'; PREPARE TRANSACTION 'a'; LISTEN jobs; CREATE TEMP TABLE t ()",
		"DO $a$ BEGIN EXECUTE format('TABLE %I', t) INTO x; EXECUTE 'SET a.b = ''1'''; LOCK t; END $a$",
		"WITH due AS (DELETE FROM public.jobs RETURNING *) INSERT INTO t SELECT 1.5 FROM due ON CONFLICT (id) DO UPDATE SET n = t.n + 1")
	read := func(sql string) []any {
		s, tokens := statement{sql, []string{"synchronous_commit", "0"}}, sqltext.Split(sql)
		return []any{tokens.String(), tokens.Targets(), tokens.EndsTransaction(), reported(s.inputs(tokens)), s.sessionState(tokens)}
	}
	f.Fuzz(func(t *testing.T, sql string) {
		require.Equal(t, read(sql), read("/* it's; */"+sql))
	})
}
