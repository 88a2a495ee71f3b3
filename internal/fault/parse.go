package fault

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// SyntaxError says where a text is wrong and what is allowed there.
type SyntaxError struct {
	Line, Column int // from 1; columns count bytes
	Got, Wanted  string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.What())
}

// What returns the error without its place.
func (e *SyntaxError) What() string {
	if e.Got == "" {
		return "unexpected end of line: want " + e.Wanted
	}
	return fmt.Sprintf("there is %.200q: want %s", e.Got, e.Wanted)
}

// Parsed is a fault with its place in a text, counted from 1.
type Parsed struct {
	Fault        Fault
	Line, Column int
}

// ParseLines reads a schedule. It skips empty lines and comments. The error is a *SyntaxError.
func ParseLines(text string) ([]Parsed, error) {
	var faults []Parsed
	for i, line := range strings.Split(plainText.Replace(text), "\n") {
		p := parser{rest: uncommented(line), line: i + 1}
		if p.atEnd() {
			continue
		}
		f := p.fault()
		if p.err != nil {
			return nil, p.err
		}
		faults = append(faults, f)
	}
	return faults, nil
}

// Parse reads one fault. The error is a *SyntaxError.
func Parse(line string) (Fault, error) {
	p := parser{rest: line, line: 1}
	f := p.fault()
	if p.err != nil {
		return Fault{}, p.err
	}
	return f.Fault, nil
}

// Recorded returns the action whose text a history has recorded. A history may come from a log or
// from another tool, so any text is accepted. If it is no action, the result has only a kind, which
// is KindNone unless the first word names one.
func Recorded(text string) Action {
	p := parser{rest: text}
	kind := kindNamed(p.next())
	if p.operands(kind); p.err != nil {
		return Action{Kind: kind}
	}
	return p.action
}

// plainText undoes what editors do to line ends and spaces.
var plainText = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "", "\u00a0", " ")

// uncommented removes a comment, which starts with a # at the beginning of a word.
func uncommented(line string) string {
	for i := range len(line) {
		if line[i] == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			return line[:i]
		}
	}
	return line
}

// parser reads the words of one line. It keeps the first error.
type parser struct {
	line int
	// rest is the unread text, which starts at offset.
	rest   string
	offset int
	// word is the last word read, which starts at column.
	word   string
	column int

	action Action
	err    *SyntaxError
}

// next reads a word, which is empty at the end of the line.
func (p *parser) next() string {
	const spaces = " \t\r"
	trimmed := strings.TrimLeft(p.rest, spaces)
	p.offset += len(p.rest) - len(trimmed)
	n := strings.IndexAny(trimmed, spaces)
	if n < 0 {
		n = len(trimmed)
	}
	p.word, p.column = trimmed[:n], p.offset+1
	p.rest, p.offset = trimmed[n:], p.offset+n
	return p.word
}

func (p *parser) atEnd() bool { return strings.TrimSpace(p.rest) == "" }

// fail records that something else was wanted in place of the last word.
func (p *parser) fail(wanted string) {
	if p.err == nil {
		p.err = &SyntaxError{Line: p.line, Column: p.column, Got: p.word, Wanted: wanted}
	}
}

func (p *parser) fault() Parsed {
	keyword := p.next()
	column := p.column
	anchor := p.anchor(keyword)
	kind := kindNamed(p.next())
	if kind == KindNone {
		var names []string
		for _, k := range Kinds() {
			names = append(names, k.String())
		}
		p.fail("one of " + strings.Join(names, ", "))
	}
	p.operands(kind)
	return Parsed{Fault: anchor.Do(p.action), Line: p.line, Column: column}
}

func (p *parser) anchor(keyword string) Anchor {
	switch keyword {
	case "at":
		return At(p.duration("an instant such as 500ms"))
	case "before", "after":
		name, number, _ := strings.Cut(p.next(), "#")
		process, step, _ := strings.Cut(name, ".")
		count, err := strconv.Atoi(number)
		if process == "" || step == "" || err != nil || count < 1 {
			p.fail("a step such as c1.write#1")
		}
		return Anchor{Process: process, Step: step, Count: count, After: keyword == "after"}
	}
	p.fail("at, before or after")
	return Anchor{}
}

func kindNamed(name string) Kind {
	for k := range declarations {
		if declarations[k].name == name {
			return Kind(k)
		}
	}
	return KindNone
}

// operands reads the rest of the line as the operands of a kind.
func (p *parser) operands(kind Kind) {
	p.action.Kind = kind
	for _, o := range kind.declaration().operands {
		o.parse(p)
	}
	if p.next() != "" {
		p.fail("the end of the line")
	}
}

// duration reads a duration without a sign.
func (p *parser) duration(wanted string) time.Duration {
	d, err := time.ParseDuration(p.next())
	if err != nil || d < 0 || strings.HasPrefix(p.word, "+") {
		p.fail(wanted)
	}
	return d
}
