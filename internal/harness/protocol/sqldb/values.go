package sqldb

import (
	"math"
	"strconv"
	"time"

	"locksim/internal/harness/protocol"
)

// state returns a value as text, or "" for the values that stand for nothing: null, false, zero and
// the beginning of time.
func (r Row) state(column string) string {
	text := r.text(column)
	if at, isTime := r.time(column); text == "null" || text == "false" || isTime && at == 0 {
		return ""
	}
	return text
}

func (r Row) isNumber(column string) bool {
	_, err := strconv.ParseFloat(string(r[column]), 64)
	return err == nil
}

// time returns a timestamp, or a number near the present in any unit, as Unix time.
func (r Row) time(column string) (at time.Duration, known bool) {
	text := r.text(column)
	if text == "-infinity" || text == "0" {
		return 0, true
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateTime} {
		if t, err := time.Parse(layout, text); err == nil {
			return max(0, t.Sub(time.Unix(0, 0))), true
		}
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
			if scaled := number * float64(unit); math.Abs(scaled/float64(protocol.Epoch)-1) < 0.5 {
				return time.Duration(scaled), true
			}
		}
	}
	return 0, false
}

// hasTime reports whether a column holds a time other than the beginning of time.
func (r Row) hasTime(column string) bool {
	at, _ := r.time(column)
	return at > 0
}
