package plan

import (
	"slices"
	"time"

	"locksim/internal/experiment"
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
	for _, race := range t.Sweeps {
		switch timer := race.Case.Lull.Timer; {
		case timer.Wakes[0] > 0:
			experiments = append(experiments, interleaving(func(w *tester) { w.sweepTogether(race) }))
		case !timer.Stalls:
			experiments = append(experiments, interleaving(func(w *tester) { w.crossRound(race) }))
		case t.allows(experiment.Pause):
			class := experiment.Pause
			if len(t.Baseline.LockKeys) == 0 {
				class = experiment.StatementPause
			}
			experiments = append(experiments, Experiment{Class: class, run: func(w *tester) { w.stall(race) }})
		}
	}
	return experiments
}

// stall judges the case in which a paused request overwrites what a timer has made of its unfinished work.
func (w *tester) stall(race discover.SweepRace) {
	r := w.Try(race.Case)
	r.Contended = true
	if !r.ShowsHarm() {
		w.report.AddGap(runner.Gap{What: "the harm of a paused request that overwrites this change by a timer", Output: []string{race.Write.Text},
			Reason: "no wrong data was seen, but somebody may have acted on it; make the request's write conditional",
			Faults: []string{experiment.Pause.Test.ID, experiment.StatementPause.Test.ID}, Assumption: "a request may overrule a timer"})
	}
}

// crossing is a case in which c2 does its work at a fixed time, after the first caller of c1 would have finished.
type crossing struct {
	runner.Case
	// scene is a run in which that caller is not disturbed.
	scene *runner.Run
	// end is when c2 has finished, and slot how long that caller may take.
	end, slot time.Duration
	// pause stops c1 for some time.
	pause func(time.Duration) fault.Action
	// rival returns the requests of c2 in a run that conflict with that caller.
	rival func(*runner.Run) []*evidence.Request
	gap   func(reason string) runner.Gap
}

// crossDeadline lets the deadline of the first operation pass, and the second do its work.
func (w *tester) crossDeadline(p pairing) {
	scene, x := p.scene(), timingOf(p.second, p.first)
	arrival := scene.Case.Lull.Deadline + x.conflict - x.start
	c, needed := w.withSecond(p, arrival)
	w.cross(crossing{Case: c, scene: scene, end: arrival + needed, slot: w.Series.Slot,
		pause: func(length time.Duration) fault.Action { return fault.Pause(runner.ClientName(0), fault.GC, length) },
		rival: func(r *runner.Run) []*evidence.Request { return conflicting(r, 1, 0, p.first) },
		gap:   func(reason string) runner.Gap { return discover.DeadlineGap(p.first, reason) }})
}

// crossRound lets a timer fire during a request. The copy with the request is suspended, or its own timer would fire too.
func (w *tester) crossRound(race discover.SweepRace) {
	c, timer := race.Case, race.Case.Lull.Timer
	scene := w.Observe(c, w.EventLimit())
	c.Horizon += 2 * (timer.To - timer.Lead - c.Lull.To)
	w.cross(crossing{Case: c, scene: scene, end: timer.To, slot: timer.Slot,
		pause: func(length time.Duration) fault.Action {
			return fault.Pause(runner.ClientName(0), fault.Suspend, length)
		},
		rival: conflictingInRound,
		gap:   func(reason string) runner.Gap { return discover.SweepGap(race.Write, reason) }})
}

func conflictingInRound(r *runner.Run) []*evidence.Request {
	round := r.Trace().RoundOf(runner.ClientName(1))
	if round == nil {
		return nil
	}
	var names []string
	for _, o := range (caller{}).operations(r.Trace()) {
		names = append(names, o.Name())
	}
	return r.Trace().Conflicting(round, names...)
}

// cross stops c1 at each kind of request while c2 works.
func (w *tester) cross(x crossing) {
	scene, seen := x.scene, map[string]bool{}
	for _, o := range (caller{}).operations(scene.Spec.Trace(scene.Log)) {
		for i, q := range o.Requests {
			if len(q.Effects)+len(q.Scans) == 0 && !commits(scene, q) || seen[q.Signature()] || q.Sent.At < x.Lull.Timer.Bedtime {
				continue
			}
			seen[q.Signature()] = true
			needed := x.end - q.Sent.At
			w.pauseBefore(x, q, min(needed, holdBack(scene, switchPoint{Request: o.Requests[max(0, i-1)]}, needed).For))
			for _, seam := range seamsOf(q) {
				if held := holdBack(scene, seam, needed); held.For < runner.SlowReply/2 { // The client's timeouts run meanwhile.
					w.tryCrossing(x, x.Case, q.Sent.At+held.For, held)
				} else if q.Compound {
					w.report.AddGap(x.gap("a request's statement would have to wait too long between its own steps"))
				}
			}
		}
	}
}

