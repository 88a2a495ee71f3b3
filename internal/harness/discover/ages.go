package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// Some code runs only once data has aged: the release of an expired order, the reset of a quota, the refresh of a token. No
// serial run reaches it. This file finds such code by letting time pass, and aged.go prepares its races.

const day = 24 * time.Hour

// ages holds the lulls that are tried. Each is just short of a usual lifetime, so that a login may outlast a reservation.
// The last outlasts a month, and not [runner.Never].
var ages = []time.Duration{0, 50 * time.Second, 4 * time.Minute, 13 * time.Minute, 50 * time.Minute, 23 * time.Hour, 6 * day, 32 * day}

func agesBelow(limit time.Duration) []time.Duration {
	return slices.DeleteFunc(slices.Clone(ages), func(age time.Duration) bool { return age >= limit })
}

// lullEvents is what a lull may cost. Servers that send heartbeats use it up within minutes.
const lullEvents = 4 * runner.EventsPerRun

// aging is an operation that comes some time after another, or after the set-up.
type aging struct {
	scene *Profile
	// earlier may be nil.
	earlier *Operation
	Operation
	// begun holds the steps that its own caller has taken instead of an earlier operation.
	begun []runner.Step
}

// aged is a run of an aging.
type aged struct {
	*runner.Run
	conduct outcome.Conduct
}

func (a aged) age() time.Duration { return a.Case.Lull.Length() }

// ownOperations returns what the first caller of c1 does in a run.
func ownOperations(trace *outcome.Trace) []*outcome.Operation {
	return slices.DeleteFunc(slices.Clone(trace.Operations), func(o *outcome.Operation) bool {
		return o.IsRound || o.Client() != runner.ClientName(0) || o.Exchange != nil && o.Exchange.Visitor > 0
	})
}

func (d *discovery) conductIn(r *runner.Run) outcome.Conduct {
	trace := d.Baseline.Spec.Trace(r.Log)
	return trace.ConductOf(ownOperations(trace))
}

func (a aging) earlierSteps() []runner.Step {
	if a.earlier == nil {
		return a.begun
	}
	return a.scene.RepeatsBefore(a.Operation, *a.earlier, 1)
}

// caseAt returns the serial case of an aging, with some further steps at its end.
func (a aging) caseAt(age time.Duration, further ...runner.Step) runner.Case {
	c := a.scene.Series.WithLull(a.earlierSteps(), age, append(a.StepsOn(0), further...))
	return a.scene.Series.WithCaller(c, a.scene.Program.Title, 1, 0)
}

func (d *discovery) observeAged(a aging, age time.Duration) aged {
	r := a.Alone
	if age > 0 || len(a.earlierSteps()) > 0 {
		r = d.Simulate(&a.scene.Target, a.caseAt(age), 4*a.Alone.Events+lullEvents)
	}
	return aged{r, d.conductIn(r)}
}

// isTelling reports whether an operation has got to its data, and has met no connection that the pause of its copy has broken.
func (a aged) isTelling() bool {
	isOut := func(x *evidence.Exchange) bool { return x.Status == 0 || turnsAway(a.Run, x) }
	return a.IsWhole() && a.Faultless() && !slices.ContainsFunc(a.Exchanges, isOut)
}

// turningPoint is the runs at two successive ages, in which an operation behaves differently.
type turningPoint struct{ young, old aged }

// turningPoints returns those of an aging, in order. It takes the ages between two that look alike to be the same.
func (d *discovery) turningPoints(a aging, ages []time.Duration) []turningPoint {
	var search func(from, to int, young, old aged) []turningPoint
	search = func(from, to int, young, old aged) []turningPoint {
		switch {
		case from > 0 && !young.IsWhole(), old.IsWhole() && young.isTelling() == old.isTelling() && young.conduct.Equal(old.conduct):
			return nil
		case to == from+1, !young.IsWhole():
			return []turningPoint{{young, old}}
		}
		middle := (from + to) / 2
		between := d.observeAged(a, ages[middle])
		return append(search(from, middle, young, between), search(middle, to, between, old)...)
	}
	last := len(ages) - 1
	return search(0, last, d.observeAged(a, 0), d.observeAged(a, ages[last]))
}

// bisect narrows two ages down to some distance, so that only the second is old.
func bisect(young, old, distance time.Duration, isOld func(age time.Duration) bool) (_, _ time.Duration) {
	for old-young > distance {
		if middle := ((young + old) / 2).Truncate(runner.Hop); isOld(middle) {
			old = middle
		} else {
			young = middle
		}
	}
	return young, old
}

// agingsOf returns the operations of a scene, each after the set-up and after each operation that leaves something to age.
// The scenes of a collection have such preparations already.
func (d *discovery) agingsOf(scene *Profile, mayAge func(*outcome.Trace) bool) (all []aging) {
	hasData := len(d.Setup)+len(d.Databases())+d.Program.Prelude+len(scene.Preparation.Shared) > 0
	for _, o := range scene.Operations {
		if !scene.CanRepeat(o) {
			continue
		}
		if hasData {
			all = append(all, aging{scene: scene, Operation: o})
		}
		for _, earlier := range scene.Operations {
			precedes := o.Is(earlier) || d.Collection == nil && o.Meets(earlier)
			if precedes && scene.CanRepeat(earlier) && mayAge(d.Baseline.Spec.Trace(earlier.Alone.Log)) {
				all = append(all, aging{scene: scene, earlier: &earlier, Operation: o})
			}
		}
	}
	return all
}

// hesitations returns an aging for each request of a sequence that its caller may send late, as a payment after a reservation.
func (d *discovery) hesitations() (all []aging) {
	for _, o := range d.Operations {
		if len(o.Positions) < 2 || len(o.Alone.Exchanges) != len(o.Positions) || !d.CanRepeat(o) {
			continue
		}
		for i, x := range o.Alone.Exchanges[:len(o.Positions)-1] {
			if !x.Login && slices.ContainsFunc(o.Alone.Requests, func(q *evidence.Request) bool { return x.Spans(q) && q.Has(evidence.Write) }) {
				next := o
				next.Positions = o.Positions[i+1:]
				all = append(all, aging{scene: d.Profile, Operation: next, begun: o.StepsOn(0)[:i+1]})
			}
		}
	}
	return all
}
