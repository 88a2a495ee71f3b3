package logtime

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// dateLayout is a format for time.Parse, which accepts fractions of a second in all of them.
type dateLayout struct {
	format string
	kind   Kind
}

var dateLayouts = func() []dateLayout {
	var layouts []dateLayout
	zones := []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z0700 MST", " UTC", " GMT", " GMT-0700", " GMT-07:00"}
	for _, date := range []string{
		"2006-01-02T", "2006-01-02 ", "2006/1/2 ", "2006.01.02 ", "2.1.2006 ", "2-Jan-2006 ", "2/Jan/2006:", "2 Jan 2006 ",
		"Jan 2, 2006 ", "Jan 2, 2006 @ ", "Jan 2 2006 ", "Mon, 2 Jan 2006 ", "Mon Jan 2 2006 ", "January 2, 2006 ",
	} {
		layouts = append(layouts, dateLayout{date + "15:04:05", LocalDate}, dateLayout{date + "3:04:05 PM", LocalDate})
		for _, zone := range zones {
			layouts = append(layouts, dateLayout{date + "15:04:05" + zone, ZonedDate})
		}
	}
	for _, date := range []string{"Jan _2 ", "I0102 ", "W0102 ", "E0102 ", "F0102 "} { // syslog and klog
		layouts = append(layouts, dateLayout{date + "15:04:05", DateWithoutYear})
	}
	return append(layouts, dateLayout{time.ANSIC, LocalDate}, dateLayout{"Mon Jan _2 15:04:05 UTC 2006", ZonedDate},
		dateLayout{"2006-01-02T15:04Z07:00", ZonedDate}, dateLayout{"20060102T150405Z0700", ZonedDate},
		dateLayout{time.TimeOnly, TimeOfDay})
}()

var (
	// dateSuffix matches Go's monotonic reading and the zone names of Java and JavaScript.
	dateSuffix = regexp.MustCompile(`( m=[+-][\d.]+|\[[\w/+-]+\]| \([\w ]+\))$`)
	slashDate  = regexp.MustCompile(`^(\d\d?)[/-](\d\d?)[/-](\d{4}),? (.*)`)
)

func (p *Parser) parseDate(text string) (Stamp, error) {
	if p.Layout != "" {
		if date, err := time.ParseInLocation(p.Layout, text, cmp.Or(p.Zone, time.UTC)); err == nil {
			return dateStamp(date, ZonedDate)
		}
	}
	if date, err := p.tryLayout(text); err == nil {
		return dateStamp(date, dateLayouts[p.dateLayout].kind)
	}
	text, err := yearFirst(withOffset(dateSuffix.ReplaceAllString(text, "")))
	if err != nil {
		return Stamp{}, err
	}
	for range dateLayouts {
		if date, err := p.tryLayout(text); err == nil {
			return dateStamp(date, dateLayouts[p.dateLayout].kind)
		}
		p.dateLayout = (p.dateLayout + 1) % len(dateLayouts)
	}
	return Stamp{}, errors.New("want a date such as 2026-01-31T02:13:07.123Z or a number; give another format with --time-layout")
}

// zoneOffsets holds the common zone abbreviations. CST, IST and BST are too ambiguous.
var zoneOffsets = map[string]string{
	"CET": "+01:00", "CEST": "+02:00", "EET": "+02:00", "EEST": "+03:00", "JST": "+09:00",
	"EST": "-05:00", "EDT": "-04:00", "MDT": "-06:00", "PST": "-08:00", "PDT": "-07:00",
}

// withOffset replaces a zone abbreviation that directly follows the time with its offset.
func withOffset(text string) string {
	words := strings.Split(text, " ")
	if last := len(words) - 1; last > 0 && zoneOffsets[words[last]] != "" && strings.Count(words[last-1], ":") == 2 {
		words[last] = zoneOffsets[words[last]]
	}
	return strings.Join(words, " ")
}

// tryLayout parses text with the layout that matched last.
func (p *Parser) tryLayout(text string) (time.Time, error) {
	layout := dateLayouts[p.dateLayout]
	if layout.kind == LocalDate && p.Zone != nil {
		return time.ParseInLocation(layout.format, text, p.Zone)
	}
	return time.ParseInLocation(layout.format, text, time.UTC)
}

// yearFirst rewrites 31/01/2026 and 01/31/2026, and refuses a date that could be either.
func yearFirst(text string) (string, error) {
	match := slashDate.FindStringSubmatch(text)
	if match == nil {
		return text, nil
	}
	a, _ := strconv.Atoi(match[1]) // The pattern admits only digits.
	b, _ := strconv.Atoi(match[2])
	if a != b && max(a, b) <= 12 {
		layout := slashLayout(text)
		return "", fmt.Errorf("day and month are ambiguous: pass --time-layout '%s' if the month is first, or '%s'",
			layout, "2"+layout[1:2]+"1"+layout[3:])
	}
	return fmt.Sprintf("%s/%d/%d %s", match[3], min(a, b), max(a, b), match[4]), nil
}

// slashLayout returns the layout of a date that matches slashDate, with the month first.
func slashLayout(text string) string {
	match := slashDate.FindStringSubmatchIndex(text)
	separator, clock := text[match[3]:match[4]], text[match[8]:]
	layout := "15:04"
	if strings.Count(clock, ":") > 1 {
		layout += ":05"
	}
	if strings.HasSuffix(clock, " AM") || strings.HasSuffix(clock, " PM") {
		layout = "3" + layout[2:] + " PM"
	}
	return "1" + separator + "2" + separator + "2006" + text[match[7]:match[8]] + layout
}

func dateStamp(date time.Time, kind Kind) (Stamp, error) {
	switch year := date.Year(); {
	case year == 0:
		date = date.AddDate(1972, 0, 0) // Any leap year does for a date without one.
	case year < 1970 || year > 2200:
		return Stamp{}, errors.New("want a year from 1970 to 2200")
	}
	return Stamp{date.UnixNano(), kind}, nil
}
