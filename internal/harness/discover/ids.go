package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// generatedIDs reports whether a run may store numbers that a server has chosen, as a row's key or a fencing token, and returns the
// counters that it draws from without a lock.
func (d *discovery) generatedIDs(r *runner.Run) (fromServer bool, counters []string) {
	fromServer = slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) && writesAnything(r)
	for _, q := range r.Requests {
		fromServer = fromServer || q.DrawsID
		for _, c := range q.Changes {
			fromServer = fromServer || c.Kind == evidence.Row && c.Old == nil
			if c.Increments && q.Hold == nil && len(q.Changes) == 1 && !r.LockKeys.Match(c.Key) {
				counters = AddOnce(counters, c.Key)
			}
		}
	}
	return fromServer, slices.DeleteFunc(counters, func(key string) bool { return isTally(r, key) })
}

// mayRepeat reports whether a run counts one of some counters down, deletes it or lets it expire.
func mayRepeat(r *runner.Run, counters []string) bool {
	resets := func(e evidence.Effect) bool {
		return slices.Contains(counters, e.Key) && (e.Kind == evidence.Remove || e.TTL > 0)
	}
	return slices.ContainsFunc(r.Requests, having(resets))
}

// isTally reports whether a run looks a counter up on the way to a write, or replaces it after its own increment. What follows from
// such a count is no generated ID, and has to be compared.
func isTally(r *runner.Run, key string) bool {
	fetches := func(e evidence.Effect) bool {
		return e.Key == key && (e.Kind == evidence.Read && !e.Blind && !e.Ambiguous && !e.Absent || e.Saves || e.Deletes)
	}
	draws := func(e evidence.Effect) bool { return e.Key == key && e.Kind == evidence.Write && e.Relative }
	replaces := func(e evidence.Effect) bool { return e.Key == key && e.Kind == evidence.Write && !e.Relative }
	isGauge := func(e evidence.Effect) bool {
		return e.Key == key && e.Kind == evidence.Grant && e.Claim.Counter && e.Claim.Surrendered()
	}
	for _, o := range r.Spec.Trace(r.Log).Operations {
		if slices.ContainsFunc(o.Requests, having(isGauge)) {
			continue // It counts itself in and out, and so rightly sees a rival.
		}
		if slices.ContainsFunc(fromFirst(o.Requests, having(fetches)), (*evidence.Request).WritesData) ||
			slices.ContainsFunc(fromFirst(o.Requests, having(draws)), having(replaces)) {
			return true
		}
	}
	return false
}

// having returns a test for a request with some effect.
func having(effect func(evidence.Effect) bool) func(*evidence.Request) bool {
	return func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, effect) }
}

// fromFirst returns the first request that matches and those after it, or none.
func fromFirst(requests []*evidence.Request, matches func(*evidence.Request) bool) []*evidence.Request {
	if i := slices.IndexFunc(requests, matches); i >= 0 {
		return requests[i:]
	}
	return nil
}
