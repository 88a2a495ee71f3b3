package read

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"
)

// Source is one log file.
type Source struct {
	// Name appears in warnings, and names the process of records that have none.
	Name   string
	Reader io.Reader
}

// Options settle what a log leaves ambiguous. logbook.Options documents the fields.
type Options struct {
	Fields             map[string]string
	Events             map[string]string
	Captures           []string
	MarkerRemarks      bool
	TimeUnit, TermUnit time.Duration
	TimeLayout         string
	Zone               *time.Location
	Order              Order
	DropDuplicates     bool
	SkipDamaged        bool
}

// Error is a problem with a line of a log.
type Error struct {
	// Source is the index of the log, from 0.
	Source int
	// Line counts from 1.
	Line int
	Err  error
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// schema checks the options that say what fields and events mean, and compiles them.
func (o *Options) schema() (*schema, error) {
	s, err := newSchema(o.Fields)
	if err != nil {
		return nil, err
	}
	if s.events, err = parseEventNames(o.Events); err != nil {
		return nil, err
	}
	s.unusedEvents = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(o.Events)) {
		s.unusedEvents[eventKey(name)] = name
	}
	if s.patterns, err = parsePatterns(o.Events); err != nil {
		return nil, err
	}
	if s.captures, err = parseCaptures(o.Captures); err != nil {
		return nil, err
	}
	return s, nil
}
