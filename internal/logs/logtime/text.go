package logtime

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/logs/logfile"
)

var (
	// timeInText matches the time in a line of text: a date in one of the usual forms if there is one,
	// a time of day, and an optional zone.
	timeInText = regexp.MustCompile(`(\d{4}[-/.]\d\d[-/.]\d\d[T ]|\d\d?[-/.]\w{1,3}[-/.]\d{4}[ :,]+|` +
		`\b(Jan|Feb|Ma[ry]|Apr|Ju[nl]|Aug|Sep|Oct|Nov|Dec) +\d\d?(,? \d{4})? |\b[IWEF]\d{4} )?` +
		`\d\d?:\d\d:\d\d(?P<fraction>[.,]\d+)?( [AP]M)?(Z|( | GMT)?[+-]\d\d:?\d\d|[+-]\d\d\b| (UTC|GMT|` +
		strings.Join(slices.Sorted(maps.Keys(zoneOffsets)), "|") + `)\b)?`)
	unixTimePrefix = regexp.MustCompile(`^\d{10}(\.\d+|\d{3})?\b`)
	minutePrefix   = regexp.MustCompile(`^\d\d?:\d\d( ?[AP]M)?\b`)
	// beforeOwnTime matches what may precede the time that a program wrote: the rest of a CRI or
	// syslog prefix, and a level or weekday.
	beforeOwnTime = regexp.MustCompile(`^( std(out|err) F| (\S+ )?\S+:)?\W*([A-Z]+\W+|[A-Z][a-z]{2} )?$`)
	// secondLine matches the line in which java.util.logging writes the message, below the time.
	secondLine = regexp.MustCompile(`^[A-Z]+: `)
)

// OccursIn reports whether text has a date or a time of day.
func OccursIn(text string) bool { return timeInText.MatchString(text) }

// HasUnixPrefix reports whether text starts with a Unix time.
func HasUnixPrefix(text string) bool { return unixTimePrefix.MatchString(text) }

// InLine finds the time in a line of text. Some loggers write it in the line before.
func (p *Parser) InLine(text, previous string) (Stamp, error) {
	if number := unixTimePrefix.FindString(text); number != "" {
		return p.Field(logfile.Field{Key: "timestamp", Value: number}, logfile.Text)
	}
	span := timeInText.FindStringIndex(text)
	if span == nil && secondLine.MatchString(text) {
		if above := timeInText.FindStringIndex(previous); above != nil && above[0] == 0 {
			text, span = previous, above
		}
	}
	if minute := minutePrefix.FindString(text); span == nil && minute != "" {
		return Stamp{}, fmt.Errorf("time %q has no seconds: set the logger to a format such as RFC 3339 with fractions", minute)
	}
	if span == nil {
		return Stamp{}, errors.New("the record has no time: log one, or name its field with --field time=NAME")
	}
	stamp, err := p.parseDate(text[span[0]:span[1]])
	if err != nil {
		return stamp, fmt.Errorf("time %q: %w", text[span[0]:span[1]], err)
	}
	return p.PreferOwn(stamp, text[span[1]:]), nil
}

// PreferOwn returns the time with which text starts, or else that of its collector. A collector
// may see a line long after it was written, so its time only fills in what the line's own lacks: the
// date, the zone, or the fraction of a second.
func (p *Parser) PreferOwn(collected Stamp, text string) Stamp {
	if strings.Count(text, ":") < 2 {
		return collected
	}
	span := timeInText.FindStringSubmatchIndex(text)
	if span == nil || !beforeOwnTime.MatchString(text[:span[0]]) {
		return collected
	}
	own, err := p.parseDate(text[span[0]:span[1]])
	if collected.Kind == BareInteger && EpochUnit(collected.At) != 0 {
		collected = Stamp{collected.At * int64(EpochUnit(collected.At)), ZonedDate}
	}
	if err != nil || collected.Kind >= Elapsed {
		return collected // The two times cannot be compared.
	}
	const zoneStep = 15 * time.Minute // All zones and dates differ by a multiple of this.
	if isComplete := own.Kind == ZonedDate || own.Kind == LocalDate && p.Zone != nil; !isComplete && own.Kind >= collected.Kind {
		own = Stamp{own.At + int64(time.Duration(collected.At-own.At).Round(zoneStep)), collected.Kind}
	}
	if hasFraction := span[2*timeInText.SubexpIndex("fraction")] >= 0; !hasFraction {
		own.At = min(max(own.At, collected.At), own.At+int64(time.Second)-1)
	}
	return own
}
