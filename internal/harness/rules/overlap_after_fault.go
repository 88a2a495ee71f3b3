package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var overlapAfterFault = Rule{
	Name:    OverlapAfterFault,
	Level:   Error,
	Summary: "two clients hold the lock after a fault that did not take it away",
	Doc: `Two clients hold the lock, and no other bug has led to that. The run has a fault, but that has
neither outlasted the lease, ended its session nor destroyed its key. Or both have acquired after it had healed.

In the first case and without markers, the earlier holder has to write after the later one has acquired.`,
	Causes:  []string{"a renewal thread that dies of one error", "renewals so rare that one failure loses the lease"},
	Fix:     "keep renewing after an error, at least three times per TTL, and stop the work once a TTL has passed without a confirmed renewal.",
	explain: naming(explainOverlapAfterFault),
}

func explainOverlapAfterFault(run *judge.Run, o judge.Overlap) *Violation {
	first, second := o.Earlier, o.Later
	v := atAcquire(run, second, describeOverlap(o))
	v.Related, v.Relation, v.Mechanism = run.LateWrite(o), "the write without the lock", mechanism(o)
	switch late := slices.IndexFunc(first.Claims, (*evidence.Claim).HitByOldRelease); {
	case late >= 0:
		v.Request, v.Fix = first.Claims[late].EndedBy, "make a new token for each acquire and each retry, and compare it in the release."
		v.Detail += fmt.Sprintf(" An earlier release of %s has arrived late, and has deleted the key of this hold.", first.Client)
	case releasedEarly(o):
		v.Request, v.Fix = first.Claims[0].EndedBy, "finish or cancel the work before the release, also when handling an error or a signal."
		v.Detail += fmt.Sprintf(" %s has deleted its own key too early.", first.Client)
	case inheritsExpiry(run, o):
		explainInheritedExpiry(v, o)
	case expired(o) && countsFromWait(run, first.Claims[0], first.Claims[0].TTL):
		explainStaleExpiry(run, v, first.Claims[0])
	case isSwept(o) && isTakenEarly(first):
		c := first.Claims[0]
		v.Request, v.Fix = c.EndedBy, "take over a lease only once its whole duration has passed since its holder last wrote it."
		v.Detail += fmt.Sprintf(" %s takes over a lease that has %s left.", c.EndedBy.Client, Duration(c.Expires-c.Ended.At))
	case expired(o) || isSwept(o):
		v.Request = lastRequestFor(run, first, first.Claims[0])
		over := "The fault is over long before the lease"
		if run.BeginsAfterRecovery(first) {
			over, v.Fix = "The fault was over before this hold began", "keep the state of a hold with that hold, so that the next one starts afresh."
		}
		v.Detail += fmt.Sprintf(" %s, but %s lets the lease expire and works on.", over, first.Client)
	case second.Permits > 0 && second.Granted && second.Claims[0].Joined:
		explainExtraHolder(run, v, second.From)
	default:
		v.Fix = "treat an error, a timeout and a refusal alike as \"not acquired\", and acquire in one atomic step."
	}
	return v
}

// isSwept reports whether a rival has removed the claim of the earlier holder as too old. Any other removal is a bug of its own.
func isSwept(o judge.Overlap) bool {
	return slices.ContainsFunc(o.Earlier.Claims, func(c *evidence.Claim) bool {
		return c.EndedBy != nil && c.EndedBy.Client != c.Client() && c.Ended.Before(o.Later.From)
	})
}

// isTakenEarly reports whether an exclusive lease, whose expiry its rivals judge, was ended with more time to spare than the
// rounding of a stored time can take.
func isTakenEarly(h *evidence.Hold) bool {
	c := h.Claims[0]
	isJudged := h.Permits == 0 && c.Traits.Expiry.IsUpToRivals() && c.TTL > 0
	return isJudged && c.EndedBy != nil && c.Expires-c.Ended.At > min(c.TTL/2, evidence.LeaseStep)
}

// lastRequestFor returns the last attempt to set or renew a claim before it expired.
func lastRequestFor(run *judge.Run, h *evidence.Hold, c *evidence.Claim) *evidence.Request {
	for _, q := range slices.Backward(run.Requests) {
		if q.Hold == h && q.Sent.At <= c.Expires && !c.Ended.Before(q.Sent) && h.Concerns(q) {
			return q
		}
	}
	return c.Refresh
}
