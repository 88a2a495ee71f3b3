package redislua

import "strings"

// This file matches the patterns of Lua 5.1 (section 5.4.1 of its manual). gopher-lua lacks %f, and reads some sets otherwise.

// search is a pattern at work on a text. As in Lua, a malformed item is an error only once the search gets to it.
type search struct {
	text, pattern string
	// anchored means that only the first position is tried.
	anchored bool
	captures []capture
	// fail does not return.
	fail func(message string)
}

type capture struct {
	from, to int
	// isPosition marks "()", whose value is a number.
	isOpen, isPosition bool
}

const maxCaptures = 32

// find returns the first match that begins at some position or later.
func (s *search) find(from int) (start, end int, found bool) {
	for start = from; start <= len(s.text); start++ {
		s.captures = s.captures[:0]
		if end, found = s.match(start, s.pattern); found || s.anchored {
			break
		}
	}
	return start, end, found
}

// match returns where the rest of the pattern ends if it begins at a position.
func (s *search) match(at int, rest string) (end int, found bool) {
	switch {
	case rest == "":
		return at, true
	case rest == "$":
		return at, at == len(s.text)
	case rest[0] == '(':
		return s.open(at, rest[1:])
	case rest[0] == ')':
		return s.close(at, rest[1:])
	case strings.HasPrefix(rest, "%b"):
		return s.matchBalanced(at, rest[2:])
	case strings.HasPrefix(rest, "%f"):
		return s.matchFrontier(at, rest[2:])
	case len(rest) > 1 && rest[0] == '%' && isDigit(rest[1]):
		earlier := s.captureNumber(rest[1])
		if earlier.isPosition || !strings.HasPrefix(s.text[at:], s.text[earlier.from:earlier.to]) {
			return 0, false
		}
		return s.match(at+earlier.to-earlier.from, rest[2:])
	}
	return s.matchRepeated(at, rest)
}

// matchRepeated is match for a pattern that begins with a class, and perhaps a quantifier.
func (s *search) matchRepeated(at int, pattern string) (end int, found bool) {
	c, rest := s.cutClass(pattern)
	least, most, isLazy := 1, 1, false
	if rest != "" && strings.IndexByte("?*+-", rest[0]) >= 0 {
		if rest[0] != '+' {
			least = 0
		}
		if rest[0] != '?' {
			most = len(s.text)
		}
		isLazy, rest = rest[0] == '-', rest[1:]
	}
	count := 0
	for ; ; count++ {
		if isLazy {
			if end, found = s.match(at+count, rest); found {
				return end, true
			}
		}
		if count == most || at+count == len(s.text) || !c.has(s.text[at+count]) {
			break
		}
	}
	for ; !isLazy && !found && count >= least; count-- {
		end, found = s.match(at+count, rest)
	}
	return end, found
}

func (s *search) open(at int, rest string) (end int, found bool) {
	if len(s.captures) == maxCaptures {
		s.fail("too many captures")
	}
	rest, isPosition := strings.CutPrefix(rest, ")")
	s.captures = append(s.captures, capture{from: at, isOpen: !isPosition, isPosition: isPosition})
	if end, found = s.match(at, rest); !found {
		s.captures = s.captures[:len(s.captures)-1]
	}
	return end, found
}

func (s *search) close(at int, rest string) (end int, found bool) {
	innermost := len(s.captures) - 1
	for innermost >= 0 && !s.captures[innermost].isOpen {
		innermost--
	}
	if innermost < 0 {
		s.fail("invalid pattern capture")
	}
	s.captures[innermost].to, s.captures[innermost].isOpen = at, false
	end, found = s.match(at, rest)
	s.captures[innermost].isOpen = !found
	return end, found
}

// captureNumber returns the closed capture that a digit refers to.
func (s *search) captureNumber(digit byte) capture {
	i := int(digit) - '1'
	if i < 0 || i >= len(s.captures) || s.captures[i].isOpen {
		s.fail("invalid capture index")
	}
	return s.captures[i]
}

// matchBalanced is match for what follows a %b.
func (s *search) matchBalanced(at int, rest string) (end int, found bool) {
	if len(rest) < 2 {
		s.fail("unbalanced pattern")
	}
	if !strings.HasPrefix(s.text[at:], rest[:1]) {
		return 0, false
	}
	for depth, i := 1, at+1; i < len(s.text); i++ {
		switch s.text[i] {
		case rest[1]:
			depth--
		case rest[0]:
			depth++
		}
		if depth == 0 {
			return s.match(i+1, rest[2:])
		}
	}
	return 0, false
}

// matchFrontier is match for what follows a %f. Beyond each end of the text is a zero byte.
func (s *search) matchFrontier(at int, pattern string) (end int, found bool) {
	if !strings.HasPrefix(pattern, "[") {
		s.fail("missing '[' after '%f' in pattern")
	}
	set, rest := s.cutClass(pattern)
	has := func(i int) bool {
		if i < 0 || i == len(s.text) {
			return set.has(0)
		}
		return set.has(s.text[i])
	}
	if has(at-1) || !has(at) {
		return 0, false
	}
	return s.match(at, rest)
}

// class is a part of a pattern that stands for one byte: a literal, a dot, an escape, or a set in brackets.
type class string

func (s *search) cutClass(pattern string) (_ class, rest string) {
	length := 1
	switch pattern[0] {
	case '%':
		if length = 2; len(pattern) < length {
			s.fail("malformed pattern (ends with '%')")
		}
	case '[':
		length = s.lengthOfSet(pattern)
	}
	return class(pattern[:length]), pattern[length:]
}

func (s *search) lengthOfSet(pattern string) int {
	first := len(pattern) - len(strings.TrimPrefix(pattern[1:], "^"))
	for i := first; i < len(pattern); i++ {
		if pattern[i] == '%' {
			i++
		} else if pattern[i] == ']' && i > first {
			return i + 1
		}
	}
	s.fail("malformed pattern (missing ']')")
	return 0
}

func (c class) has(b byte) bool {
	switch c[0] {
	case '.':
		return true
	case '%':
		return escapeHas(c[1], b)
	case '[':
		members, isComplement := strings.CutPrefix(string(c[1:]), "^")
		return setHas(members, b) != isComplement
	}
	return c[0] == b
}

// setHas takes the members of a set with its closing bracket.
func setHas(members string, b byte) (found bool) {
	for len(members) > 1 && !found {
		switch {
		case members[0] == '%':
			found, members = escapeHas(members[1], b), members[2:]
		case members[1] == '-' && len(members) > 3:
			found, members = members[0] <= b && b <= members[2], members[3:]
		default:
			found, members = members[0] == b, members[1:]
		}
	}
	return found
}

// namedClasses holds the members of each, as in a set. They are those of the C locale.
var namedClasses = map[byte]string{
	'a': "a-zA-Z]", 'c': "\x00-\x1f\x7f]", 'd': "0-9]", 'l': "a-z]", 'p': "!-/:-@[-`{-~]", 's': "\t-\r ]", 'u': "A-Z]",
	'w': "a-zA-Z0-9]", 'x': "a-fA-F0-9]", 'z': "\x00]",
}

// escapeHas is for the character after a percent sign. A capital names the complement of a class.
func escapeHas(name, b byte) bool {
	if members, isClass := namedClasses[name]; isClass {
		return setHas(members, b)
	}
	if members, isClass := namedClasses[name+'a'-'A']; isClass {
		return !setHas(members, b)
	}
	return name == b
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }
