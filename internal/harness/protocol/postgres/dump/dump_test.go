package dump_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/postgres/dump"
)

func texts(t *testing.T, script string, empty bool) (all []string) {
	statements, err := dump.Parse(script, "db", empty, dump.Databases{})
	require.NoError(t, err)
	for _, s := range statements {
		all = append(all, s.SQL)
	}
	return all
}

func TestWhatIsLeftOut(t *testing.T) {
	for script, want := range map[string]string{
		"\\restrict abc\nCREATE DATABASE shop;\n\\connect shop\nSELECT 1":                         "SELECT 1",
		`ALTER TABLE a OWNER TO "the shop"; GRANT ALL ON DATABASE x TO y; GRANT ALL ON a TO y;`:   "GRANT ALL ON a TO y;",
		`ALTER DATABASE "a b" SET x TO 1; ALTER DATABASE a OWNER TO b;`:                           "ALTER DATABASE db SET x TO 1;",
		"ALTER TABLE ONLY a DROP CONSTRAINT b; DROP TABLE a; CREATE TABLE a (); DROP TABLE a;":    "CREATE TABLE a (); DROP TABLE a;",
		"DROP SCHEMA public; SET transaction_timeout = 0; -- DROP\nCREATE SCHEMA public;":         "DROP SCHEMA public; CREATE SCHEMA public;",
		"CREATE USER app PASSWORD 'x'; CREATE ROLE postgres; CREATE ROLE apps;":                   "CREATE ROLE apps;",
		"CREATE SCHEMA public; SET default_with_oids = true; CREATE PROCEDURAL LANGUAGE plpgsql;": "",
	} {
		require.Equal(t, want, strings.Join(texts(t, script, true), " "))
	}
}

func TestALaterFileMayBeginWithADrop(t *testing.T) {
	require.Equal(t, []string{"ALTER TABLE a DROP b;", "DROP TABLE c;"}, texts(t, "ALTER TABLE a DROP b; DROP TABLE c;", false))
}

func TestSemicolonsThatEndNoStatement(t *testing.T) {
	statements := []string{
		`CREATE FUNCTION f() AS $a$ ; DROP DATABASE x; $$ \connect y $a$;`,
		`SELECT ';CREATE DATABASE y;', E'\';', "a;b", a$b$;`,
		"SELECT 1 /* a /* nested; */ it's; */ -- and;\n;",
		"CREATE RULE r AS ON INSERT TO a DO (NOTIFY b; NOTIFY c);",
		"CREATE FUNCTION g() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; SELECT 2; END;",
		"BEGIN;", "SELECT CASE WHEN true THEN 1 END;", "END;", "/* never closed",
	}
	require.Equal(t, statements, texts(t, strings.Join(statements, "\n"), true))
}

func TestCopy(t *testing.T) {
	statements, err := dump.Parse("SELECT 1;\nCOPY a (b) FROM stdin;\nit's;\n\\N\n\\.\nCOPY c FROM stdin;\n\\.\n\nSELECT 2;", "db", true, dump.Databases{})
	require.NoError(t, err)
	require.Equal(t, []dump.Statement{
		{Line: 1, SQL: "SELECT 1;"},
		{Line: 2, SQL: "COPY a (b) FROM stdin;", Copies: true, Data: "it's;\n\\N\n"},
		{Line: 6, SQL: "COPY c FROM stdin;", Copies: true},
		{Line: 9, SQL: "SELECT 2;"},
	}, statements)
}

func TestBadScripts(t *testing.T) {
	for script, want := range map[string]string{
		"SELECT 1;\n\\i other.sql":  `line 2: \i other.sql is a command of psql`,
		"\nCOPY a FROM stdin;\n1\n": "line 2: the data of COPY does not end",
	} {
		_, err := dump.Parse(script, "db", true, dump.Databases{})
		require.ErrorContains(t, err, want)
	}
}

func TestSettingsOfOnlySomeDatabases(t *testing.T) {
	const ledger = "ALTER DATABASE ledger SET lock_timeout = 5;\n"
	for script, want := range map[string]string{
		ledger: "",
		"\\connect postgres\nCREATE DATABASE Ledger;\n" + ledger + `\connect -reuse-previous=on "dbname='ledger'"`: "",
		ledger + `CREATE DATABASE shop; ALTER DATABASE "shop" SET lock_timeout TO 5`:                               "",

		ledger + "CREATE DATABASE shop":                                           "lock_timeout",
		ledger + `\c shop`:                                                        "lock_timeout",
		ledger + "ALTER DATABASE shop SET lock_timeout = 6":                       "lock_timeout",
		"CREATE DATABASE a; ALTER ROLE app IN DATABASE b SET App.Tenant TO 'x y'": "app.tenant",
	} {
		named := dump.Databases{}
		_, err := dump.Parse(script, "db", true, named)
		require.NoError(t, err)
		require.Equal(t, want, strings.Join(named.Unshared(), " "), script)
	}
}
