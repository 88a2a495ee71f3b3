package plan

import (
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// An outdated check does harm only at its limit: the last seat, or the last of a balance. The user's data need not be there.
// So the rival is repeated until the check refuses, and the two are interleaved again one step before that.

// maxRepeats is how far a limit is looked for. Every run of the race then has up to so many earlier operations.
const maxRepeats = 20

// AtLimits returns an experiment for each pair of operations in which the first has acted on an outdated check without harm, or
// one has taken a fallback, which may lack the check.
func (t *Planner) AtLimits(interleaved []Outcome) (experiments []Experiment) {
	doubts := map[string][]runner.Gap{}
	for _, m := range t.harmless(interleaved) {
		trace := m.Trace()
		gaps, planned := doubts[m.id()]
		for _, check := range trace.StaleChecks() {
			if check.Client == runner.ClientName(0) {
				gaps = append(gaps, discover.OtherDataGap(check))
			}
		}
		fallsBack := slices.ContainsFunc(trace.Operations, func(o *outcome.Operation) bool { return len(trace.Fallbacks(o)) > 0 })
		if m.Comparison.Result == outcome.Doubtful || len(gaps) == 0 && !fallsBack {
			continue
		}
		doubts[m.id()] = gaps
		if !planned {
			experiments = append(experiments, interleaving(func(w *tester) {
				if gaps := doubts[m.id()]; !w.raceAtLimit(m.pairing) && len(gaps) > 0 {
					w.report.AddGap(gaps[0])
				}
			}))
		}
	}
	return experiments
}

// raceAtLimit interleaves a pairing at the limit of its first operation's check, and reports whether that is within reach.
func (w *tester) raceAtLimit(p pairing) bool {
	if !canRepeat(w.Profile, p) {
		return false
	}
	usual := w.observeAfter(p, 1)
	if usual.changes == 0 && usual.IsWhole() { // The test's own data is at the limit.
		return true
	}
	below, beyond := usual, w.observeAfter(p, maxRepeats)
	if beyond.changes >= usual.changes && idOf(p.first) == idOf(p.second) { // The window of a rate limit may have passed by then.
		doesLess := func(operations []*outcome.Operation) bool {
			changes, _ := beyond.workOf(operations)
			return changes < usual.changes
		}
		if repeats := slices.IndexFunc(beyond.callers(), doesLess); repeats > usual.repeats {
			beyond = w.observeAfter(p, repeats)
		}
	}
	for beyond.changes < usual.changes && beyond.repeats-below.repeats > 1 {
		if middle := w.observeAfter(p, (below.repeats+beyond.repeats)/2); middle.changes < usual.changes {
			beyond = middle
		} else {
			below = middle
		}
	}
	if beyond.changes >= usual.changes || !beyond.checks { // Something else may refuse it first, such as a rate limit.
		return false
	}
	p.first.Alone = below.Run
	w.switchEverywhere(p)
	return true
}

// latecomer is a run with the [outcome.Trace.Work] of the caller that comes after some repeats.
type latecomer struct {
	*runner.Run
	repeats, changes int
	checks           bool
}

func (w *tester) observeAfter(p pairing, repeats int) latecomer {
	l := latecomer{Run: w.Observe(w.afterRepeats(p, repeats), runner.MaxEvents), repeats: repeats}
	if l.IsWhole() {
		l.changes, l.checks = l.workOf(caller{}.operations(l.Trace()))
	}
	return l
}

func (l latecomer) workOf(operations []*outcome.Operation) (changes int, checks bool) {
	for _, o := range operations {
		n, reads := l.Trace().Work(o)
		changes, checks = changes+n, checks || reads
	}
	return changes, checks
}

// callers returns the operations of each caller in turn, if all are asked to do the same.
func (l latecomer) callers() [][]*outcome.Operation {
	last := caller{}.operations(l.Trace())
	all := slices.DeleteFunc(slices.Clone(l.Trace().Operations), func(o *outcome.Operation) bool {
		return len(o.Requests) == 0 || !slices.ContainsFunc(last, func(own *outcome.Operation) bool { return own.Name() == o.Name() })
	})
	slices.SortFunc(all, func(a, b *outcome.Operation) int { return a.Requests[0].Sent.Seq - b.Requests[0].Sent.Seq })
	callers := make([][]*outcome.Operation, l.repeats+1)
	for i, o := range all {
		turn := i * len(callers) / len(all)
		callers[turn] = append(callers[turn], o)
	}
	return callers
}

// afterRepeats returns the case in which other callers repeat the second operation of a pairing, and c1 then does the first.
func (w *tester) afterRepeats(p pairing, repeats int) runner.Case {
	steps := w.RepeatsBefore(p.first, p.second, repeats)
	c := w.Series.Case(append(steps, p.first.StepsOn(0)...), w.Series.Slot)
	c.Extra = true
	return w.Series.WithCaller(c, p.second.Program, 1, 0)
}
