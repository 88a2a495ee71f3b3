// Package logtime parses the times in logs: dates in the formats of common loggers, and numbers in any
// unit. It refuses what is ambiguous, and names the flag that settles it.
package logtime

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"locksim/internal/logs/logfile"
)

// Stamp is a time in nanoseconds, with how much the log said about it.
type Stamp struct {
	At   int64
	Kind Kind
}

// Kind says how complete a time is.
type Kind uint8

// The kinds, from the most to the least complete.
const (
	ZonedDate Kind = iota
	LocalDate
	DateWithoutYear
	TimeOfDay
	// Elapsed is a time since an arbitrary start.
	Elapsed
	// BareInteger is a number, stored as written, whose unit only the whole log can show.
	BareInteger
	// Missing marks a line without a time. The parser never returns it.
	Missing
)

var kindNames = [Missing + 1]string{
	ZonedDate: "a date with a time zone", LocalDate: "a date without a time zone", DateWithoutYear: "a date without a year",
	TimeOfDay: "a time of day", Elapsed: "a number that is not a date",
}

// String completes a sentence that starts with "the time is".
func (k Kind) String() string { return kindNames[k] }

// Parser parses the times of one log. It is not safe for concurrent use.
type Parser struct {
	// Layout is a format for time.Parse that is tried first, or "".
	Layout string
	// Zone is the time zone of dates that have none, or nil for UTC.
	Zone *time.Location
	// Unit is the unit of bare numbers, or 0 to detect it. 24 hours means a spreadsheet's date.
	Unit time.Duration
	// Describe is told how each number was read, as in "times in Unix seconds". It must not be nil.
	Describe func(how string)

	// dateLayout is the index in dateLayouts of the format that matched last.
	dateLayout int
}

// Field parses a field that holds nothing but a time.
func (p *Parser) Field(field logfile.Field, format logfile.Format) (Stamp, error) {
	text := strings.TrimSpace(field.Value)
	if strings.HasPrefix(text, "{") { // Log4j writes an instant as an object.
		if seconds := gjson.Get(text, "epochSecond"); seconds.Exists() {
			return dateStamp(time.Unix(seconds.Int(), gjson.Get(text, "nanoOfSecond").Int()), ZonedDate)
		}
	}
	if p.Layout == "" && !strings.Contains(text, ":") {
		if n, ok := parseNumber(text); ok {
			return p.numericTime(n, field.Key, format)
		}
	}
	return p.parseDate(text)
}
