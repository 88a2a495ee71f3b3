package read

import (
	"fmt"
	"io"
	"time"
)

// Source is one log file.
type Source struct {
	// Name appears in warnings, and names the process of records that have none.
	Name   string
	Reader io.Reader
}

// Options settle what a log leaves ambiguous. The zero value detects everything.
type Options struct {
	// Fields maps a standard field, such as "process", to its name in the log. Nested fields are
	// written with dots. An empty name ignores the field.
	Fields map[string]string
	// Events maps an event name in the log to a recognized one, such as "acquired". An empty meaning
	// ignores the event. A name with * or a placeholder such as {lock} is a pattern for messages.
	Events map[string]string
	// Captures are patterns, such as "[{worker}]", that take fields from the text of any line.
	Captures []string
	// MarkerRemarks takes text after the lock name of a marker as a remark, unless it reads like an error.
	MarkerRemarks bool
	// TimeUnit and TermUnit are the units of times and TTLs that are bare numbers.
	TimeUnit, TermUnit time.Duration
	// TimeLayout is the format of times, as for time.Parse.
	TimeLayout string
	// Zone is the time zone of times that have none. The default is UTC.
	Zone *time.Location
	// Order decides between the lines of a process and their times where the two disagree.
	Order Order
	// DropDuplicates keeps only one of several records that are equal in time and content. It implies ByTime.
	DropDuplicates bool
	// SkipDamaged turns an unreadable lock record from an error into a warning.
	SkipDamaged bool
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
	if s.patterns, err = parsePatterns(o.Events); err != nil {
		return nil, err
	}
	if s.captures, err = parseCaptures(o.Captures); err != nil {
		return nil, err
	}
	return s, nil
}
