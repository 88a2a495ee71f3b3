package explore

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A cache is filled without the lock after a miss, and evicted under it. Neither is locked work, nor is its key a lock.

// evictsCache reports whether a write deletes a key of a family that the program fills without the lock.
func (r *run) evictsCache(write evidence.Effect) bool {
	if !write.Deletes {
		return false
	}
	missed := map[string]bool{}
	for _, q := range r.Requests {
		for _, e := range q.Effects {
			switch {
			case q.Hold != nil || e.Kind != evidence.Read && e.Kind != evidence.Write || evidence.Family(e.Key) != evidence.Family(write.Key):
			case e.Kind == evidence.Read && !q.Has(evidence.Write):
				missed[e.Key] = e.Absent
			case e.Kind == evidence.Write && missed[e.Key] && !e.Relative && !e.Appends && !e.Conditional && !e.Deletes:
				return true
			}
		}
	}
	return false
}

// isCached reports whether a key is set without a condition, and deleted under a lock that is taken after that and released
// later. If it were an outer lock, it would be the last to go.
func (r *run) isCached(c *evidence.Claim) bool {
	if c.Conditional || !c.Surrendered() || c.EndedBy == nil {
		return false
	}
	encloses := func(e evidence.Effect) bool {
		lock := e.Claim
		return e.Kind == evidence.Grant && lock.Conditional && c.Request.Received.Before(lock.Request.Sent) &&
			lock.Request.Received.Before(c.EndedBy.Sent) && lock.Surrendered() &&
			lock.EndedBy != nil && c.EndedBy.Received.Before(lock.EndedBy.Sent)
	}
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, encloses) })
}
