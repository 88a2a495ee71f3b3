package declared

import (
	"regexp"
	"slices"
	"strconv"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// Runs begin just after a full second, so a lease that a program rounds down is nearly at its longest.

// ShortLease is the longest TTL of which rounding can take a third.
const ShortLease = 3 * time.Second

const roundedLease = "a short lease that is rounded to whole seconds"

// Leases is a list of each protocol that calls [CheckLease].
var Leases = &List{
	Title: "behaviour of leases",
	Entries: []Entry{
		{Support: Listed, Names: roundedLease, Reason: "one that begins late in a second is up to 1 s shorter; store and compare fractions",
			Faults: []string{"contention", "short-pause"}, Assumption: "the work ends a second before its lease"},
	},
}

// LeaseWrite is a change to a lock that may end by a time which its holder has chosen.
type LeaseWrite struct {
	// Before and After are the texts that may have such times.
	Key, Before, After string
	// Now is the client's wall clock.
	Now time.Time
}

type storedSecond struct {
	key  string
	unix int64
}

type secondWriter struct {
	client string
	// isDeadline is false for the time of an acquire or a heartbeat.
	isDeadline bool
}

type storedSeconds struct{ writers map[storedSecond]secondWriter }

// CheckLease reports a lease in whole seconds that is short, or that its holder has used almost to the end. The use needs a request.
func CheckLease(w *sim.World, u Use, write LeaseWrite) {
	stored, client := sim.PerRun[storedSeconds](w), u.Request.Client
	if stored.writers == nil {
		stored.writers = map[storedSecond]secondWriter{}
	}
	left := func(unix int64) time.Duration { return time.Unix(unix, 0).Sub(write.Now) }
	endsWithin := func(unix int64, limit time.Duration) bool {
		return left(unix) > 0 && left(unix) <= limit && IsUndisturbed(w, u.Client.Log())
	}
	before, after := wholeSeconds(write.Before), wholeSeconds(write.After)
	for _, unix := range before {
		switch writer, known := stored.writers[storedSecond{write.Key, unix}]; {
		case !known || slices.Contains(after, unix):
		case writer.client == client:
			Leases.CheckIf(endsWithin(unix, time.Second), u, roundedLease)
		case !writer.isDeadline: // The TTL of a heartbeat shows only when a rival takes over.
			Leases.CheckIf(left(unix) < -time.Second && left(unix) >= -ShortLease-time.Second, u, roundedLease)
		}
	}
	for _, unix := range after {
		if !slices.Contains(before, unix) {
			// A request that has been delayed may bring a deadline that is already over.
			isDeadline := left(unix) > 0 || !IsUndisturbed(w, u.Client.Log())
			stored.writers[storedSecond{write.Key, unix}] = secondWriter{client, isDeadline}
			Leases.CheckIf(endsWithin(unix, ShortLease), u, roundedLease)
		}
	}
}

var secondsOrFraction = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)|\b\d{10}(\.\d+)?\b`)

// wholeSeconds returns the times in a text that are spelled without a fraction.
func wholeSeconds(text string) (times []int64) {
	for _, match := range secondsOrFraction.FindAllString(text, -1) {
		if unix, err := strconv.ParseInt(match, 10, 64); err == nil {
			times = append(times, unix)
		} else if at, err := time.Parse(time.RFC3339, match); err == nil {
			times = append(times, at.Unix())
		}
	}
	return times
}

// IsUndisturbed reports whether the run has had no fault and no delay so far. Either can use up any lease.
func IsUndisturbed(w *sim.World, log *evidence.Log) bool {
	return !slices.ContainsFunc(w.History().Events, func(e history.Event) bool { return e.Kind == history.Fault }) &&
		!slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool { return q.HeldBack > 0 })
}
