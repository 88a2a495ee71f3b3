package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A run without a cycle of conflicts is serializable whatever the data. One with a cycle may have a serial outcome only
// by luck: two buyers who both see a stock of 10 do no harm.

// StaleCheck is a read that a rival makes outdated before the reader's next change of protected data. The rival cannot be
// taken to come wholly after the reader.
type StaleCheck struct {
	*evidence.Request
	// Reread means that another line sees the new value in time. Only a run at the limit shows whether that repeats the check.
	Reread bool
}

// StaleChecks returns those of a run.
func (t *Trace) StaleChecks() (stale []StaleCheck) {
	if t.hasRequestAside() {
		return t.widened().StaleChecks()
	}
	byOperation := map[*Operation][]Access{}
	for _, a := range t.accesses() {
		if a.Operation != nil && slices.ContainsFunc(t.spec.placesOf(a), t.spec.Protects) && !a.ofQueue && !a.Operation.sharesProcess {
			byOperation[a.Operation] = addAccess(byOperation[a.Operation], a)
		}
	}
	for _, o := range t.Operations {
		for _, rival := range t.Operations {
			if rival != o && o.firstStep() < rival.lastStep() && rival.firstStep() < o.lastStep() {
				stale = append(stale, t.spec.staleChecks(byOperation[o], byOperation[rival])...)
			}
		}
	}
	return stale
}

func (s *Spec) staleChecks(own, rivals []Access) (stale []StaleCheck) {
	if !slices.ContainsFunc(rivals, func(a Access) bool { return slices.ContainsFunc(own, a.precedes) }) {
		return nil
	}
	for _, check := range keep(own, s.isCheck) {
		missed := slices.IndexFunc(rivals, check.precedes)
		if missed < 0 {
			continue
		}
		read, change := check.Request, rivals[missed]
		act := slices.IndexFunc(own, func(a Access) bool {
			return a.Writes && read.Sent.Before(a.Request.Sent) && change.to.Before(a.to) && s.IsUnasked(read) == s.IsUnasked(a.Request)
		})
		if act < 0 {
			continue
		}
		rereads := keep(own, func(a Access) bool {
			return change.precedes(a) && !own[act].Request.Sent.Before(a.Request.Sent) && a.informs()
		})
		if !slices.ContainsFunc(rereads, func(a Access) bool { return a.Request.Signature() == read.Signature() }) { // That is a retry.
			stale = append(stale, StaleCheck{read, len(rereads) > 0})
		}
	}
	return stale
}

// Work returns how many changes of protected data an operation makes, and whether it reads any that may change.
func (t *Trace) Work(o *Operation) (changes int, checks bool) {
	return len(keep(o.changes, func(c *change) bool { return t.spec.Protects(c.place) })),
		slices.ContainsFunc(t.accesses(), func(a Access) bool { return a.Operation == o && t.spec.isCheck(a) })
}

// informs reports whether an access lets its sender, or a condition in its request, see the current value.
func (a Access) informs() bool {
	isUnconditional := func(e evidence.Effect) bool { return e.Kind == evidence.Write && !e.Conditional }
	isConditional := func(e evidence.Effect) bool { return e.Conditional && e.Key == a.Key }
	return slices.ContainsFunc(a.Request.Effects, isConditional) || !a.Writes && !slices.ContainsFunc(a.Request.Effects, isUnconditional)
}
