package mysql

import (
	"errors"
	"fmt"
	"regexp"

	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb/schemafile"
)

// allowZeroDates lets the tables of a server before 5.7, whose default allowed such dates, be created and filled.
const allowZeroDates = "SET sql_mode = replace(replace(@@sql_mode, 'NO_ZERO_IN_DATE', ''), 'NO_ZERO_DATE', '')"

// loadSchema runs each file in a session of its own, which begins in the database that the last has used.
func (db *instance) loadSchema(schema string) error {
	db.home = user
	for i, file := range schemafile.Split(schema) {
		loader, err := connectAsRoot(db.server, seedOfFile(i))
		if err != nil {
			return err
		}
		if _, err := loader.query("USE " + quote(db.home) + "; " + allowZeroDates + "; " + seedingOfRand(seedOfFile(i))); err != nil {
			return err
		}
		script := dialect.Statements(file.SQL)
		db.globals = append(db.globals, globalsIn(script)...)
		if err := db.runScript(loader, script); err != nil {
			return file.Locate(err)
		}
		rows, err := loader.query("COMMIT; SELECT coalesce(database(), 'app')")
		if err != nil {
			return err
		}
		db.home = rows[0][0]
		if err := loader.close(); err != nil {
			return err
		}
	}
	return nil
}

// endsTooEarly matches the syntax error for a statement that is not complete.
var endsTooEarly = regexp.MustCompile(`near '' at line \d+$`)

// runScript runs statements in order. Migration tools need no DELIMITER around the body of a trigger or routine, so a
// statement that the server finds incomplete is tried again together with the next.
func (db *instance) runScript(l *link, statements []dialect.Statement) error {
	const syntaxError = 1064
	for i, s := range statements {
		reply, err := l.exchange(wire.Query, wire.Command(wire.Query, s.SQL), 0)
		if err == nil && reply.Warnings > 0 {
			err = db.noteMissingEngine(l)
		}
		refusal, refused := errors.AsType[*wire.Error](err)
		if refused && refusal.Code == syntaxError && endsTooEarly.MatchString(refusal.Message) && i+1 < len(statements) {
			statements[i+1] = dialect.Statement{Line: s.Line, SQL: s.SQL + ";\n" + statements[i+1].SQL}
		} else if err != nil {
			return fmt.Errorf("line %d: %w", s.Line, err)
		}
	}
	return nil
}

// substitution matches the warnings for an engine that the server lacks. Under the sql_mode of mysqldump that is no error.
var substitution = regexp.MustCompile(`Unknown storage engine '(\w+)'.*Using storage engine \w+ for table '([^']+)'`)

func (db *instance) noteMissingEngine(l *link) error {
	warnings, err := l.query("SHOW WARNINGS")
	if match := substitution.FindStringSubmatch(fmt.Sprint(warnings)); match != nil {
		db.missingEngines[match[2]] = match[1]
	}
	return err
}
