package judge

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A session lock has no TTL during which a holder could notice its loss. A program may make up for that: each new holder waits
// before it works, and the former one stops within that time.

// LearnStandoff notes the shortest time for which the holders of a solo run wait after their grant.
func (b *Baseline) LearnStandoff(solo *evidence.Log) {
	var waits []time.Duration
	for _, h := range solo.Holds {
		waits = append(waits, b.standoffOf(solo, h))
	}
	b.Standoff = 0
	if len(waits) > 0 {
		b.Standoff = slices.Min(waits)
	}
}

// standoffOf returns the time from the grant of a hold to its marker or its first request for data, or 0 if there is neither.
func (b *Baseline) standoffOf(solo *evidence.Log, h *evidence.Hold) time.Duration {
	if !h.Granted {
		return 0
	}
	granted := h.Claims[0].Request.Executed
	var starts []time.Duration
	if h.Acquired != nil {
		starts = append(starts, h.From.At)
	}
	for _, q := range solo.Requests {
		isWork := q.Client == h.Client && len(q.Effects)+len(q.Scans) > 0 && !b.IsLockRequest(q)
		if isWork && !q.Executed.Before(granted) && q.Executed.Happened() {
			starts = append(starts, q.Executed.At)
			break
		}
	}
	if len(starts) == 0 {
		return 0
	}
	return slices.Min(starts) - granted.At
}

// precedesSuccessor reports whether a write is sent so soon after the loss of a claim that no other holder can be at work.
// A pause does not count against the writer: the overlap that it causes is a limit of the design.
func (run *Run) precedesSuccessor(write *evidence.Request, lost *evidence.Claim) bool {
	return run.Standoff > Jitter && run.RunningTime(write.Client, lost.Ended, write.Sent)+Jitter < run.Standoff
}
