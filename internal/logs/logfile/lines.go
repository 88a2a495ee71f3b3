package logfile

import (
	"regexp"
	"strings"

	"github.com/go-logfmt/logfmt"
	"github.com/tidwall/gjson"

	"locksim/internal/base/marker"
)

func (s *scanner) scanLines() error {
	for {
		line, err := s.readLine()
		if err != nil {
			return ignoreEOF(err)
		}
		if line, err = s.joinCRI(line); err != nil {
			return err
		}
		collected, err := s.collectLine(line)
		if !collected {
			err = s.parseLine(line)
		}
		if err != nil {
			return err
		}
	}
}

// parseLine visits each object on a line, or else the line as text.
func (s *scanner) parseLine(line string) error {
	line = strings.TrimSpace(marker.StripColor(unquoted(line)))
	for line != "" {
		start := objectStart(line)
		if start < 0 {
			return s.visitText(line)
		}
		length, err := objectLength(line[start:])
		if err == errTooDeep {
			return err
		}
		if err := s.visitObject(line[:start+length], start, err); err != nil {
			return err
		}
		line = strings.TrimLeft(line[start+length:], " \t,]")
	}
	return nil
}

// unquoted decodes a line that is one JSON string, as jq prints a field without -r.
func unquoted(line string) string {
	if text := strings.TrimSpace(line); strings.HasPrefix(text, `"`) {
		if text = strings.TrimSuffix(text, ","); gjson.Valid(text) {
			return gjson.Parse(text).Str
		}
	}
	return line
}

// objectStart returns the index of the first JSON object or EDN map in line, or -1 if there is none
// or it is the value of a field.
func objectStart(line string) int {
	for from := 0; ; {
		i := strings.IndexByte(line[from:], '{')
		if i < 0 {
			return -1
		}
		start := from + i
		from = start + 1
		if body := strings.TrimLeft(line[from:], " \t\n"); body == "" || body[0] != '"' && body[0] != ':' {
			continue
		}
		if start > 0 && (line[start-1] == '=' || strings.HasSuffix(line[:start], ": '") || strings.Count(line[:start], `"`)%2 == 1) {
			return -1
		}
		return start
	}
}

// visitText visits a line of text with the logfmt fields and the literals that it has.
func (s *scanner) visitText(line string) error {
	r := s.newRecord(Text, line)
	r.Unterminated = s.unterminated
	line = r.cutLiterals(line)
	if r.OutsideLiterals = line; !strings.Contains(line, "=") {
		return s.visit(r)
	}
	decoder := logfmt.NewDecoderSize(strings.NewReader(line), len(line)+1)
	for decoder.ScanRecord() {
		for decoder.ScanKeyval() {
			if value := decoder.Value(); value != nil {
				r.Fields = append(r.Fields, Field{string(decoder.Key()), string(value)})
			}
		}
	}
	r.Format, r.Err = Logfmt, decoder.Err()
	if (r.Err != nil || strings.Contains(line, "='")) && strings.Count(line, `"`)%2 == 0 {
		r.Fields, r.Err = looseFields(line), nil
	}
	for i := range r.Fields { // Java programs often write "a=1, b=2".
		r.Fields[i].Value = strings.TrimSuffix(r.Fields[i].Value, ",")
	}
	return s.visit(r)
}

// tightPair matches the start of a pair that follows another without a space, as in "a=1,b=2".
var tightPair = regexp.MustCompile(`[,;|](\w+=)`)

// looseFields returns the key=value pairs of a line whose prose or unquoted values are not logfmt.
func looseFields(line string) []Field {
	if !strings.ContainsAny(line, `"'`) { // A quoted value may contain such text.
		line = tightPair.ReplaceAllString(line, " $1")
	}
	pairs := marker.Fields{}
	pairs.AddText(line)
	var fields []Field
	for key, value := range pairs {
		fields = append(fields, Field{key, value})
	}
	sortFields(fields)
	return fields
}
