package outcome

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A cache whose value changes is data, since a race can leave an old value in it. To leave it empty does no harm, but
// to delete a reservation does. An experiment tells them apart: the key is left to expire between two operations.

// EvictedTTL returns the longest TTL of the protected keys that a run both sets and deletes, or 0.
func (t *Trace) EvictedTTL() (longest time.Duration) {
	evicted := t.evictedPlaces()
	for _, c := range keep(t.changes, func(c *change) bool { return evicted[c.place] }) {
		for _, e := range keep(c.request.Effects, func(e evidence.Effect) bool { return e.Key == c.Key }) {
			longest = max(longest, e.TTL)
		}
	}
	return longest
}

func (t *Trace) evictedPlaces() map[string]bool {
	evicted := map[string]bool{}
	for _, c := range t.ownChanges() {
		if c.New == nil && c.Kind == evidence.Value && t.spec.Protects(c.place) {
			evicted[c.place] = true
		}
	}
	return evicted
}

// learnRestored notes the evicted places that an operation has found expired, and has filled as they were with the same answer.
func (s *Spec) learnRestored(pair Pair) {
	usual, expired := s.Trace(pair.First), s.Trace(pair.Again)
	if !slices.EqualFunc(usual.Operations, expired.Operations, func(a, b *Operation) bool { return s.kindOf(a) == s.kindOf(b) }) {
		return
	}
	differing, evicted := differingPlaces(s.state(usual.ownChanges()), s.state(expired.ownChanges())), usual.evictedPlaces()
	last := map[cell]*string{}
	s.restored = map[string]bool{}
	for _, c := range expired.ownChanges() {
		id := cell{c.Key, c.Member}
		restores := c.Old == nil && last[id] != nil && format(s.masks.valueOf(c.Change, last[id])) == format(s.masks.valueOf(c.Change, c.New))
		if restores && evicted[c.place] && !slices.Contains(differing, c.place) {
			s.restored[c.place] = true
		}
		last[id] = c.New
	}
}

// emptyCaches returns the set of the places that a run has emptied in the end, and that the next operation would fill again.
func (t *Trace) emptyCaches() map[string]bool {
	empty, seen := map[string]bool{}, map[cell]bool{}
	for _, c := range slices.Backward(t.changes) {
		if id := (cell{c.Key, c.Member}); t.spec.restored[c.place] && !seen[id] {
			soFar, known := empty[c.place]
			seen[id], empty[c.place] = true, c.New == nil && (soFar || !known)
		}
	}
	return empty
}
