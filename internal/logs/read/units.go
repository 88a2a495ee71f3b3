package read

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/limits"
	"locksim/internal/logs/logfile"
)

// maxSpan bounds the length of a log and of a TTL, so that their sum cannot overflow.
const maxSpan = 100 * limits.Year

var unitNames = map[time.Duration]string{
	time.Second: "seconds", time.Millisecond: "milliseconds", time.Microsecond: "microseconds", time.Nanosecond: "nanoseconds",
}

// number is a decimal number, kept exactly because a float64 cannot hold a date in nanoseconds.
type number struct{ whole, billionths int64 }

func parseNumber(text string) (number, bool) {
	if strings.ContainsAny(text, "eE") {
		f, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return number{}, false
		}
		text = strconv.FormatFloat(f, 'f', -1, 64)
	}
	before, after, isDecimal := strings.Cut(text, ".")
	whole, err := strconv.ParseInt(before, 10, 64)
	if err != nil || !isDecimal {
		return number{whole: whole}, err == nil
	}
	billionths, err := strconv.ParseInt((after + "000000000")[:9], 10, 64)
	if text[0] == '-' {
		billionths = -billionths
	}
	return number{whole, billionths}, err == nil && isDigits(after)
}

func (n number) stamp(unit time.Duration, kind timeKind) (timestamp, error) {
	if limit := math.MaxInt64/int64(unit) - 1; n.whole > limit || n.whole < -limit {
		return timestamp{}, errors.New("the time is out of range as " + unitNames[unit] + ": check --time-unit")
	}
	return timestamp{n.whole*int64(unit) + n.billionths*int64(unit)/1e9, kind}, nil
}

// epochUnit returns the unit in which n is a Unix time between 2010 and 2100, or 0.
func epochUnit(n int64) time.Duration {
	const from, to = 1_262_304_000, 4_102_444_800
	for unit := time.Second; unit > 0; unit, n = unit/1000, n/1000 {
		if from <= n && n < to {
			return unit
		}
	}
	return 0
}

// numericTime converts a number if its unit is clear from the record alone. An integer called
// "time" is not: Jepsen writes nanoseconds since the start there, and pino Unix milliseconds.
func (r *reader) numericTime(n number, key string, format logfile.Format) (timestamp, error) {
	unit := epochUnit(n.whole)
	switch {
	case r.TimeUnit == day:
		r.describe("times in spreadsheet days")
		return spreadsheetDate(n)
	case r.TimeUnit == 0 && n.billionths != 0 && isSpreadsheetDate(n):
		return timestamp{}, errors.New("the number is not a Unix time and has no unit: pass --time-unit d if it is a spreadsheet's date, or else s, ms, us or ns")
	case unit != 0 && (unit == r.TimeUnit || r.TimeUnit == 0 && (unit == time.Nanosecond || n.billionths != 0 || !strings.EqualFold(key, "time"))):
		r.describe(epochNames[unit])
		return n.stamp(unit, zonedDate)
	case r.TimeUnit != 0 || format == logfile.EDN:
		unit = cmp.Or(r.TimeUnit, time.Nanosecond)
		r.describe("times in " + unitNames[unit])
		return n.stamp(unit, elapsed)
	case n.billionths != 0 || !strings.EqualFold(key, "time"):
		return timestamp{}, errors.New("the number is not a Unix time and has no unit: pass --time-unit s, ms, us or ns")
	}
	return timestamp{n.whole, bareInteger}, nil
}

const (
	day = 24 * time.Hour
	// spreadsheetEpoch is the number that spreadsheets give to 1970-01-01.
	spreadsheetEpoch = 25569
)

func isSpreadsheetDate(n number) bool {
	return n.whole < math.MaxInt32 && epochUnit((n.whole-spreadsheetEpoch)*int64(day/time.Second)) == time.Second
}

// spreadsheetDate rounds to a millisecond, which is all that a spreadsheet keeps.
func spreadsheetDate(n number) (timestamp, error) {
	if !isSpreadsheetDate(n) {
		return timestamp{}, errors.New("want a spreadsheet's date from 2010 to 2100: check --time-unit")
	}
	at := time.Duration(n.whole-spreadsheetEpoch)*day + time.Duration(n.billionths)*(day/1e9)
	return timestamp{int64(at.Round(time.Millisecond)), zonedDate}, nil
}

var epochNames = map[time.Duration]string{
	time.Second: "times in Unix seconds", time.Millisecond: "times in Unix milliseconds",
	time.Microsecond: "times in Unix microseconds", time.Nanosecond: "times in Unix nanoseconds",
}

