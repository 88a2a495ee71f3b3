package faults

import (
	"errors"

	"locksim/internal/fault"
)

// ParseError says where a schedule's text is wrong and what was wanted there.
type ParseError struct {
	Line, Column int // from 1; columns count bytes
	Got, Wanted  string
}

func (e *ParseError) Error() string { return (*fault.SyntaxError)(e).Error() }

// What is the error without its place.
func (e *ParseError) What() string { return (*fault.SyntaxError)(e).What() }

// MustParse is [Parse] for a text that is known to be right; it panics.
func MustParse(text string) Schedule {
	s, err := Parse(text)
	if err != nil {
		panic(err)
	}
	return s
}

// Parse reads a schedule: a fault a line; empty lines and what follows a # do
// not count. The error is a *ParseError.
func Parse(text string) (Schedule, error) {
	lines, err := fault.ParseLines(text)
	if syntax, ok := errors.AsType[*fault.SyntaxError](err); ok {
		return nil, (*ParseError)(syntax)
	}
	var s Schedule
	for _, line := range lines {
		s = append(s, Fault{parsed: line})
	}
	return s, err
}
