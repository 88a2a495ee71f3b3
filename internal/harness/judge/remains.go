package judge

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// A service without a lock has none to strand. But a copy that dies between two writes can leave data on which the others fail.

// Patience outlasts the back-off of most programs, and the rounds of their sweepers.
const Patience = 10 * time.Minute

func (c *assessment) judgeRemains() {
	isKill := func(a fault.Action) bool { return a.Kind == fault.KindKill }
	if len(c.Holds) > 0 || len(c.Faults) != 1 || !c.HasFault(isKill) || c.End < c.Faults[0].At+Patience {
		return
	}
	kill := c.Faults[0]
	o, left := c.Trace().FailureAfter(kill.Who)
	if o == nil || o.Exchange.Sent.At < kill.At+Patience {
		return
	}
	willExpire := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && (e.Claim.Expires != history.Forever || e.Claim.StoredTime > o.Exchange.Sent.At)
	}
	blame := Bug
	if slices.ContainsFunc(left.Effects, willExpire) {
		blame = Unknown
	}
	c.add(NoRecovery{Window: Window{kill.At, o.Exchange.Sent.At}, Failing: o.Exchange, Remains: left}, blame, o.Ended())
}