// pauseBefore pauses c1 before a request for some time, and then only until c2 has got to each of its places. A late reply
// would not do: a program looks at its clock after it has read the deadline.
func (w *tester) pauseBefore(x crossing, q *evidence.Request, longest time.Duration) {
	pausedUntil := func(end time.Duration) runner.Case {
		return x.With(before(x.scene, q).anchor.Do(x.pause(end - q.Sent.At)))
	}
	latest := q.Sent.At + longest
	once := w.tryCrossing(x, pausedUntil(latest), latest)
	for _, place := range switchPointsAmong(once, x.rival(once)) {
		if end := place.Executed.At + runner.Hop/2; q.Sent.At < end && end < latest && !isRefused(once, place.Request) {
			w.tryCrossing(x, pausedUntil(end), end, holdBack(once, place, x.slot))
		}
	}
}

func switchPointsAmong(r *runner.Run, requests []*evidence.Request) (points []switchPoint) {
	for _, q := range placesAmong(r, requests) {
		points = append(points, switchPoint{Request: q})
	}
	return append(points, seamsOf(splitKinds{}.add(requests)...)...)
}

const strayRound = "another of its rounds has got in the way"

// tryCrossing runs a case of a crossing in which c1 goes on at some time.
func (w *tester) tryCrossing(x crossing, c runner.Case, resumes time.Duration, held ...runner.HoldBack) *runner.Run {
	c.HoldBacks = held
	r := w.Try(c)
	rival := x.rival(r)
	r.Contended = slices.ContainsFunc(rival, func(q *evidence.Request) bool { return q.Sent.At < resumes })
	switch {
	case r.Trace().HasStraySweep():
		r.Contended = false
		w.report.AddGap(x.gap(strayRound))
	case !r.Contended && len(rival) > 0 && resumes < x.end:
		w.report.AddGap(x.gap("a lease is too short for the pause in which the two would meet"))
	}
	return r
}

// sweepTogether lets the copy whose timer fires first wait for the other. Then it lets c2 overtake c1 at each of its places.
func (w *tester) sweepTogether(race discover.SweepRace) {
	c, timer := race.Case, race.Case.Lull.Timer
	r := w.Observe(c, w.EventLimit())
	if own, other := openersIn(r); own != nil {
		early, wait := own, other.Began().At-own.Began().At-runner.ContentionOffset
		if wait < 0 {
			early, c.Lull.Timer.To, c.Horizon = other, timer.To-wait, c.Horizon-wait
		}
		r = w.Try(c.With(before(r, early).anchor.Do(fault.Pause(early.Client, fault.Suspend, max(time.Microsecond, wait.Abs())))))
	}
	own, other := openersIn(r)
	r.Contended = own != nil && (other.Began().At-own.Began().At).Abs() < runner.Hop && !r.Trace().HasStraySweep()
	if !r.Contended {
		w.report.AddGap(discover.SweepGap(race.Write, "two copies have not fired at the same time"))
		return
	}
	c, round := r.Case, r.Trace().OperationOf(own)
	for _, place := range switchPointsAmong(r, r.Trace().Conflicting(round, round.Name())) {
		c.HoldBacks = []runner.HoldBack{holdBack(r, place, timer.To-timer.From)}
		again := w.Try(c)
		again.Contended = !again.Trace().HasStraySweep()
		if !again.Contended {
			w.report.AddGap(discover.SweepGap(race.Write, strayRound))
		}
	}
}

// openersIn returns the first requests of the rounds of c1 and c2, or nil unless both have one.
func openersIn(r *runner.Run) (own, other *evidence.Request) {
	first, second := r.Trace().RoundOf(runner.ClientName(0)), r.Trace().RoundOf(runner.ClientName(1))
	if first == nil || second == nil {
		return nil, nil
	}
	return first.Requests[0], second.Requests[0]
}
