package read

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
	timeInText = regexp.MustCompile(`(\d{4}[-/.]\d\d[-/.]\d\d[T ]|\d\d?[-/.]\w{1,3}[-/.]\d{4}[ :,]+|\b(Jan|Feb|Ma[ry]|Apr|Ju[nl]|Aug|Sep|Oct|Nov|Dec) +\d\d?(,? \d{4})? |\b[IWEF]\d{4} )?` +
		`\d\d?:\d\d:\d\d(?P<fraction>[.,]\d+)?( [AP]M)?(Z|( | GMT)?[+-]\d\d:?\d\d|[+-]\d\d\b| (UTC|GMT|` + strings.Join(slices.Sorted(maps.Keys(zoneOffsets)), "|") + `)\b)?`)
	unixTimePrefix = regexp.MustCompile(`^\d{10}(\.\d+|\d{3})?\b`)
	minutePrefix   = regexp.MustCompile(`^\d\d?:\d\d( ?[AP]M)?\b`)
	// beforeOwnTime matches what may precede the time that a program wrote: the rest of a CRI or
	// syslog prefix, and a level or weekday.
	beforeOwnTime = regexp.MustCompile(`^( std(out|err) F| (\S+ )?\S+:)?\W*([A-Z]+\W+|[A-Z][a-z]{2} )?$`)
	// secondLine matches the line in which java.util.logging writes the message, below the time.
	secondLine = regexp.MustCompile(`^[A-Z]+: `)
)

// timeOf returns the time of a record: from a field, from the text before the message, or from its
// wrapper.
func (r *reader) timeOf(v view, text string) (timestamp, error) {
	if field, _ := v.lookup(timeField); field.Value != "" {
		stamp, err := r.parseTime(field, v.Format)
		if err != nil {
			return stamp, fmt.Errorf("%s %.100q: %w; --field time=NAME takes another field, and --field time= none", field.Key, field.Value, err)
		}
		return stamp, nil
	}
	if !v.isLine() {
		text = v.Prefix
	}
	if v.Wrapper != nil {
		if collected, err := r.timeOf(r.schema.view(v.Wrapper), ""); err == nil {
			return r.preferOwnTime(collected, text), nil
		} else if !timeInText.MatchString(text) {
			return collected, err
		}
	}
	return r.timeInLine(text)
}

func (r *reader) timeInLine(text string) (timestamp, error) {
	if number := unixTimePrefix.FindString(text); number != "" {
		return r.parseTime(logfile.Field{Key: "timestamp", Value: number}, logfile.Text)
	}
	span := timeInText.FindStringIndex(text)
	if span == nil && secondLine.MatchString(text) {
		if above := timeInText.FindStringIndex(r.previousLine); above != nil && above[0] == 0 {
			text, span = r.previousLine, above
		}
	}
	if minute := minutePrefix.FindString(text); span == nil && minute != "" {
		return timestamp{}, fmt.Errorf("time %q has no seconds: set the logger to a format such as RFC 3339 with fractions", minute)
	}
	if span == nil {
		return timestamp{}, errors.New("the record has no time: log one, or name its field with --field time=NAME")
	}
	stamp, err := r.parseDate(text[span[0]:span[1]])
	if err != nil {
		return stamp, fmt.Errorf("time %q: %w", text[span[0]:span[1]], err)
	}
	return r.preferOwnTime(stamp, text[span[1]:]), nil
}

// preferOwnTime returns the time with which text starts, or else that of its collector. A collector
// may see a line long after it was written, so its time only fills in what the line's own lacks: the
// date, the zone, or the fraction of a second.
func (r *reader) preferOwnTime(collected timestamp, text string) timestamp {
	if strings.Count(text, ":") < 2 {
		return collected
	}
	span := timeInText.FindStringSubmatchIndex(text)
	if span == nil || !beforeOwnTime.MatchString(text[:span[0]]) {
		return collected
	}
	own, err := r.parseDate(text[span[0]:span[1]])
	if collected.kind == bareInteger && epochUnit(collected.at) != 0 {
		collected = timestamp{collected.at * int64(epochUnit(collected.at)), zonedDate}
	}
	if err != nil || collected.kind >= elapsed {
		return collected // The two times cannot be compared.
	}
	const zoneStep = 15 * time.Minute // All zones and dates differ by a multiple of this.
	if isComplete := own.kind == zonedDate || own.kind == localDate && r.Zone != nil; !isComplete && own.kind >= collected.kind {
		own = timestamp{own.at + int64(time.Duration(collected.at-own.at).Round(zoneStep)), collected.kind}
	}
	if hasFraction := span[2*timeInText.SubexpIndex("fraction")] >= 0; !hasFraction {
		own.at = min(max(own.at, collected.at), own.at+int64(time.Second)-1)
	}
	return own
}
