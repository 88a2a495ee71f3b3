package discover

import (
	"bytes"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A cache is read, set if it is missing, and deleted later, just like a lock that checks before it sets. They differ in what a rival
// does that finds the key.

// isFilledOnMiss reports whether a key is found to be missing, and is set before anything else is written. If that is
// on a condition, or to a value of each copy's own, as with a lock, other data has to be read in between.
func (c *candidate) isFilledOnMiss(rival *runner.Run) bool {
	storesOther := func(q *evidence.Request) bool {
		return q.Signature() == c.claim.Request.Signature() && slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Grant && e.Key == c.claim.Key && e.Claim.Value != c.claim.Value
		})
	}
	misses := func(e evidence.Effect) bool { return e.Key == c.claim.Key && e.Absent }
	fetched := false
	for _, q := range slices.Backward(c.scene.Requests) {
		switch {
		case !q.Sent.Before(c.claim.Request.Sent) || !c.scene.Continues(c.claim.Request, q):
		case q.Has(evidence.Write):
			return false
		case slices.ContainsFunc(q.Effects, misses):
			return fetched || !c.claim.Conditional && !slices.ContainsFunc(rival.Requests, storesOther)
		case q.Has(evidence.Read) || len(q.Scans) > 0:
			fetched = true
		}
	}
	return false
}

// isFilledByRival reports whether the rival of a probe writes the key although it is there. So does one whose check is broken, or
// that finds room in a semaphore.
func (c *candidate) isFilledByRival() bool {
	meets := func(e evidence.Effect) bool {
		return e.Key == c.claim.Key && (e.Kind == evidence.Remove || e.Kind == evidence.Grant && e.Claim.Joined)
	}
	return slices.ContainsFunc(c.run.Requests, func(q *evidence.Request) bool {
		return q.Client == runner.ClientName(1) && q.Shape == c.claim.Request.Shape && slices.ContainsFunc(q.Effects, meets)
	})
}

// delaysRival reports whether the rival of a probe takes longer than alone from its first look at the key to its next write
// elsewhere. A hit in a cache saves time, while a waiter that gives up and works anyway has lost some.
func (c *candidate) delaysRival(rival *runner.Run) bool {
	touches := func(q *evidence.Request) bool { return runner.Touches(q, c.claim.Key) }
	return c.timeToWrite(c.run, touches) > c.timeToWrite(rival, touches)+5*runner.Hop
}

// precedesAnswer reports whether a request is answered straight after its grant, with no time for any work.
func (c *candidate) precedesAnswer() bool {
	grant := c.claim.Request
	x := c.scene.ExchangeAt(grant.Client, grant.Sent)
	return x != nil && x.Accepted() && x.Answered.At-grant.Received.At <= 5*runner.Hop
}

// leavesAnswer reports whether the rival of a probe gives the very responses of its solo run, so its caller has not been refused.
func (c *candidate) leavesAnswer(rival *runner.Run) bool {
	answers := slices.DeleteFunc(slices.Clone(c.run.Exchanges), func(x *evidence.Exchange) bool { return x.Client != runner.ClientName(1) })
	return slices.EqualFunc(answers, rival.Exchanges, func(x, y *evidence.Exchange) bool {
		return x.Status == y.Status && (x.Login || bytes.Equal(x.Content, y.Content))
	})
}

// isCached reports whether a key is set without a condition, and deleted under a lock that is taken after that and released
// later. If it were an outer lock, it would be the last to go.
func isCached(r *runner.Run, c *evidence.Claim) bool {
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
