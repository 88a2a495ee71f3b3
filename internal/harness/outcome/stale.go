package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A run without a cycle of conflicts is serializable whatever the data. One with a cycle may have a serial outcome only
// by luck: two buyers who both see a stock of 10 do no harm.

// StaleChecks returns, for each operation of a run that has one, its first protected change after a read that a rival has made
// outdated. The rival cannot be taken to come wholly after it, and it has not looked again.
func (t *Trace) StaleChecks() (stale []Conflict) {
	byOperation := map[*Operation][]Access{}
	for _, a := range t.accesses() {
		if a.Operation != nil && t.spec.Protects(a.Place) && !a.ofQueue && !a.Operation.sharesProcess {
			byOperation[a.Operation] = append(byOperation[a.Operation], a)
		}
	}
	for _, o := range t.Operations {
		for _, rival := range t.Operations {
			if rival == o || rival.lastStep() < o.firstStep() || o.lastStep() < rival.firstStep() {
				continue
			}
			if x, found := t.spec.staleCheck(byOperation[o], byOperation[rival]); found {
				stale = append(stale, x)
			}
		}
	}
	return stale
}

func (s *Spec) staleCheck(own, rivals []Access) (x Conflict, found bool) {
	back := edgesBetween(rivals, own)
	if len(back) == 0 {
		return x, false
	}
	for _, missed := range slices.Backward(edgesBetween(keep(own, s.isCheck), rivals)) {
		check, change := missed.from, missed.to
		for _, act := range own {
			looksAgain := func(a Access) bool {
				return change.precedes(a) && !act.Request.Sent.Before(a.Request.Sent) && a.informs()
			}
			if act.Writes && check.Request.Sent.Before(act.Request.Sent) && change.to.Before(act.to) && !slices.ContainsFunc(own, looksAgain) {
				return Conflict{Check: check, Change: change, Other: back[0].from, Act: act}, true
			}
		}
	}
	return x, false
}

// informs reports whether an access lets its sender, or a condition in its request, see the current value.
func (a Access) informs() bool {
	isUnconditional := func(e evidence.Effect) bool { return e.Kind == evidence.Write && !e.Conditional }
	isConditional := func(e evidence.Effect) bool { return e.Conditional && e.Key == a.Key }
	return slices.ContainsFunc(a.Request.Effects, isConditional) || !a.Writes && !slices.ContainsFunc(a.Request.Effects, isUnconditional)
}
