// Package logfile splits a log into records of named fields, whatever its container: JSON Lines,
// JSON arrays, logfmt, printed objects, CSV, TSV, EDN or plain text, bare or inside the wrappers that
// container runtimes and log collectors add. It knows nothing about locks.
package logfile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"

	"locksim/internal/base/textfile"
)

const (
	// MaxRecord is the size limit of a line or a multi-line record, in bytes.
	MaxRecord = 16 << 20
	// MaxDepth is the nesting limit of a record.
	MaxDepth = 100
)

var (
	errTooLong  = fmt.Errorf("the record is longer than the limit of %d MiB", MaxRecord>>20)
	errTooDeep  = fmt.Errorf("the record is nested deeper than the limit of %d levels", MaxDepth)
	errUnclosed = errors.New("the record is cut off")
)

// Format names the syntax of a record.
type Format string

// The formats.
const (
	JSON   Format = "JSON"
	EDN    Format = "EDN"
	CSV    Format = "CSV"
	TSV    Format = "TSV"
	Logfmt Format = "logfmt"
	Text   Format = "text"
)

// Field is a named value. The keys of nested objects are joined with dots, and null is empty.
type Field struct{ Key, Value string }

// Record is one entry of a log. It is valid only until the visitor returns.
type Record struct {
	// Line is the line on which the record starts, from 1.
	Line   int
	Format Format
	Fields []Field
	// Text is the record as it was written, with any prefix.
	Text string
	// Prefix is the text before a JSON or EDN record.
	Prefix string
	// Wrapper is the record in whose message this one was found, or nil.
	Wrapper *Record
	// Err says why the record could not be decoded. Fields may then be incomplete.
	Err error
	// Unterminated reports that the file ends in this record, which may have been cut short.
	Unterminated bool
	// Literals are the objects that are printed in a line of text, and OutsideLiterals is the rest of it.
	Literals        []Literal
	OutsideLiterals string

	open openObjects
}

// Get returns the value of the field with exactly this key, or "".
func (r *Record) Get(key string) string {
	for _, f := range r.Fields {
		if f.Key == key {
			return f.Value
		}
	}
	return ""
}

// Visitor receives each record. An error stops the scan.
type Visitor func(*Record) error

// scanner holds the state of one pass over a file or an embedded message.
type scanner struct {
	in      *bufio.Reader
	visit   Visitor
	wrapper *Record
	line    int
	// unterminated is set once a last line without a line end has been read.
	unterminated bool
	// record is reused for every record.
	record Record
	// partial holds, per output stream, the pieces of a line that a container runtime split.
	partial map[string][]byte
	// open is shared by all scanners of a file.
	open openObjects
}

// documentStart matches an array, an indented JSON object or EDN, whose records ignore line ends.
var documentStart = regexp.MustCompile(`^\s*(;.*\s*)*([\[(]\s*(#[\w./-]+\s*)?\{\s*[":]|\{\s*\n\s*"|(#[\w./-]+\s*)?\{:)`)

// Scan visits every record of in. A CSV or TSV header is recognized by two names for which
// isColumn is true. With an error, Scan returns the line that it had reached.
func Scan(in *textfile.Reader, isColumn func(string) bool, visit Visitor) (line int, err error) {
	s := &scanner{in: in.Reader, visit: visit, partial: map[string][]byte{}, open: openObjects{}}
	head := in.Head()
	if documentStart.MatchString(head) {
		err = s.scanDocument()
	} else if table, ok := findTable(head, isColumn); ok {
		err = s.scanTable(table)
	} else {
		err = s.scanLines()
	}
	if err == nil {
		err = s.abandonAll()
	}
	if err == nil {
		err = s.flushPartial()
	}
	if earlier, ok := errors.AsType[earlierError](err); ok {
		return earlier.line, earlier.error
	}
	return s.line, err
}

// Unwrap visits the records in message, which is the value of one of r's fields.
func (r *Record) Unwrap(message string, visit Visitor) error {
	s := &scanner{visit: visit, wrapper: r, line: r.Line, unterminated: r.Unterminated, open: r.open}
	return s.parseLine(message)
}

func (s *scanner) newRecord(format Format, text string) *Record {
	s.record = Record{Line: s.line, Format: format, Fields: s.record.Fields[:0], Text: text, Wrapper: s.wrapper, open: s.open}
	return &s.record
}

// readLine returns the next line with its line end, or io.EOF.
func (s *scanner) readLine() (string, error) {
	s.line++
	var long []byte
	for {
		chunk, err := s.in.ReadSlice('\n')
		switch {
		case len(long)+len(chunk) > MaxRecord:
			return "", errTooLong
		case err == bufio.ErrBufferFull:
			long = append(long, chunk...)
			continue
		case err == io.EOF && len(long)+len(chunk) > 0:
			s.unterminated, err = true, nil
		}
		if long != nil {
			chunk = append(long, chunk...)
		}
		return string(chunk), err
	}
}

func ignoreEOF(err error) error {
	if err == io.EOF {
		return nil
	}
	return err
}
