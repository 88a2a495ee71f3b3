package sqldb

import (
	"strconv"
	"time"

	"locksim/internal/harness/walltime"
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
	return walltime.Parse(text)
}

// hasTime reports whether a column holds a time other than the beginning of time.
func (r Row) hasTime(column string) bool {
	at, _ := r.time(column)
	return at > 0
}
