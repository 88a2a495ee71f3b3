// Package dump turns a schema file, such as the output of pg_dump, into queries for one database
// with one owner. It does the part of psql.
package dump

import (
	"fmt"
	"regexp"
	"strings"
)

// Statement is one statement of a script.
type Statement struct {
	// Line is where it begins in the file.
	Line int
	SQL  string
	// Copies means that it is COPY FROM stdin, which gets Data.
	Copies bool
	Data   string
}

const name = `(?:"(?:[^"]|"")+"|[^\s";]+)`

var (
	ignoredCommand = regexp.MustCompile(`^\\(restrict|unrestrict|connect|c|encoding|echo|set ON_ERROR_STOP)(\s|$)`)
	copyIn         = regexp.MustCompile(`(?is)^COPY\s.*\sFROM\s+stdin\b`)
	endOfData      = regexp.MustCompile(`(?m)^\\\.$`)
	creates        = regexp.MustCompile(`(?i)^CREATE\s`)
	// cleansUp matches what pg_dump --clean begins with. An empty database has only its public schema.
	cleansUp      = regexp.MustCompile(`(?is)^(DROP\s|ALTER\s+TABLE\s.*\sDROP\s)`)
	dropsPublic   = regexp.MustCompile(`(?i)^DROP\s+SCHEMA\s+(IF\s+EXISTS\s+)?"?public\b`)
	createsPublic = regexp.MustCompile(`(?i)^CREATE\s+SCHEMA\s+"?public"?\s*(AUTHORIZATION\s+` + name + `\s*)?;?$`)
	setsDatabase  = regexp.MustCompile(`(?i)^(ALTER\s+(?:(?:ROLE|USER)\s+` + name + `\s+IN\s+)?DATABASE\s+)` + name + `(\s+(?:RE)?SET\s)`)
	// elsewhere matches what concerns other databases, owners and tablespaces, and creates a role that is there. Only
	// PostgreSQL 17 and later know transaction_timeout, and only old servers need default_with_oids or have to be given PL/pgSQL.
	elsewhere = regexp.MustCompile(`(?is)^((CREATE|DROP|ALTER|COMMENT\s+ON)\s+DATABASE\s|(GRANT|REVOKE)\s[\w\s,]+\sON\s+DATABASE\s|` +
		`ALTER\s.*\sOWNER\s+TO\s+` + name + `\s*;?$|CREATE\s+(OR\s+REPLACE\s+)?(PROCEDURAL\s+)?LANGUAGE\s+"?plpgsql\b|` +
		`CREATE\s+(ROLE|USER)\s+"?(app|postgres)"?[\s;]|` +
		`SET\s+(SESSION\s+AUTHORIZATION|default_tablespace|transaction_timeout|default_with_oids)\b)`)
)

// Parse splits a script into statements, and leaves out what does not apply to the given database. If that is empty,
// so is what the script drops before it has created anything. It adds the script's own databases to named.
func Parse(script, database string, empty bool, named Databases) (statements []Statement, err error) {
	line, hasPublic := 1, true
	consume := func(length int) string {
		text := script[:length]
		script, line = script[length:], line+strings.Count(text, "\n")
		return text
	}
	for consume(blankLength(script)); script != ""; consume(blankLength(script)) {
		if script[0] == '\\' {
			command, _, _ := strings.Cut(script, "\n")
			if !ignoredCommand.MatchString(command) {
				return nil, fmt.Errorf("line %d: %.40s is a command of psql: want SQL", line, command)
			}
			named.note(consume(len(command)))
			continue
		}
		s := Statement{Line: line}
		s.SQL = consume(statementLength(script))
		named.note(s.SQL)
		switch {
		case setsDatabase.MatchString(s.SQL):
			s.SQL = setsDatabase.ReplaceAllString(s.SQL, "${1}"+database+"${2}")
		case dropsPublic.MatchString(s.SQL):
			hasPublic = false
		case elsewhere.MatchString(s.SQL), empty && cleansUp.MatchString(s.SQL), hasPublic && createsPublic.MatchString(s.SQL):
			continue
		case copyIn.MatchString(s.SQL):
			_, data, _ := strings.Cut(script, "\n")
			end := endOfData.FindStringIndex(data)
			if end == nil {
				return nil, fmt.Errorf(`line %d: the data of COPY does not end: want a line with \. after it`, line)
			}
			s.Copies, s.Data = true, data[:end[0]]
			consume(len(script) - len(data) + end[1])
		case creates.MatchString(s.SQL):
			empty = false
		}
		statements = append(statements, s)
	}
	return statements, nil
}
