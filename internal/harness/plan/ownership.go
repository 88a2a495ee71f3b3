package plan

import (
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// Each caller sends its own login and its own earlier requests. If those create an event, each then books its own, and no
// interleaving can show a race.

// OwnRecords returns an experiment for each request that has been raced with itself, which looks for that.
func (t *Planner) OwnRecords(interleaved []Outcome) (experiments []Experiment) {
	meet := func(r *runner.Run) bool {
		return r.IsWhole() && (len(r.Holds) > 0 && sharesLock(r) || r.Trace().SharesRecord())
	}
	haveMet, seen := slices.ContainsFunc(interleaved, func(o Outcome) bool { return slices.ContainsFunc(o.Runs, meet) }), map[string]bool{}
	for _, m := range t.harmless(interleaved) {
		if m.isOfRequests() && idOf(m.first) == idOf(m.second) && !seen[m.id()] && len(rivalsUses(m.Run)) > 0 {
			seen[m.id()] = true
			experiments = append(experiments, interleaving(func(w *tester) { w.listOwnRecord(m.first, haveMet) }))
		}
	}
	return experiments
}

// listOwnRecord tells a caller's own record from the next of a pool, which would be another if the first caller did nothing.
func (w *tester) listOwnRecord(o discover.Operation, haveMet bool) {
	both := w.Series.Case(append(o.StepsOn(0), o.StepsOn(1)...), w.Series.Slot)
	second := both
	second.Turns = slices.Clone(both.Turns)
	for i := range o.Positions {
		second.Turns[i].Delay = runner.Never
	}
	alone := rivalsUses(w.Observe(second, runner.MaxEvents))
	for _, use := range rivalsUses(w.Observe(both, runner.MaxEvents)) {
		if slices.ContainsFunc(alone, use.Repeats) {
			w.report.AddGap(discover.OwnRecordGap(use, !haveMet && use.Key != ""))
		}
	}
}

// rivalsUses returns those of the second copy that no other caller shares.
func rivalsUses(r *runner.Run) []outcome.OwnUse {
	if !r.IsWhole() {
		return nil
	}
	return r.Trace().OwnUses(caller{client: 1}.operations(r.Trace()))
}
