package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A waiter may carry something from its refusal into its later attempts, such as an old version, and so miss a lock that a new
// copy would get at once. It may also have its reasons, such as a cooldown, so this is no violation.

func (r *Reference) learnHandovers(serial []*evidence.Log) {
	r.passedOn = map[string]bool{}
	for _, log := range serial {
		claims := r.claims(log)
		for i, c := range claims {
			succeeds := func(next *evidence.Claim) bool { return next.Key == c.Key && next.Client() != c.Client() }
			if c.Surrendered() && slices.ContainsFunc(claims[i+1:], succeeds) {
				r.passedOn[evidence.Family(c.Key)] = true
			}
		}
	}
}

// StarvedWaiter returns the last request of a client that keeps asking for a key after its last holder has released it, and never
// gets it. It is nil if there is none.
func (r *Reference) StarvedWaiter(log *evidence.Log) *evidence.Request {
	claims := r.claims(log)
	for _, c := range claims {
		outlasts := func(other *evidence.Claim) bool {
			return other != c && other.Key == c.Key && (!other.Ended.Happened() || c.Ended.Before(other.Ended))
		}
		if !c.Surrendered() || !r.passedOn[evidence.Family(c.Key)] || slices.ContainsFunc(claims, outlasts) {
			continue
		}
		for _, p := range log.Processes {
			hasHeld := func(own *evidence.Claim) bool { return own.Key == c.Key && own.Client() == p.Name }
			if last := lastInVain(log, p.Name, c); last != nil && !slices.ContainsFunc(claims, hasHeld) {
				return last
			}
		}
	}
	return nil
}

// lastInVain returns a client's last request for the key of a claim, if it has met that claim and asks on well after its end.
func lastInVain(log *evidence.Log, client string, c *evidence.Claim) *evidence.Request {
	var later []*evidence.Request
	hasMet := false
	for _, q := range log.Requests {
		switch {
		case q.Client != client || !q.Executed.Happened() || !slices.Contains(q.Keys, c.Key):
		case q.Executed.At > c.Ended.At+c.Embargo:
			later = append(later, q)
		case c.Request.Executed.Before(q.Executed):
			hasMet = true
		}
	}
	if !hasMet || len(later) == 0 || later[len(later)-1].Executed.At-later[0].Executed.At <= idle {
		return nil
	}
	return later[len(later)-1]
}
