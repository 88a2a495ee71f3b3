package logbook

import (
	"errors"
	"fmt"
	"io"
	"time"

	"locksim/internal/logs/read"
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

func (o *Options) internal() read.Options {
	return read.Options{
		Fields: o.Fields, Events: o.Events, Captures: o.Captures, MarkerRemarks: o.MarkerRemarks,
		TimeUnit: o.TimeUnit, TermUnit: o.TermUnit, TimeLayout: o.TimeLayout, Zone: o.Zone,
		Order: read.Order(o.Order), DropDuplicates: o.DropDuplicates, SkipDamaged: o.SkipDamaged,
	}
}

// Order says what to trust where the times of a process go backwards within a file. The zero value
// picks the order in which the operations of the process are more consistent.
type Order string

const (
	// ByTime sorts the records: the file was shuffled.
	ByTime Order = "time"
	// ByLine keeps the order of the lines: the clock of the process jumped back.
	ByLine Order = "line"
)

// Error is a problem with a line of a log.
type Error struct {
	// Source is the index of the log, from 0.
	Source int
	// Line counts from 1.
	Line int
	Err  error
}

func (e *Error) Error() string { return (*read.Error)(e).Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Read is [ReadSources] with default options.
func Read(sources ...io.Reader) (*Log, error) {
	named := make([]Source, len(sources))
	for i, r := range sources {
		named[i] = Source{fmt.Sprintf("log%d", i+1), r}
	}
	return ReadSources(Options{}, named...)
}

// ReadSources reads logs and merges them by time. An error about a line is an [*Error].
func ReadSources(options Options, sources ...Source) (*Log, error) {
	parsed, err := read.Sources(options.internal(), convert(sources, func(s Source) read.Source { return read.Source(s) })...)
	if inLine, ok := errors.AsType[*read.Error](err); ok {
		return nil, (*Error)(inLine)
	}
	if err != nil {
		return nil, err
	}
	return newLog(parsed), nil
}
