package postgres

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/protocol/postgres/dump"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/schemafile"
)

// unsharedSettings is the setting in which the database keeps [dump.Databases.Unshared], so that this outlasts a set-up.
const unsharedSettings = "locksim.unshared_settings"

// loadSchema runs each file with the settings of a new session.
func (db *instance) loadSchema() error {
	named := dump.Databases{}
	for i, file := range schemafile.Split(db.schema) {
		statements, err := dump.Parse(file.SQL, machine, i == 0, named)
		if err == nil {
			_, err = db.query("SET ROLE " + role)
		}
		if err == nil {
			err = db.runScript(statements)
		}
		if err == nil {
			_, err = db.query("DISCARD ALL")
		}
		if err != nil {
			return file.Locate(err)
		}
	}
	if names := named.Unshared(); len(names) > 0 {
		_, err := db.query(fmt.Sprintf("ALTER DATABASE %s SET %s = '%s'", machine, unsharedSettings, strings.Join(names, " ")))
		return err
	}
	return nil
}

var missingRole = regexp.MustCompile(`role "(.*)" does not exist$`)

// needsNoTransaction holds the errors for a statement such as CREATE INDEX CONCURRENTLY in a transaction, for the use of
// an enum's value in the one that adds it, and for a COMMIT in a procedure that is called in one.
var needsNoTransaction = []string{"25001", "55P04", "2D000"}

// runScript runs statements in one transaction, as migration tools do, or one by one, as psql does, if the server
// demands that. A dump names roles that it does not create: those are created as they turn up, with the programs' role
// as their member. Either takes another attempt, from the script's last own COMMIT.
func (db *instance) runScript(statements []dump.Statement) error {
	var roles []string
	for together := true; ; {
		committed, err := db.attempt(statements, together)
		refusal, refused := errors.AsType[*serverError](err)
		if !refused {
			return err
		}
		remedy := "ROLLBACK"
		if match := missingRole.FindStringSubmatch(refusal.Field(wire.FieldMessage)); match != nil && !slices.Contains(roles, match[1]) {
			roles = append(roles, match[1])
			remedy += `; CREATE ROLE "` + strings.ReplaceAll(match[1], `"`, `""`) + `" ROLE ` + role
		} else if together && slices.Contains(needsNoTransaction, refusal.Field(wire.FieldCode)) {
			together = false
		} else {
			return err
		}
		if _, failure := db.query(remedy); failure != nil {
			return errors.Join(err, failure)
		}
		statements = statements[committed:]
	}
}

// attempt runs statements up to the first error, and returns how many of them have been committed.
func (db *instance) attempt(statements []dump.Statement, together bool) (committed int, err error) {
	for i, s := range statements {
		if together && committed == i {
			if _, err := db.query("BEGIN"); err != nil {
				return committed, err
			}
		}
		messages := []wire.Message{wire.New(wire.Query, s.SQL)}
		if s.Copies {
			messages = append(messages, wire.Message{Type: wire.CopyData, Body: []byte(s.Data)}, wire.Message{Type: wire.CopyDone})
		}
		if _, err := db.exchange(messages...); err != nil {
			return committed, locate(err, s)
		}
		if !db.inTransaction {
			committed = i + 1
		}
	}
	_, err = db.query("COMMIT")
	return committed, err
}

// locate adds the line to the error of a statement.
func locate(err error, s dump.Statement) error {
	refusal, refused := errors.AsType[*serverError](err)
	if !refused {
		return fmt.Errorf("line %d: %w", s.Line, err)
	}
	if where := refusal.Field(wire.FieldContext); strings.HasPrefix(where, "COPY ") {
		return fmt.Errorf("%s: %w", sqldb.Shorten(where, 80), err)
	}
	if position, unknown := strconv.Atoi(refusal.Field(wire.FieldPosition)); unknown == nil {
		characters := []rune(s.SQL)
		s.Line += strings.Count(string(characters[:min(position-1, len(characters))]), "\n")
	}
	return fmt.Errorf("line %d: %w", s.Line, err)
}
