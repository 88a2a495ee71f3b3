package dump_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/postgres/dump"
)

func TestWhatIsLeftOut(t *testing.T) {
	const quoted = `CREATE FUNCTION f() AS $a$ ; DROP DATABASE x; $$ \connect y $a$; SELECT ';CREATE DATABASE y;', E'\';', "a;b", a$b$;`
	for script, want := range map[string]string{
		"\\restrict abc\nCREATE DATABASE shop;\n\\connect shop\nSELECT 1":                       "SELECT 1",
		`ALTER TABLE a OWNER TO "the shop"; GRANT ALL ON DATABASE x TO y; GRANT ALL ON a TO y;`: "GRANT ALL ON a TO y;",
		`ALTER DATABASE "a b" SET x TO 1; ALTER DATABASE a OWNER TO b;`:                         "ALTER DATABASE db SET x TO 1;",
		"ALTER TABLE ONLY a DROP CONSTRAINT b; DROP TABLE a; CREATE TABLE a (); DROP TABLE a;":  "CREATE TABLE a (); DROP TABLE a;",
		"DROP SCHEMA public; SET transaction_timeout = 0; -- DROP\nSET a = 1;":                  "DROP SCHEMA public; SET a = 1;",
		quoted: quoted,
	} {
		parts, err := dump.Parse(script, "db")
		require.NoError(t, err)
		require.Len(t, parts, 1)
		require.Equal(t, want, strings.Join(strings.Fields(parts[0].SQL), " "))
		require.Equal(t, strings.Count(script, "\n"), strings.Count(parts[0].SQL, "\n"), "lines keep their numbers")
	}
}

func TestCopy(t *testing.T) {
	parts, err := dump.Parse("SELECT 1;\nCOPY a (b) FROM stdin;\nit's;\n\\N\n\\.\nCOPY c FROM stdin;\n\\.\n\nSELECT 2;", "db")
	require.NoError(t, err)
	require.Equal(t, []dump.Part{
		{Line: 1, SQL: " SELECT 1; \nCOPY a (b) FROM stdin;", Copies: true, Data: "it's;\n\\N\n"},
		{Line: 5, SQL: " \nCOPY c FROM stdin;", Copies: true},
		{Line: 7, SQL: " \n\nSELECT 2; "},
	}, parts)
}

func TestBadScripts(t *testing.T) {
	for script, want := range map[string]string{
		"SELECT 1;\n\\i other.sql":  `line 2: \i other.sql is a command of psql`,
		"\nCOPY a FROM stdin;\n1\n": "line 2: the data of COPY does not end",
	} {
		_, err := dump.Parse(script, "db")
		require.ErrorContains(t, err, want)
	}
}
