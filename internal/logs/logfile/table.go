package logfile

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// maxTitleLines is how many lines may precede the header of a table.
const maxTitleLines = 20

// table describes a CSV or TSV file.
type table struct {
	separator rune
	// headerLine is the line of the column names, from 1.
	headerLine int
	columns    []string
}

func findTable(head string, isColumn func(string) bool) (table, bool) {
	number := 0
	for line := range strings.Lines(head) {
		if number++; number > maxTitleLines || strings.Contains(line, "{") {
			break
		}
		for _, separator := range ",\t;|" {
			t := table{separator: separator, headerLine: number}
			cells, err := t.reader(strings.NewReader(line)).Read()
			t.columns = trimCells(cells)
			if err == nil && len(t.columns)-len(slices.DeleteFunc(slices.Clone(t.columns), isColumn)) >= 2 {
				return t, true
			}
		}
	}
	return table{}, false
}

func (t *table) reader(r io.Reader) *csv.Reader {
	rows := csv.NewReader(r)
	rows.Comma, rows.FieldsPerRecord = t.separator, -1
	// TSV exports do not quote, so a cell may contain any quotation marks.
	rows.LazyQuotes, rows.TrimLeadingSpace = t.separator == '\t', t.separator != '\t'
	return rows
}

func trimCells(cells []string) []string {
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

func (s *scanner) scanTable(t table) error {
	for range t.headerLine {
		line, err := s.readLine()
		if err == nil && s.line < t.headerLine {
			err = s.parseLine(line)
		}
		if err != nil {
			return err
		}
	}
	in := &rowInput{Reader: s.in}
	rows := t.reader(in)
	for {
		in.rowStart = rows.InputOffset()
		cells, err := rows.Read()
		if malformed, ok := errors.AsType[*csv.ParseError](err); ok {
			s.line = t.headerLine + malformed.StartLine
			return malformed.Err // After a stray quote, no later row can be trusted.
		}
		if err != nil {
			return ignoreEOF(err)
		}
		line, _ := rows.FieldPos(0)
		s.line, s.unterminated = t.headerLine+line, in.ended
		if err := s.visitRow(&t, trimCells(cells)); err != nil {
			return err
		}
	}
}

func (s *scanner) visitRow(t *table, cells []string) error {
	if slices.Equal(cells, t.columns) || slices.Max(cells) == "" {
		return nil
	}
	r := s.newRecord(CSV, strings.Join(cells, " "))
	r.Unterminated = s.unterminated && len(cells) < len(t.columns)
	if t.separator == '\t' {
		r.Format = TSV
		if hasSwallowedRows(r.Text) {
			return csv.ErrQuote
		}
	}
	for i, cell := range cells {
		if i < len(t.columns) {
			r.Fields = append(r.Fields, Field{t.columns[i], cell})
		} else if cell != "" {
			r.Err = fmt.Errorf("the row has %d cells, but the header has %d", len(cells), len(t.columns))
		}
	}
	return s.visit(r)
}

// hasSwallowedRows reports whether a stray quote has made later rows of a TSV file part of a cell. The
// tabs of a stack trace only indent its lines.
func hasSwallowedRows(cells string) bool {
	_, rest, _ := strings.Cut(cells, "\n")
	for line := range strings.Lines(rest) {
		if strings.Contains(strings.TrimLeft(line, "\t"), "\t") {
			return true
		}
	}
	return false
}

// rowInput applies MaxRecord to the rows that encoding/csv reads.
type rowInput struct {
	io.Reader
	offset, rowStart int64
	// ended is set when the search for a line end has reached the end of the file.
	ended bool
}

func (in *rowInput) Read(p []byte) (int, error) {
	if in.offset-in.rowStart > MaxRecord {
		return 0, errTooLong
	}
	n, err := in.Reader.Read(p)
	in.offset += int64(n)
	in.ended = n == 0 && err == io.EOF
	return n, err
}