// resolveTimes gives the bare integers a unit, and checks that all times are comparable.
func (r *reader) resolveTimes() error {
	if err := r.resolveIntegers(); err != nil {
		return err
	}
	first := &r.entries[0]
	earliest, latest := first, first
	for i := range r.entries {
		e := &r.entries[i]
		switch bothDates := max(e.kind, first.kind) == localDate; {
		case e.kind == first.kind || bothDates && r.Zone != nil:
		case bothDates:
			return r.errorAt(e, "some times have a time zone and some do not: give the missing one, such as --timezone UTC")
		default:
			return r.errorAt(e, "the time is %s, but that of the first record is %s: they cannot be put in order", timeKindNames[e.kind], timeKindNames[first.kind])
		}
		if e.at < earliest.at {
			earliest = e
		}
		if e.at > latest.at {
			latest = e
		}
	}
	if first.kind != zonedDate && r.Zone == nil && r.filesTakeTurns() {
		r.warn("No two files cover the same time, and their times have no zone. If they come from different zones or count from different starts, overlaps are hidden.")
	}
	switch span := time.Duration(latest.at - earliest.at); {
	case span < 0 || span > maxSpan:
		return r.errorAt(latest, "the log spans more than the limit of 100 years")
	case first.kind == timeOfDay && span > 12*time.Hour, first.kind == dateWithoutYear && span > limits.Year/2:
		return r.errorAt(latest, "the time is only %s, and the log may wrap around: log full dates", timeKindNames[first.kind])
	case first.kind == localDate:
		r.describe("times taken as " + cmp.Or(r.Zone, time.UTC).String())
	case first.kind == elapsed && r.TimeUnit == 0 && span > 0 && span < time.Millisecond:
		r.warn("Read as nanoseconds, the whole log lasts only %s. If its times have another unit, pass --time-unit s, ms or us.", span)
	}
	return nil
}

// filesTakeTurns reports whether there are several files, apart from rotated ones, and each begins
// after the one before has ended.
func (r *reader) filesTakeTurns() bool {
	type span struct{ from, to int64 }
	spans := map[string]span{}
	for i := 0; i < len(r.entries) && len(r.sources) > 1; i++ {
		e := &r.entries[i]
		s, known := spans[r.labels[e.source]]
		if !known {
			s = span{e.at, e.at}
		}
		spans[r.labels[e.source]] = span{min(s.from, e.at), max(s.to, e.at)}
	}
	sorted := slices.SortedFunc(maps.Values(spans), func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for i := 1; i < len(sorted); i++ {
		if sorted[i].from <= sorted[i-1].to {
			return false
		}
	}
	return len(sorted) > 1
}

// onLogScale returns the time of a skipped line on the scale of the entries.
func (r *reader) onLogScale(t timestamp) int64 {
	if t.kind == bareInteger && len(r.entries) > 0 && r.entries[0].kind != elapsed {
		return t.at * int64(max(1, epochUnit(t.at)))
	}
	return t.at
}

func (r *reader) resolveIntegers() error {
	index := slices.IndexFunc(r.entries, func(e entry) bool { return e.kind == bareInteger })
	if index < 0 {
		return nil
	}
	unix, certain := r.integersAreUnixTimes()
	if e := &r.entries[index]; !certain {
		return r.errorAt(e, "time %d could be Unix milliseconds or nanoseconds since the start: pass --time-unit ms or --time-unit ns", e.at)
	}
	for i := range r.entries {
		switch e := &r.entries[i]; {
		case e.kind != bareInteger:
		case unix && epochUnit(e.at) != 0:
			r.describe(epochNames[epochUnit(e.at)])
			e.at, e.kind = e.at*int64(epochUnit(e.at)), zonedDate
		default:
			r.describe("times in nanoseconds")
			e.kind = elapsed
		}
	}
	return nil
}

// integersAreUnixTimes tells Unix times from nanoseconds since the start by their spacing. Under the
// wrong unit, network round trips would take either nanoseconds or days.
func (r *reader) integersAreUnixTimes() (unix, certain bool) {
	if slices.ContainsFunc(r.entries, func(e entry) bool { return e.kind <= localDate }) {
		return true, true
	}
	var values []int64
	for i := range r.entries {
		if at := r.entries[i].at; epochUnit(at) != 0 {
			values = append(values, at)
		} else if at != 0 { // A zero among dates is a missing time, and is reported as such.
			return false, true
		}
	}
	hasZero := len(values) < len(r.entries)
	slices.Sort(values)
	if values = slices.Compact(values); len(values) < 2 {
		return !hasZero, true
	}
	gaps := make([]int64, len(values)-1)
	for i := range gaps {
		gaps[i] = values[i+1] - values[i]
	}
	slices.Sort(gaps)
	unit, shortGap, span := epochUnit(values[0]), gaps[len(gaps)/4], values[len(values)-1]-values[0]
	const fastestRoundTrip = int64(100 * time.Microsecond)
	switch {
	case unit == epochUnit(values[len(values)-1]) && span > int64(limits.Year/unit):
		return false, true
	case shortGap < fastestRoundTrip || unit == time.Microsecond:
		return true, true
	}
	return false, unit == time.Second || hasZero
}
