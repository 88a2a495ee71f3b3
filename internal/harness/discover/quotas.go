package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// The key of a rate limiter has the marks of a lock: it is set on a condition, and expires. It may be a counter, a log of times
// or a bucket of tokens. But nobody gives it back, and a rival takes its own share and goes on as if it were alone.

// withoutQuotas probes the candidates that are never given back, and drops those that a rival shares. It lists them.
func (d *discovery) withoutQuotas(all []*candidate, rival *runner.Run) []*candidate {
	probes := 0
	return slices.DeleteFunc(all, func(c *candidate) bool {
		if !c.mayBeQuota() || probes == MaxProbes {
			return false
		}
		probes++
		c.probed = d.probe(c, rival)
		isQuota := c.worksOn && c.response != waits && c.isShared() && answersAsAlone(c.run, rival)
		if isQuota {
			d.report.AddGap(runner.Gap{What: "the key " + c.claim.Key + " as a lock",
				Reason: "a rival changes it too and goes on, so it is taken for data, such as a quota; if it is a lock, name it with --lock",
				Faults: slices.Concat(evidence.Races, disruptions), Assumption: noLockInData})
		}
		return isQuota
	})
}

// mayBeQuota reports whether an operation ends without giving back a key that has the marks of a lock. A last look at a
// counter is no attempt to.
func (c *candidate) mayBeQuota() bool {
	counts := func(q *evidence.Request) bool {
		return slices.ContainsFunc(q.Changes, func(x evidence.Change) bool { return x.Key == c.claim.Key && x.Increments })
	}
	_, finishes := c.scene.Finish()
	keeps := finishes && !c.released || slices.ContainsFunc(c.scene.Requests, counts)
	return c.actsAsLock() && !c.isPrimitive() && !c.claim.Surrendered() && keeps
}

// isShared reports whether the rival of a probe changes the key while that is there, and knows of that: it counts, adds a
// member, or computes a new value.
func (c *candidate) isShared() bool {
	key := c.claim.Key
	return slices.ContainsFunc(c.run.Requests, func(q *evidence.Request) bool {
		joins := func(e evidence.Effect) bool { return e.Kind == evidence.Grant && e.Key == key && e.Claim.Joined }
		updates := func(x evidence.Change) bool {
			replaces := x.Old != nil && x.New != nil && *x.Old != *x.New
			return x.Key == key && replaces && (x.Increments || runner.HasEffectOn(q, key, evidence.Read))
		}
		return q.Client == runner.ClientName(1) && (slices.ContainsFunc(q.Effects, joins) || slices.ContainsFunc(q.Changes, updates))
	})
}

// answersAsAlone reports whether c2 gives only statuses that it gives in its solo run.
func answersAsAlone(r, solo *runner.Run) bool {
	return !slices.ContainsFunc(r.Exchanges, func(x *evidence.Exchange) bool {
		isUsual := slices.ContainsFunc(solo.Exchanges, func(usual *evidence.Exchange) bool { return usual.Status == x.Status })
		return x.Client == runner.ClientName(1) && x.Answered.Happened() && !isUsual
	})
}
