package read

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/base/escape"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// Equal times prove nothing about order, so the verdicts cannot see an overlap within one tick of the
// log's clock. That matters for loggers that write whole seconds, as Go's does by default.

// tick is what has happened to a lock within one second.
type tick struct {
	// grant and release are the last of each, or nil.
	grant, release *entry
	// isHeld reports that no release of its process has followed grant.
	isHeld bool
	// unordered is an earlier grant that conflicts with a later one, which is against, or nil.
	unordered, against *entry
}

// checkResolution looks for holds that whole seconds cannot put in order. Two grants and a release in
// one second are an anomaly, unless the lines of one file put them in turn. It needs sorted entries.
func (r *reader) checkResolution() {
	isCoarse := r.coarseSources()
	if !slices.Contains(isCoarse, true) {
		return
	}
	const reusable = 64 // Clearing a map takes time in proportion to its largest size.
	ticks, now, changesHands := map[oplog.NameID]tick{}, int64(0), false
	for i := range r.entries {
		e := &r.entries[i]
		if !isCoarse[e.source] || !e.Acquired() && e.Verb != oplog.Release {
			continue
		}
		if e.at != now {
			if now = e.at; len(ticks) > reusable {
				ticks = map[oplog.NameID]tick{}
			}
			clear(ticks)
		}
		t := ticks[e.Lock]
		r.advance(&t, e)
		if t.unordered != nil && t.release != nil { // Without a release, the verdicts see the overlap.
			r.addCoarseTime(t.unordered, t.against)
			t.unordered = nil
		}
		changesHands = changesHands || t.grant != nil && t.release != nil && t.grant.Process != t.release.Process
		ticks[e.Lock] = t
	}
	if changesHands {
		r.warn("The times are whole seconds. Where the lock changes hands within one second, a shorter overlap cannot be seen.")
	}
}

// coarseSources reports, by source, whether all its times are whole seconds.
func (r *reader) coarseSources() []bool {
	isCoarse := slices.Repeat([]bool{true}, len(r.sources))
	for i := range r.entries {
		if e := &r.entries[i]; e.at%int64(time.Second) != 0 || e.kind == logtime.Elapsed && r.TimeUnit != time.Second {
			isCoarse[e.source] = false
		}
	}
	return isCoarse
}

// advance adds a grant or a release to a tick.
func (r *reader) advance(t *tick, e *entry) {
	if e.Verb == oplog.Release {
		t.release, t.isHeld = e, t.isHeld && t.grant.Process != e.Process
		return
	}
	if t.grant != nil && conflict(t.grant, e) && (t.isHeld || !r.linesOrder(t.grant, e)) {
		t.unordered, t.against = t.grant, e
	}
	t.grant, t.isHeld = e, true
}

// conflict reports whether two grants of one lock must not overlap.
func conflict(a, b *entry) bool {
	return a.Process != b.Process && max(a.Permits, b.Permits) <= 1 && (a.Mode != oplog.Shared || b.Mode != oplog.Shared)
}

// linesOrder reports whether two entries are lines of one file that is in order of time.
func (r *reader) linesOrder(a, b *entry) bool { return a.source == b.source && !r.unsorted[a.source] }

func (r *reader) addCoarseTime(first, second *entry) {
	r.log.Anomalies.Add(anomaly.CoarseTime, func() string {
		names, evidence := r.names.Names(), "Nothing shows which came first."
		if r.linesOrder(first, second) {
			evidence = "The order of the lines suggests an overlap."
		}
		return escape.Line(fmt.Sprintf("%s and %s both acquire the lock at %s. %s",
			names[first.Process], names[second.Process], time.Unix(0, second.at).UTC().Format(time.TimeOnly), evidence))
	})
}
