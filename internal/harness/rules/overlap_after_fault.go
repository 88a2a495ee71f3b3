package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var overlapAfterFault = Rule{
	Name:    OverlapAfterFault,
	Level:   Error,
	Summary: "two clients hold the lock after a fault that did not take it away",
	Doc: `Two clients hold the lock, and no other rule explains it. The run has a fault, but that has
neither outlasted the lease, ended its session nor destroyed its key.

Without markers, the earlier holder has to write after the later one has acquired.`,
	Causes:   []string{"a renewal thread that dies of one error", "renewals so rare that one failure loses the lease"},
	Fix:      "keep renewing after an error, at least three times per TTL, and stop the work once a TTL has passed without a confirmed renewal.",
	fallback: true,
	check:    checkOverlapAfterFault,
}

func checkOverlapAfterFault(run *Run) (found []Violation) {
	if len(run.Faults) == 0 || len(run.Overlaps()) == 0 || run.LockTaken() {
		return nil
	}
	for _, o := range run.Overlaps() {
		first, second := o.Earlier, o.Later
		writes := run.Writes(first)
		late := slices.IndexFunc(writes, func(w *evidence.Request) bool { return second.From.Before(w.Sent) })
		if first.Acquired == nil && (late < 0 || o.MayBeShared()) {
			continue
		}
		v := run.atAcquire(second, fmt.Sprintf("%s acquires %s while %s holds it.", second.Client, second.Lock, first.Client))
		if late >= 0 {
			v.Related, v.Relation, v.Until = writes[late], "the write without the lock", writes[late].Executed
		}
		switch claims := first.Claims; {
		case len(claims) > 0 && claims[0].Surrendered() && claims[0].Ended.Before(second.From):
			v.Request, v.Fix = claims[0].EndedBy, "finish or cancel the work before the release, also when handling an error or a signal."
			v.Detail += fmt.Sprintf(" %s has deleted its own key too early.", first.Client)
		case len(claims) > 0 && claims[0].Expires < second.From.At:
			v.Request = run.lastRequestFor(first, claims[0])
			v.Detail += fmt.Sprintf(" The fault is over long before the lease, but %s lets the lease expire and works on.", first.Client)
		default:
			v.Fix = "treat an error, a timeout and a refusal alike as \"not acquired\", and acquire in one atomic step."
		}
		found = append(found, v)
	}
	return found
}

// lastRequestFor returns the last attempt to set or renew a claim before it expired.
func (run *Run) lastRequestFor(h *evidence.Hold, c *evidence.Claim) *evidence.Request {
	for _, q := range slices.Backward(run.Requests) {
		if q.Hold == h && q.Sent.At <= c.Expires && h.Concerns(q) {
			return q
		}
	}
	return c.Refresh
}
