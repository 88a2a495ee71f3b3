package plan

import (
	"slices"

	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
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
