package logfile

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/marker"
)

// Node.js and indented JSON print one object over several lines. A collector wraps or prefixes each of
// them separately, and may put the lines of other pods in between.

// openObject is an object whose closing line has not been read yet.
type openObject struct {
	// scanner reads the object as a part of its first line: it has the wrapper and number of that.
	scanner *scanner
	// lines are as they were written, and joined is their text without the prefixes.
	lines  []string
	joined strings.Builder
	// prefixWords is the length of the prefix of each line, and indent is that of the fields.
	prefixWords, indent int
}

// openObjects holds the open object of each origin.
type openObjects map[string]*openObject

// firstField matches the second line of an object, up to its key.
var firstField = regexp.MustCompile(`(^[ \t]+|[ \t]{2,})("[^"\n]*"|'[^'\n]*'|[A-Za-z_$][\w$]*) ?:(\s|["\d])`)

// Collect reports whether message, which is the value of one of r's fields, is a line of an object
// that spans several records. If it completes the object, that is visited.
func (r *Record) Collect(message string, visit Visitor) (bool, error) {
	if len(r.open) == 0 && !opensObject(message) {
		return false, nil
	}
	s := &scanner{visit: visit, wrapper: r, line: r.Line, open: r.open}
	return s.collect(message, "wrapped "+r.Origin())
}

func opensObject(line string) bool { return strings.HasSuffix(strings.TrimRight(line, " \t\r\n"), "{") }

// collectLine is Collect for a line of the file.
func (s *scanner) collectLine(line string) (bool, error) {
	if line == "" || len(s.open) == 0 && !opensObject(line) {
		return false, nil
	}
	return s.collect(line, (&Record{Text: line}).Origin())
}

func (s *scanner) collect(line, origin string) (bool, error) {
	if o := s.open[origin]; o != nil {
		belongs, closes := o.add(line)
		switch {
		case o.joined.Len() > MaxRecord:
			return true, errTooLong
		case closes:
			delete(s.open, origin)
			return true, o.parse(o.joined.String())
		case belongs:
			return true, nil
		}
		delete(s.open, origin)
		if err := o.abandon(); err != nil {
			return true, err
		}
	}
	if !opensObject(line) {
		return false, nil
	}
	o := &openObject{scanner: &scanner{visit: s.visit, wrapper: s.wrapper.clone(), line: s.line, open: s.open}, lines: []string{line}}
	o.joined.WriteString(strings.TrimRight(line, "\r\n") + "\n")
	s.open[strings.Clone(origin)] = o
	return true, nil
}

// add appends a line if it belongs to the object, and reports whether it closes it.
func (o *openObject) add(line string) (belongs, closes bool) {
	text := strings.TrimRight(marker.StripColor(line), " \t\r\n")
	if len(o.lines) == 1 {
		field := firstField.FindStringSubmatchIndex(text)
		if field == nil {
			return false, false
		}
		o.prefixWords, o.indent = len(strings.Fields(text[:field[0]])), field[3]-field[2]
	}
	for range o.prefixWords {
		text = trimBlanks(text)
		text = text[strings.IndexAny(text+" ", " \t"):]
	}
	content := trimBlanks(text)
	if len(text)-len(content) < o.indent {
		if closes = strings.HasPrefix(content, "}"); !closes {
			return false, false
		}
	}
	o.lines = append(o.lines, line)
	o.joined.WriteString(content + "\n")
	return true, closes
}

// abandon visits the lines of an object that was not closed, one by one.
func (o *openObject) abandon() error {
	for _, line := range o.lines {
		if err := o.parse(line); err != nil {
			return err
		}
		o.scanner.line++
	}
	return nil
}

// earlierError is an error in a line before the one that was read last.
type earlierError struct {
	error
	line int
}

func (e earlierError) Unwrap() error { return e.error }

func (o *openObject) parse(text string) error {
	if err := o.scanner.parseLine(text); err != nil {
		return earlierError{err, o.scanner.line}
	}
	return nil
}

// abandonAll visits the objects that are open at the end of the file.
func (s *scanner) abandonAll() error {
	for _, origin := range slices.Sorted(maps.Keys(s.open)) {
		o := s.open[origin]
		delete(s.open, origin)
		o.scanner.unterminated = s.unterminated
		if err := o.abandon(); err != nil {
			return err
		}
	}
	return nil
}

// clone returns a copy of r that outlives the visit, or nil for nil.
func (r *Record) clone() *Record {
	if r == nil {
		return nil
	}
	c := *r
	c.Fields, c.Wrapper = slices.Clone(r.Fields), r.Wrapper.clone()
	return &c
}
