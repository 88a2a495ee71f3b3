package process

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A service or a queue worker never exits, and its timers would keep a run going. With
// [Options.Idle], one that has had nothing to do for that long is paused for the rest of the run.

// idleness is what tells whether a process is at work.
type idleness struct {
	// lastWork is the process's monotonic time when it last did something.
	lastWork time.Duration
	// inFlight holds its requests that may still be unanswered. A wait for a job, or an unread SUBSCRIBE, is no work.
	inFlight []*evidence.Request
}

func (h *host) noteWork() { h.idleness.lastWork = h.Monotonic() }

// IsWork reports whether a request is more than a ping, or a worker's upkeep of its queue.
func (o *Options) IsWork(r *evidence.Request) bool {
	return slices.ContainsFunc(r.Keys, func(key string) bool { return !o.Queue.Match(key) }) ||
		slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return !o.Queue.Match(e.Key) })
}

// untilIdle returns how long the process still runs if it does no more work, and whether there is such a limit.
func (h *host) untilIdle() (remaining time.Duration, limited bool) {
	if h.program.Idle == 0 {
		return 0, false
	}
	h.idleness.inFlight = slices.DeleteFunc(h.idleness.inFlight, func(r *evidence.Request) bool {
		// The keys of an SQL statement are not known before it has been executed.
		return r.Received.Happened() || r.Abandoned.Happened() || !h.program.IsWork(r) && !r.Connected.Happened()
	})
	if h.visitors.unfinished > 0 || len(h.idleness.inFlight) > 0 || slices.ContainsFunc(h.locks.active, (*use).acquiring) {
		return 0, false
	}
	return h.idleness.lastWork + h.program.Idle - h.Monotonic(), true
}
