package mysql

import (
	"fmt"
	"slices"
	"strconv"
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
	// The views that use other views come last.
	others, err := db.observer.query("SELECT routine_type, routine_schema, routine_name FROM information_schema.routines WHERE routine_schema " +
		ofUser + " ORDER BY 2, 3; SELECT 'VIEW', table_schema, table_name FROM information_schema.views v WHERE table_schema " + ofUser +
		" ORDER BY EXISTS (SELECT 1 FROM information_schema.view_table_usage u JOIN information_schema.views w USING (table_schema, table_name)" +
		" WHERE u.view_name = v.table_name), 2, 3; " +
		"SELECT 'EVENT', event_schema, event_name FROM information_schema.events ORDER BY 2, 3")
	if err != nil {
		return "", err
	}
	for _, object := range others {
		use(object[1])
		shown, err := db.observer.queryf("SHOW CREATE %s %s.%s", object[0], quote(object[1]), quote(object[2]))
		if err != nil {
			return "", err
		}
		mode, creation := literal(shown[0][1]), shown[0][2]
		switch object[0] {
		case "VIEW":
			mode, creation = "DEFAULT", shown[0][1]
		case "EVENT":
			creation = shown[0][3]
		}
		script = append(script, "SET sql_mode = "+mode, creation)
	}
	for _, t := range tables {
		for _, x := range t.triggers {
			use(t.Database)
			script = append(script, "SET sql_mode = "+literal(x.mode), x.creation)
		}
	}
	use(db.home)
	script = append(script, "SET sql_mode = DEFAULT")
	settings, err := db.dumpGlobals()
	if err != nil {
		return "", err
	}
	script = append(script, settings...)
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
	if db.missingEngines[t.Own] != "" {
		statements[0] = strings.Replace(statements[0], " ENGINE=InnoDB", " ENGINE="+t.Engine, 1)
	}
	for _, row := range rows {
		statements = append(statements, fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", quote(t.Own), t.columnList(), row[0]))
	}
	return statements, err
}

// dumpGlobals repeats the schema's settings with their current values, since its own statements may use its session's variables.
func (db *instance) dumpGlobals() (statements []string, err error) {
	for _, v := range db.globals {
		if v.Deferred { // It has no effect, and only has to be reported.
			statements = append(statements, "SET PERSIST_ONLY "+v.Name+" = DEFAULT")
			continue
		}
		names := literal(v.Name)
		if v.Name == "transaction" {
			names = "'transaction_isolation', 'transaction_read_only'"
		}
		rows, err := db.observer.queryf("SELECT * FROM performance_schema.global_variables WHERE variable_name IN (%s) ORDER BY 1", names)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			value := row[1]
			if _, err := strconv.ParseFloat(value, 64); err != nil {
				value = literal(value)
			}
			statements = append(statements, "SET GLOBAL "+row[0]+" = "+value)
		}
	}
	return statements, nil
}
