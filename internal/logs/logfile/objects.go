package logfile

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	"olympos.io/encoding/edn"
)

// nesting finds the end of a JSON or EDN value, so that the limits apply before a parser sees it.
type nesting struct {
	depth             int
	inString, escaped bool
}

func (n *nesting) step(c byte) {
	switch {
	case n.escaped:
		n.escaped = false
	case c == '\\':
		n.escaped = true
	case c == '"':
		n.inString = !n.inString
	case n.inString:
	case c == '{' || c == '[' || c == '(':
		n.depth++
	case c == '}' || c == ']' || c == ')':
		n.depth--
	}
}

// objectLength returns the length of the object with which text starts.
func objectLength(text string) (int, error) {
	if strings.IndexByte(text, '}') == len(text)-1 && strings.IndexByte(text[1:], '{') < 0 &&
		strings.IndexByte(text, '[') < 0 && strings.IndexByte(text, '(') < 0 {
		return len(text), nil // Most lines are one flat object.
	}
	var n nesting
	for i := range len(text) {
		switch n.step(text[i]); {
		case n.depth == 0:
			return i + 1, nil
		case n.depth > MaxDepth:
			return 0, errTooDeep
		}
	}
	return len(text), errUnclosed
}

// scanDocument streams the objects of a file in which they may share or span lines.
func (s *scanner) scanDocument() error {
	s.line = 1
	for {
		next, err := s.in.Peek(1)
		if err != nil {
			return ignoreEOF(err)
		}
		switch next[0] {
		case '\n':
			s.line++
			fallthrough
		case ' ', '\t', ',', '[', ']', '(', ')':
			_, err = s.in.Discard(1)
		case '{', '#':
			err = s.scanObject()
		case ';':
			_, err = s.readLine()
		default:
			err = s.scanRestOfLine()
		}
		if err != nil {
			return err
		}
	}
}

func (s *scanner) scanRestOfLine() error {
	s.line-- // readLine counts the line again.
	text, err := s.readLine()
	if err == nil {
		err = s.parseLine(text)
	}
	s.line++
	return err
}

// scanObject reads one object, after an optional EDN tag such as #jepsen.history.Op.
func (s *scanner) scanObject() error {
	var text []byte
	var n nesting
	for opened := false; !opened || n.depth > 0; opened = opened || n.depth > 0 {
		c, err := s.in.ReadByte()
		if err == io.EOF {
			// An unclosed object that swallowed later ones is damage in the middle of the file.
			s.unterminated = !strings.Contains(string(text), "}")
			break
		}
		n.step(c)
		switch text = append(text, c); {
		case err != nil:
			return err
		case n.depth > MaxDepth:
			return errTooDeep
		case len(text) > MaxRecord:
			return errTooLong
		}
	}
	object := string(text)
	err := s.parseLine(object)
	s.line += strings.Count(object, "\n")
	return err
}

// visitObject decodes and visits the object at text[start:]. damage is what is already known to be
// wrong with it.
func (s *scanner) visitObject(text string, start int, damage error) error {
	r, object := s.newRecord(JSON, text), text[start:]
	r.Prefix, r.Err = text[:start], damage
	switch {
	case damage != nil:
		r.Unterminated = s.unterminated && !strings.Contains(object, "}")
	case strings.HasPrefix(strings.TrimSpace(object[1:]), ":"):
		r.Format, r.Err = EDN, r.addEDN(object)
	case gjson.Valid(object):
		r.addJSON("", gjson.Parse(object))
	default:
		r.Err = errors.New("the record is not valid JSON")
	}
	if complete, err := s.joinDocker(r); !complete {
		return err
	}
	return s.visit(r)
}

// addJSON adds the fields of object.
func (r *Record) addJSON(prefix string, object gjson.Result) {
	object.ForEach(func(key, value gjson.Result) bool {
		r.addValue(prefix+key.Str, value)
		return true
	})
}

func (r *Record) addValue(key string, value gjson.Result) {
	if value.Type == gjson.JSON {
		value = untyped(value)
	}
	field := Field{key, value.Raw}
	if value.Type == gjson.String || value.Type == gjson.Null {
		field.Value = value.Str
	}
	switch {
	case value.Type != gjson.JSON || len(key) > maxGroupKey:
		r.Fields = append(r.Fields, field)
	case value.IsObject():
		r.Fields = append(r.Fields, field)
		r.addJSON(key+".", value)
	case key == "attributes" || key == "resource.attributes":
		r.addPairs(key+".", value)
	default:
		r.Fields = append(r.Fields, field)
	}
}

// maxGroupKey bounds the key prefix that is copied to every field of a nested object.
const maxGroupKey = 128

func (r *Record) addEDN(object string) error {
	if strings.Count(object, "#") > MaxDepth*MaxDepth {
		return errTooDeep // Tags nest without brackets.
	}
	var values map[edn.Keyword]edn.RawMessage
	if err := edn.UnmarshalString(object, &values); err != nil {
		return fmt.Errorf("the record is not valid EDN: %w", err)
	}
	for key, raw := range values {
		value, err := ednText(strings.Trim(string(raw), " \t\n,"))
		if err != nil {
			return fmt.Errorf("%s is not valid EDN: %w", key, err)
		}
		r.Fields = append(r.Fields, Field{string(key), value})
	}
	sortFields(r.Fields)
	return nil
}

// ednText returns a scalar as plain text, and a collection as it was written.
func ednText(raw string) (text string, err error) {
	switch {
	case raw == "nil":
	case strings.HasPrefix(raw, `"`):
		err = edn.UnmarshalString(raw, &text)
	case strings.HasPrefix(raw, "#inst"):
		var instant time.Time
		err = edn.UnmarshalString(raw, &instant)
		text = instant.Format(time.RFC3339Nano)
	default:
		text = strings.TrimPrefix(raw, ":")
	}
	return text, err
}

func sortFields(fields []Field) {
	slices.SortFunc(fields, func(a, b Field) int { return strings.Compare(a.Key, b.Key) })
}
