package logtime

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"locksim/internal/logs/logfile"
)

var unitNames = map[time.Duration]string{
	time.Second: "seconds", time.Millisecond: "milliseconds", time.Microsecond: "microseconds", time.Nanosecond: "nanoseconds",
}

// UnitName returns the plural name of a unit from nanoseconds to seconds.
func UnitName(unit time.Duration) string { return unitNames[unit] }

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
	return number{whole, billionths}, err == nil && after != "" && strings.Trim(after, "0123456789") == ""
}

func (n number) stamp(unit time.Duration, kind Kind) (Stamp, error) {
	if limit := math.MaxInt64/int64(unit) - 1; n.whole > limit || n.whole < -limit {
		return Stamp{}, errors.New("the time is out of range as " + unitNames[unit] + ": check --time-unit")
	}
	return Stamp{n.whole*int64(unit) + n.billionths*int64(unit)/1e9, kind}, nil
}

// EpochUnit returns the unit in which n is a Unix time between 2010 and 2100, or 0.
func EpochUnit(n int64) time.Duration {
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
func (p *Parser) numericTime(n number, key string, format logfile.Format) (Stamp, error) {
	unit := EpochUnit(n.whole)
	switch {
	case p.Unit == day:
		p.Describe("times in spreadsheet days")
		return spreadsheetDate(n)
	case p.Unit == 0 && n.billionths != 0 && isSpreadsheetDate(n):
		return Stamp{}, errors.New("the number is not a Unix time and has no unit: " +
			"pass --time-unit d if it is a spreadsheet's date, or else s, ms, us or ns")
	case unit != 0 && (unit == p.Unit || p.Unit == 0 && (unit == time.Nanosecond || n.billionths != 0 || !strings.EqualFold(key, "time"))):
		p.Describe(epochNames[unit])
		return n.stamp(unit, ZonedDate)
	case p.Unit != 0 || format == logfile.EDN:
		unit = cmp.Or(p.Unit, time.Nanosecond)
		p.Describe("times in " + unitNames[unit])
		return n.stamp(unit, Elapsed)
	case n.billionths != 0 || !strings.EqualFold(key, "time"):
		return Stamp{}, errors.New("the number is not a Unix time and has no unit: pass --time-unit s, ms, us or ns")
	}
	return Stamp{n.whole, BareInteger}, nil
}

const (
	day = 24 * time.Hour
	// spreadsheetEpoch is the number that spreadsheets give to 1970-01-01.
	spreadsheetEpoch = 25569
)

func isSpreadsheetDate(n number) bool {
	return n.whole < math.MaxInt32 && EpochUnit((n.whole-spreadsheetEpoch)*int64(day/time.Second)) == time.Second
}

// spreadsheetDate rounds to a millisecond, which is all that a spreadsheet keeps.
func spreadsheetDate(n number) (Stamp, error) {
	if !isSpreadsheetDate(n) {
		return Stamp{}, errors.New("want a spreadsheet's date from 2010 to 2100: check --time-unit")
	}
	at := time.Duration(n.whole-spreadsheetEpoch)*day + time.Duration(n.billionths)*(day/1e9)
	return Stamp{int64(at.Round(time.Millisecond)), ZonedDate}, nil
}

var epochNames = map[time.Duration]string{
	time.Second: "times in Unix seconds", time.Millisecond: "times in Unix milliseconds",
	time.Microsecond: "times in Unix microseconds", time.Nanosecond: "times in Unix nanoseconds",
}

// DescribeEpoch says that times were read as Unix times in a unit that EpochUnit returned.
func DescribeEpoch(unit time.Duration) string { return epochNames[unit] }
