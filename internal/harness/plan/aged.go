package plan

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// AgedInterleavings returns the experiments of a profile whose data has aged.
func (t *Planner) AgedInterleavings() (experiments []Experiment) {
	for _, race := range t.AgedRaces {
		p := pairing{first: race.First, second: race.Second, slack: t.Series.Slot}
		if p.scene().Case.Lull.Deadline > 0 {
			experiments = append(experiments, interleaving(func(w *tester) { w.crossDeadline(p) }))
			continue
		}
		for _, places := range switchPointsOf(p) {
			experiments = append(experiments, interleaving(func(w *tester) { w.switchTwice(p, places) }))
		}
	}
	for _, c := range t.Sweeps {
		experiments = append(experiments, interleaving(func(w *tester) { w.sweepTogether(c) }))
	}
	return experiments
}

// crossDeadline pauses the first operation before each kind of request, while its deadline passes and the second does its work.
// A late reply would not do: a program looks at its clock after it has read the deadline.
func (w *tester) crossDeadline(p pairing) {
	scene, x, seen := p.scene(), timingOf(p.second, p.first), map[string]bool{}
	arrival := scene.Case.Lull.Deadline + x.conflict - x.start
	for _, o := range (caller{}).operations(scene.Spec.Trace(scene.Log)) {
		for i, q := range o.Requests {
			if len(q.Effects)+len(q.Scans) == 0 && !commits(scene, q) || seen[q.Signature()] {
				continue
			}
			seen[q.Signature()] = true
			c, needed := w.withSecond(p, arrival)
			pause := holdBack(scene, switchPoint{Request: o.Requests[max(0, i-1)]}, arrival+needed-q.Sent.At).For
			r := w.Try(c.With(before(scene, q).anchor.Do(fault.Pause(q.Client, fault.GC, pause))))
			isInTime := func(x *evidence.Request) bool { return x.Sent.At < q.Sent.At+pause }
			rival := conflicting(r, 1, 0, p.first)
			r.Contended = slices.ContainsFunc(rival, isInTime)
			if !r.Contended && len(rival) > 0 {
				w.report.AddGap(discover.DeadlineGap(p.first, "its lease is too short for a pause in which a rival could come"))
			}
		}
	}
}

// sweepTogether shifts the timers of c1, so that it looks for expired data at the same moment as c2.
func (w *tester) sweepTogether(c runner.Case) {
	offsetIn := func(r *runner.Run) (offset time.Duration, bothLook bool) {
		polls := r.Trace().FirstPolls(c.Lull.To / 2)
		return polls[runner.ClientName(1)] - polls[runner.ClientName(0)], len(polls) > 1
	}
	offset, bothLook := offsetIn(w.Observe(c, w.EventLimit()))
	if bothLook {
		c.Lull.Oversleep = offset - runner.ContentionOffset
	}
	r := w.Try(c)
	offset, bothLook = offsetIn(r)
	r.Contended = bothLook && offset.Abs() < runner.Hop
	if !r.Contended {
		w.report.AddGap(runner.Gap{What: "two timers that find the same expired data", Faults: evidence.Races,
			Reason: "they have not looked for it at the same time, perhaps thanks to a lock", Assumption: "no two timers take the same job"})
	}
}
