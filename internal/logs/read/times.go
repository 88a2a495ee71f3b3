package read

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/internal/base/limits"
	"locksim/internal/logs/logtime"
)

// maxSpan bounds the length of a log and of a TTL, so that their sum cannot overflow.
const maxSpan = 100 * limits.Year

// resolveTimes gives the bare integers a unit, and checks that all times are comparable.
func (r *reader) resolveTimes() error {
	if err := r.resolveIntegers(); err != nil {
		return err
	}
	first := &r.entries[0]
	earliest, latest := first, first
	for i := range r.entries {
		e := &r.entries[i]
		switch bothDates := max(e.kind, first.kind) == logtime.LocalDate; {
		case e.kind == first.kind || bothDates && r.Zone != nil:
		case bothDates:
			return r.errorAt(e, "some times have a time zone and some do not: give the missing one, such as --timezone UTC")
		default:
			return r.errorAt(e, "the time is %s, but that of the first record is %s: they cannot be put in order", e.kind, first.kind)
		}
		if e.at < earliest.at {
			earliest = e
		}
		if e.at > latest.at {
			latest = e
		}
	}
	if first.kind != logtime.ZonedDate && r.Zone == nil && r.filesTakeTurns() {
		r.warn("No two files cover the same time, and their times have no zone. " +
			"If they come from different zones or count from different starts, overlaps are hidden.")
	}
	switch span := time.Duration(latest.at - earliest.at); {
	case span < 0 || span > maxSpan:
		return r.errorAt(latest, "the log spans more than the limit of 100 years")
	case first.kind == logtime.TimeOfDay && span > 12*time.Hour, first.kind == logtime.DateWithoutYear && span > limits.Year/2:
		return r.errorAt(latest, "the time is only %s, and the log may wrap around: log full dates", first.kind)
	case first.kind == logtime.LocalDate:
		r.describe("times taken as " + cmp.Or(r.Zone, time.UTC).String())
	case first.kind == logtime.Elapsed && r.TimeUnit == 0 && span > 0 && span < time.Millisecond:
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
func (r *reader) onLogScale(t logtime.Stamp) int64 {
	if t.Kind == logtime.BareInteger && len(r.entries) > 0 && r.entries[0].kind != logtime.Elapsed {
		return t.At * int64(max(1, logtime.EpochUnit(t.At)))
	}
	return t.At
}

func (r *reader) resolveIntegers() error {
	index := slices.IndexFunc(r.entries, func(e entry) bool { return e.kind == logtime.BareInteger })
	if index < 0 {
		return nil
	}
	unix, certain := r.integersAreUnixTimes()
	if e := &r.entries[index]; !certain {
		return r.errorAt(e, "time %d could be Unix milliseconds or nanoseconds since the start: pass --time-unit ms or --time-unit ns",
			e.at)
	}
	for i := range r.entries {
		switch e := &r.entries[i]; {
		case e.kind != logtime.BareInteger:
		case unix && logtime.EpochUnit(e.at) != 0:
			r.describe(logtime.DescribeEpoch(logtime.EpochUnit(e.at)))
			e.at, e.kind = e.at*int64(logtime.EpochUnit(e.at)), logtime.ZonedDate
		default:
			r.describe("times in nanoseconds")
			e.kind = logtime.Elapsed
		}
	}
	return nil
}

// integersAreUnixTimes tells Unix times from nanoseconds since the start by their spacing. Under the
// wrong unit, network round trips would take either nanoseconds or days.
func (r *reader) integersAreUnixTimes() (unix, certain bool) {
	if slices.ContainsFunc(r.entries, func(e entry) bool { return e.kind <= logtime.LocalDate }) {
		return true, true
	}
	var values []int64
	for i := range r.entries {
		if at := r.entries[i].at; logtime.EpochUnit(at) != 0 {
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
	unit, shortGap, span := logtime.EpochUnit(values[0]), gaps[len(gaps)/4], values[len(values)-1]-values[0]
	const fastestRoundTrip = int64(100 * time.Microsecond)
	switch {
	case unit == logtime.EpochUnit(values[len(values)-1]) && span > int64(limits.Year/unit):
		return false, true
	case shortGap < fastestRoundTrip || unit == time.Microsecond:
		return true, true
	}
	return false, unit == time.Second || hasZero
}
