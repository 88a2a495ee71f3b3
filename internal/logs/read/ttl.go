package read

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/marker"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/logtime"
)

// ttlOf returns the TTL of a record, or 0 if it has none.
func (r *reader) ttlOf(v view) (time.Duration, error) {
	field, explicit := v.lookup(termField)
	if field.Value == "" {
		return 0, nil
	}
	ttl, err := r.parseTTL(v, field)
	switch {
	case err == nil:
		return ttl, nil
	case explicit:
		return 0, fmt.Errorf("%s %.100q: %w", field.Key, field.Value, err)
	}
	r.warn("The field %q was ignored: %v.", field.Key, err)
	return 0, nil
}

// timedelta matches a duration as Python prints it.
var timedelta = regexp.MustCompile(`^(\d+):(\d\d):(\d\d(?:\.\d+)?)$`)

func (r *reader) parseTTL(v view, field logfile.Field) (time.Duration, error) {
	ttl, err := time.ParseDuration(field.Value)
	if err != nil {
		text := strings.TrimPrefix(strings.ToLower(field.Value), "pt") // Java writes PT30S.
		if number, err := strconv.ParseFloat(text, 64); err == nil {
			unit := r.ttlUnit(v, field.Key, number)
			if unit == 0 {
				return 0, errors.New("the number has no unit: pass --term-unit s, ms, us or ns")
			}
			r.describe("TTLs in " + logtime.UnitName(unit))
			text = strconv.FormatFloat(number*float64(unit), 'f', 0, 64) + "ns"
		} else {
			text = timedelta.ReplaceAllString(strings.ReplaceAll(text, " ", ""), "${1}h${2}m${3}s")
		}
		ttl, err = time.ParseDuration(text)
	}
	switch {
	case err != nil || ttl < 0:
		return 0, errors.New("want a duration such as 30s")
	case ttl > maxSpan:
		return 0, errors.New("the limit is 100 years")
	}
	return ttl, nil
}

// ttlUnit returns the unit of a TTL that is a bare number, or 0 if it is ambiguous.
func (r *reader) ttlUnit(v view, key string, number float64) time.Duration {
	switch key = normalizeKey(key); {
	case r.TermUnit != 0:
		return r.TermUnit
	case strings.HasSuffix(key, "ms") || strings.Contains(key, "millis"):
		return time.Millisecond
	case strings.HasSuffix(key, "seconds") || strings.HasSuffix(key, "sec"):
		return time.Second
	case number >= marker.MinNanoseconds:
		return time.Nanosecond
	case number < 1000 && v.Format == logfile.JSON && v.Get("ts") != "" && v.Get("level") != "":
		return time.Second // This is zap's production encoder.
	}
	return 0
}
