package envfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// statement is an assignment, or a bare name.
type statement struct {
	line int
	name string
	// separator is "=" or ":" with the blanks around it. It is empty after a bare name.
	separator string
	// value is as written, with its quotes and without its comment.
	value string
	// onlyComment means that a comment takes the place of the value.
	onlyComment bool
	// sharesLine means that another assignment follows on its line.
	sharesLine bool
	// usesUnset is set once it has turned out to refer to a variable that has neither a value nor a default.
	usesUnset bool
}

const blank = `[ \t\v\f\r\x{85}\x{a0}]`

// These follow the grammar of Compose's parser.
var (
	filler     = regexp.MustCompile(`^(?:[\s\v\x{85}\pZ]+|#.*)*`)
	nameOf     = regexp.MustCompile(`^(?:export` + blank + `+)?([\pL\pN_.\[\]-]+)(?:(` + blank + `*[=:]` + blank + `*)|` + blank + `*\n)`)
	quoted     = regexp.MustCompile(`(?s)^(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')`)
	endOfValue = regexp.MustCompile(`^` + blank + `*[#\n]`)
	nextOnLine = regexp.MustCompile(`^` + blank + `+\w+=`)
)

func (s *statement) isQuoted() bool { return strings.IndexAny(s.value, `"'`) == 0 }

// source returns the statement for Compose's parser.
func (s *statement) source() string { return s.name + strings.TrimSpace(s.separator) + s.value + "\n" }

func split(text string) (all []*statement, err error) {
	line := 1
	for text += "\n"; ; {
		skipped := filler.FindString(text)
		line, text = line+strings.Count(skipped, "\n"), text[len(skipped):]
		if text == "" {
			return all, nil
		}
		s, rest, err := cutStatement(text)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		s.line, all = line, append(all, s)
		line, text = line+strings.Count(text[:len(text)-len(rest)], "\n"), rest
	}
}

func cutStatement(text string) (s *statement, rest string, err error) {
	parts := nameOf.FindStringSubmatch(text)
	if parts == nil {
		return nil, "", errors.New("want NAME=VALUE with letters, digits and _ . - in the name, or a comment that begins with #")
	}
	s, rest = &statement{name: parts[1], separator: parts[2]}, text[len(parts[0]):]
	switch {
	case s.separator == "":
	case rest[0] == '"' || rest[0] == '\'':
		s.value = quoted.FindString(rest)
		if s.value == "" {
			return nil, "", fmt.Errorf("%.80s: the quote is never closed: want a second %c, with no backslash before it", s.name, rest[0])
		}
		rest = rest[len(s.value):]
		s.sharesLine = nextOnLine.MatchString(rest)
		if !s.sharesLine && !endOfValue.MatchString(rest) {
			return nil, "", fmt.Errorf("%.80s: text follows the closing quote: want quotes around the whole value, and \\%c within it",
				s.name, s.value[0])
		}
	default:
		s.value, rest, _ = strings.Cut(rest, "\n")
		s.onlyComment = strings.HasPrefix(s.value, "#") && strings.TrimRight(s.separator, " \t") != s.separator
		if s.onlyComment {
			s.value = ""
		}
		s.value, _, _ = strings.Cut(s.value, " #")
		s.value = strings.TrimRight(s.value, " \t")
	}
	return s, rest, nil
}
