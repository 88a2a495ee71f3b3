package lockstep

import (
	"bytes"
	"regexp"
	"strconv"
)

// timestamp matches the time of day in a log line or an HTTP response, with the date before it.
var timestamp = regexp.MustCompile(
	`(\d{4}[-/]\d\d[-/]\d\d[T ]|\w{3} \d\d?, \d{4} |\w{3}, \d\d \w{3} \d{4} )?\d\d?:\d\d:\d\d([.,]\d+)?(\pZ[AP]M)?`)

// withoutTimestamps returns a request with question marks in place of each timestamp. A response keeps the length that it states.
func withoutTimestamps(r request) *request {
	r.Data = timestamp.ReplaceAllFunc(r.Data, func(text []byte) []byte {
		if r.Op == "write" {
			return bytes.Repeat([]byte("?"), len(text))
		}
		return []byte("??:??:??")
	})
	return &r
}

// unixTime matches what may be a Unix time, in seconds or a finer unit.
var unixTime = regexp.MustCompile(`\d{10,}`)

// withTrueUnixTimes takes the output of the two copies of a bracket, and replaces each Unix time in both with
// the one that a process has printed which started at a time of day, in microseconds.
func withTrueUnixTimes(early, late []byte, timeOfDay int64) (_, _ []byte) {
	inEarly, inLate := unixTime.FindAllIndex(early, -1), unixTime.FindAllIndex(late, -1)
	early, late = bytes.Clone(early), bytes.Clone(late)
	for i := range min(len(inEarly), len(inLate)) {
		first, last := early[inEarly[i][0]:inEarly[i][1]], late[inLate[i][0]:inLate[i][1]]
		if exact, ok := interpolate(string(first), string(last), timeOfDay); ok && len(exact) == len(first) && len(exact) == len(last) {
			copy(first, exact)
			copy(last, exact)
		}
	}
	return early, late
}

// interpolate returns the value of a number at a time of day, given those for the first and the last microsecond. It fails
// unless the number counts time, and the result is the same however the program rounds.
func interpolate(first, last string, timeOfDay int64) (exact string, ok bool) {
	from, firstErr := strconv.ParseInt(first, 10, 64)
	to, lastErr := strconv.ParseInt(last, 10, 64)
	if firstErr != nil || lastErr != nil {
		return "", false
	}
	const nanosecondsPerMicrosecond = 1000
	if to-from == (microsecondsPerDay-1)*nanosecondsPerMicrosecond {
		return strconv.FormatInt(from+timeOfDay*nanosecondsPerMicrosecond, 10), true
	}
	for _, unit := range []int64{1, 1e3, 1e6} {
		// If a microsecond less than a day makes a whole unit less, the number has just ticked in the early copy.
		// Otherwise it is unknown when it ticks, which does not matter for a shift by whole units.
		if perDay := microsecondsPerDay / unit; to-from == perDay-1 || to-from == perDay && timeOfDay%unit == 0 {
			return strconv.FormatInt(from+timeOfDay/unit, 10), true
		}
	}
	return "", false
}
