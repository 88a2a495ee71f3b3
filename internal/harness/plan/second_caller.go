package plan

import (
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// The solo runs show only that the first caller can do its work. If user 2 has no account, no balance or no ID from its earlier
// requests, it is refused in every order, and every race passes.

// SecondCallers returns an experiment for each operation whose second caller may not get as far as the first.
func (t *Planner) SecondCallers(interleaved []Outcome, s *Sharing) (experiments []Experiment) {
	meetings := t.harmless(interleaved)
	for _, o := range t.Operations {
		own := slices.DeleteFunc(slices.Clone(meetings), func(m meeting) bool { return idOf(m.second) != idOf(o) })
		if len(own) == 0 || len(o.Positions) == 0 {
			continue
		}
		if t.CallersDiffer(o) && !slices.ContainsFunc(own, func(m meeting) bool { return !rivalFallsShort(t.Profile, o, m.Run) }) {
			experiments = append(experiments, interleaving(func(w *tester) { w.listUnableCaller(o, s) }))
		}
		if len(o.Positions) > 1 && !slices.ContainsFunc(own, func(m meeting) bool { return deadEndIn(m.Exchanges) == nil }) {
			x := deadEndIn(own[0].Exchanges)
			experiments = append(experiments, interleaving(func(w *tester) { w.report.AddGap(discover.DeadEndGap(x)) }))
		}
	}
	return experiments
}

// rivalFallsShort reports whether the second copy of a run is refused an operation, or changes nothing, unlike the first alone.
func rivalFallsShort(t *discover.Profile, o discover.Operation, r *runner.Run) bool {
	solo, operations := t.Baseline.Spec.Trace(o.Alone.Log), caller{client: 1}.operations(r.Trace())
	usual := caller{}.operations(solo)
	isRefused := r.Trace().WorkOfCaller(operations).Errors > solo.WorkOfCaller(usual).Errors
	return countChanges(usual) > 0 && (isRefused || countChanges(operations) == 0)
}

func (w *tester) listUnableCaller(o discover.Operation, s *Sharing) {
	r := w.Observe(w.secondAlone(o), runner.MaxEvents)
	if !r.IsWhole() {
		w.report.AddGap(unracedPath())
		return
	}
	if !rivalFallsShort(w.Profile, o, r) {
		return
	}
	w.report.AddGap(w.UnableCallerGap(o, r))
	for _, q := range o.Alone.Requests {
		if q.WritesData() {
			s.apart.Store(q.Signature(), true)
		}
	}
}

// secondAlone returns the case in which c2 does an operation, and c1 only its prelude.
func (w *tester) secondAlone(o discover.Operation) runner.Case {
	c := w.Series.Case(append(o.StepsOn(0), o.StepsOn(1)...), w.Series.Slot)
	for i := range o.Positions {
		c.Turns[i].Delay = runner.Never
	}
	return c
}

// deadEndIn returns a request whose response lacks what its caller needs to go on, or nil.
func deadEndIn(exchanges []*evidence.Exchange) *evidence.Exchange {
	if i := slices.IndexFunc(exchanges, func(x *evidence.Exchange) bool { return x.Lacks != "" }); i >= 0 {
		return exchanges[i]
	}
	return nil
}
