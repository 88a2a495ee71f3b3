package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file gets back a schema that a program has built.

// progressQuery does not look at the versions of the rows of pg_class, which TRUNCATE renews too.
const progressQuery = `WITH class AS (SELECT * FROM pg_class WHERE relpersistence <> 't' AND oid >= 16384)
	SELECT sum(version::bigint), pg_snapshot_xmax(pg_current_snapshot()) FROM (
	SELECT hashtext((oid, relname, relnamespace, relrowsecurity, reloptions)::text)::text AS version FROM class
	UNION ALL SELECT a.xmin::text FROM pg_attribute a JOIN class ON class.oid = attrelid
	UNION ALL SELECT c.xmin::text FROM pg_constraint c JOIN class ON class.oid = conrelid
	UNION ALL SELECT r.xmin::text FROM pg_rewrite r JOIN class ON class.oid = ev_class
	UNION ALL SELECT xmin::text FROM pg_proc UNION ALL SELECT xmin::text FROM pg_trigger
	UNION ALL SELECT xmin::text FROM pg_enum UNION ALL SELECT xmin::text FROM pg_namespace WHERE nspname !~ '^pg_') catalog`

func (db *instance) Progress() (schema, commits string, err error) {
	rows, err := db.query(progressQuery)
	if err != nil {
		return "", "", err
	}
	return rows[0][0], rows[0][1], nil
}

// settingsQuery returns statements that restore who can log in, and the settings of the roles, the database and the server.
// pg_dump leaves them out.
const settingsQuery = `SELECT format('ALTER ROLE %I LOGIN%s;', rolname, ' CONNECTION LIMIT ' || nullif(rolconnlimit, -1)) FROM pg_roles
	WHERE rolcanlogin AND rolname NOT IN ('app', 'postgres') ORDER BY 1;
	SELECT format('SELECT pg_catalog.set_config(%L, %L, false); ALTER %s SET %s FROM CURRENT; RESET %4$s;',
		name, substr(setting, length(name) + 2), CASE setrole WHEN 0 THEN 'DATABASE postgres' ELSE 'ROLE ' || setrole::regrole END, name)
	FROM pg_db_role_setting, unnest(setconfig) setting, split_part(setting, '=', 1) name
	WHERE name <> 'role' ORDER BY setrole, setdatabase, name;
	SELECT format('ALTER SYSTEM SET %s = %L;', name, setting) FROM pg_file_settings WHERE sourcefile LIKE '%.auto.conf' ORDER BY 1`

func (db *instance) Dump() (string, error) {
	script, err := db.runPgDump()
	if err != nil {
		return "", err
	}
	settings, err := db.query(settingsQuery)
	if err != nil {
		return "", fmt.Errorf("reading the settings: %w", err)
	}
	// Comments have the server's version, and \restrict a random key.
	return dumpNoise.ReplaceAllString(script, "") + strings.Join(slices.Concat(settings...), "\n"), nil
}

var dumpNoise = regexp.MustCompile(`(?m)^(\\(un)?restrict \w+|-- Dumped (from database|by pg_dump) version .*)\n`)
