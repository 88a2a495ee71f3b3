package search

import (
	"slices"

	"locksim/check"
	"locksim/trial"
)

// Break is one way in which a verdict went wrong. Two that are equal are the same find.
type Break struct {
	Verdict string // promise, belief, damage or progress
	Kind    string
	Blame   check.Blame
}

// String is "promise: double-grant, by the service".
func (b Break) String() string {
	s := b.Verdict + ": " + b.Kind
	if b.Blame != "" {
		s += ", by the " + string(b.Blame)
	}
	return s
}

// breaks lists what went wrong.
func breaks(v *check.Verdicts) []Break {
	var list []Break
	add := func(b Break) {
		if !slices.Contains(list, b) {
			list = append(list, b)
		}
	}
	for _, b := range v.Promise.Breaches {
		add(Break{"promise", b.Kind, b.Blame})
	}
	for _, w := range v.Belief.Windows {
		add(Break{"belief", "two holders", w.Blame})
	}
	for _, e := range v.Damage.Events {
		add(Break{"damage", e.Kind, e.Blame})
	}
	if s := v.Progress.Status; s == check.Stalled || s == check.Deadlocked {
		add(Break{"progress", string(s), ""})
	}
	return list
}

// Find is the first schedule that showed a break.
type Find struct {
	Break
	Spec trial.Spec
	Runs int // how many runs it took
	// Place is where it stands in the order in which all schedules are tried.
	Place []int
}

// Small is the same break in the smallest run that shows it.
func (f Find) Small() Find {
	f.Spec, _ = Shrink(f.Spec, func(r *trial.Result) bool { return slices.Contains(breaks(&r.Verdicts), f.Break) })
	return f
}

// Report is what a search did.
type Report struct {
	Finds []Find
	Runs  int
	// Complete: every schedule of up to so many dangers was tried, at every point of the
	// run and with the sizes that are tried at all. 0 where the search was cut short.
	Complete int
	// Dangers is how many can strike alone, each at each of its points.
	Dangers int
	// Coverage accounts for the runs with a fault.
	Coverage Coverage
}

// Inconclusive returns why a search without finds proves nothing, or "" if it does or has finds.
func (r *Report) Inconclusive() string {
	if len(r.Finds) > 0 || len(r.Coverage.Untested) == 0 {
		return ""
	}
	if r.horizonTooShort() {
		return reasonHorizon
	}
	return r.Coverage.Inconclusive()
}

// Exhaustive reports whether every single fault was tested at every point. Unlike Complete, it also
// accounts for runs that prove nothing, such as those that hit the event limit.
func (r *Report) Exhaustive() bool {
	return r.Complete > 0 && (len(r.Coverage.Untested) == 0 || !r.horizonTooShort() && r.Coverage.Inconclusive() == "")
}

func (r *Report) horizonTooShort() bool {
	return slices.ContainsFunc(r.Coverage.Untested, func(u Untested) bool { return u.Reason == reasonHorizon })
}
