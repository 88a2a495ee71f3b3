package mysql

import (
	"fmt"
	"slices"
	"strings"
)

// Dump implements [sqldb.Instance]. It asks the server, since mysqldump is not installed with it.
func (db *instance) Dump() (string, error) {
	tables, err := db.listTables()
	if err != nil {
		return "", err
	}
	script := []string{"SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'"}
	use := func(database string) {
		script = append(script, "CREATE DATABASE IF NOT EXISTS "+quote(database), "USE "+quote(database))
	}
	for _, t := range tables {
		statements, err := db.dumpTable(t)
		if err != nil {
			return "", fmt.Errorf("dumping %s: %w", t.Path, err)
		}
		use(t.Database)
		script = append(script, statements...)
	}
	script = append(script, "SET sql_mode = DEFAULT")
	// The views that use other views come last.
	others, err := db.observer.query("SELECT routine_type, routine_schema, routine_name FROM information_schema.routines WHERE routine_schema " +
		ofUser + " ORDER BY 2, 3; SELECT 'VIEW', table_schema, table_name FROM information_schema.views v WHERE table_schema " + ofUser +
		" ORDER BY EXISTS (SELECT 1 FROM information_schema.view_table_usage u JOIN information_schema.views w USING (table_schema, table_name)" +
		" WHERE u.view_name = v.table_name), 2, 3")
	if err != nil {
		return "", err
	}
	for _, object := range others {
		use(object[1])
		shown, err := db.observer.queryf("SHOW CREATE %s %s.%s", object[0], quote(object[1]), quote(object[2]))
		if err != nil {
			return "", err
		}
		creation := shown[0][2]
		if object[0] == "VIEW" {
			creation = shown[0][1]
		}
		script = append(script, creation)
	}
	for _, t := range tables {
		for _, x := range t.triggers {
			use(t.Database)
			script = append(script, x.creation)
		}
	}
	use(db.home)
	return "DELIMITER ;;;\n" + strings.Join(script, "\n;;;\n") + "\n", nil
}

func (db *instance) dumpTable(t *table) ([]string, error) {
	shown, err := db.observer.query("SHOW CREATE TABLE " + t.fullName())
	if err != nil {
		return nil, err
	}
	var values []string
	for _, column := range t.Columns {
		format := "quote(CAST(%s AS char))"
		if slices.Contains(t.Bytes, column) {
			format = `coalesce(concat("x'", hex(CAST(%s AS binary)), "'"), 'NULL')`
		}
		values = append(values, fmt.Sprintf(format, quote(column)))
	}
	rows, err := db.observer.queryf("SELECT concat_ws(', ', %s) FROM %s", strings.Join(values, ", "), t.fullName())
	statements := []string{shown[0][1]}
	for _, row := range rows {
		statements = append(statements, fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", quote(t.Own), t.columnList(), row[0]))
	}
	return statements, err
}
