// Package dump turns a schema file, such as the output of pg_dump, into queries for one database
// with one owner. It does the part of psql.
package dump

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Part is one query, with any number of statements.
type Part struct {
	// Line is where it begins in the file. SQL has all line breaks of the file from there on.
	Line int
	SQL  string
	// Copies means that the last statement is COPY FROM stdin, which gets Data.
	Copies bool
	Data   string
}

// ErrArchive is the error for a dump that is not SQL.
var ErrArchive = errors.New("this is an archive of pg_dump, not SQL: convert it with pg_restore --file schema.sql ARCHIVE")

// IsArchive reports whether a file begins as pg_dump's custom or tar format does.
func IsArchive(head []byte) bool {
	return strings.HasPrefix(string(head), "PGDMP") || strings.HasPrefix(string(head), "toc.dat\x00")
}

const name = `(?:"(?:[^"]|"")+"|[^\s";]+)`

var (
	// blank is what lies between statements.
	blank = regexp.MustCompile(`^(?s:\s|--[^\n]*|/\*.*?\*/)*`)
	// lexeme is a piece of a statement inside which a semicolon means nothing, or the start of a dollar quote.
	lexeme = regexp.MustCompile(`^(?s:--[^\n]*|/\*.*?\*/|[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|\$(?:[\pL_][\pL\d_]*)?\$|[\pL\d_][\pL\d_$]*|.)`)

	ignoredCommand = regexp.MustCompile(`^\\(restrict|unrestrict|connect|c|encoding|echo|set ON_ERROR_STOP)(\s|$)`)
	copyIn         = regexp.MustCompile(`(?is)^COPY\s.*\sFROM\s+stdin\b`)
	endOfData      = regexp.MustCompile(`(?m)^\\\.$`)
	creates        = regexp.MustCompile(`(?i)^CREATE\s`)
	// cleansUp matches what pg_dump --clean begins with. An empty database has only its public schema.
	cleansUp     = regexp.MustCompile(`(?is)^(DROP\s|ALTER\s+TABLE\s.*\sDROP\s)`)
	dropsPublic  = regexp.MustCompile(`(?i)^DROP\s+SCHEMA\s+(IF\s+EXISTS\s+)?"?public\b`)
	setsDatabase = regexp.MustCompile(`(?i)^(ALTER\s+DATABASE\s+)` + name + `(\s+SET\s)`)
	// elsewhere matches what concerns other databases, owners and tablespaces. Only PostgreSQL 17 and later know transaction_timeout.
	elsewhere = regexp.MustCompile(`(?is)^((CREATE|DROP|ALTER|COMMENT\s+ON)\s+DATABASE\s|(GRANT|REVOKE)\s[\w\s,]+\sON\s+DATABASE\s|` +
		`ALTER\s.*\sOWNER\s+TO\s+` + name + `\s*;?$|SET\s+(SESSION\s+AUTHORIZATION|default_tablespace|transaction_timeout)\b)`)
)

// Parse splits a script at its COPY data, and leaves out what does not apply to the given database.
func Parse(script, database string) ([]Part, error) {
	var parts []Part
	var sql strings.Builder
	first, line, created := 1, 1, false
	consume := func(length int, replacement string) {
		breaks := strings.Count(script[:length], "\n")
		sql.WriteString(replacement + strings.Repeat("\n", max(0, breaks-strings.Count(replacement, "\n"))))
		script, line = script[length:], line+breaks
	}
	for {
		if consume(len(blank.FindString(script)), " "); script == "" {
			return append(parts, Part{Line: first, SQL: sql.String()}), nil
		}
		if script[0] == '\\' {
			command, _, _ := strings.Cut(script, "\n")
			if !ignoredCommand.MatchString(command) {
				return nil, fmt.Errorf("line %d: %.40s is a command of psql: want SQL", line, command)
			}
			consume(len(command), "")
			continue
		}
		statement := script[:statementLength(script)]
		switch {
		case setsDatabase.MatchString(statement):
			consume(len(statement), setsDatabase.ReplaceAllString(statement, "${1}"+database+"${2}"))
		case elsewhere.MatchString(statement), !created && cleansUp.MatchString(statement) && !dropsPublic.MatchString(statement):
			consume(len(statement), "")
		case copyIn.MatchString(statement):
			consume(len(statement), statement)
			_, data, _ := strings.Cut(script, "\n")
			end := endOfData.FindStringIndex(data)
			if end == nil {
				return nil, fmt.Errorf(`line %d: the data of COPY does not end: want a line with \. after it`, line)
			}
			parts = append(parts, Part{Line: first, SQL: sql.String(), Copies: true, Data: data[:end[0]]})
			consume(len(script)-len(data)+end[1], "")
			sql.Reset()
			first = line
		default:
			created = created || creates.MatchString(statement)
			consume(len(statement), statement)
		}
	}
}

// statementLength returns the length of the text up to and with the first semicolon that is not quoted.
func statementLength(script string) (length int) {
	for length < len(script) {
		piece := lexeme.FindString(script[length:])
		if length += len(piece); piece == ";" {
			break
		}
		if len(piece) > 1 && piece[0] == '$' {
			body, _, closed := strings.Cut(script[length:], piece)
			if !closed {
				return len(script)
			}
			length += len(body) + len(piece)
		}
	}
	return length
}
