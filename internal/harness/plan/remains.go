package plan

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// What an operation stores only for a while may keep out another and not its own kind: a count of readers, or a flag that
// freezes an account. No rival of its role shows that such a lock outlives a dead client.

// Remains returns the experiments in which an operation dies between two changes of a key, and another comes a day later.
func (t *Planner) Remains() []Experiment {
	p := &collector{Planner: *t}
	for _, pair := range t.unequalPairs() {
		if works(pair.second.Alone, 0) {
			for _, q := range secondChanges(pair) {
				p.add(experiment.Kill, func(w *tester) { w.comeToRemains(pair, before(pair.scene(), q)) })
			}
		}
	}
	return countingAll(p.experiments)
}

// works reports whether some operation of a client has an effect.
func works(r *runner.Run, client int) bool {
	trace := r.Spec.Trace(r.Log)
	return slices.ContainsFunc(caller{client: client}.operations(trace), trace.HasEffect)
}

// secondChanges returns each kind of request with which the first operation changes a key again, if the second looks at that.
func secondChanges(p pairing) (requests []*evidence.Request) {
	scene, changed, seen := p.scene(), map[string]evidence.Moment{}, map[string]bool{}
	trace := scene.Spec.Trace(scene.Log)
	for _, q := range scene.Requests {
		for _, x := range trace.RecordsOf(q) {
			since, isRepeat := changed[x.Key]
			switch {
			case q.Client != runner.ClientName(0) || scene.KeepsOutEquals(x.Key):
			case !isRepeat:
				changed[x.Key] = q.Visible()
			case since.Before(q.Sent) && !seen[q.Signature()] && judge.LooksAt(p.second.Alone.Requests, x.Key):
				seen[q.Signature()], requests = true, append(requests, q)
			}
		}
	}
	return requests
}

// comeToRemains kills the first operation at a point. If the second is kept out a day later, a repeat of the first gets the
// chance to clear up before it.
func (w *tester) comeToRemains(p pairing, at point) {
	gap := runner.Gap{What: "whether the death of " + p.first.Title() + " keeps out " + p.second.Title(),
		Faults: []string{experiment.Kill.Test.ID}, Assumption: "no other request meets half-done work"}
	if !canRepeat(w.Profile, p) {
		gap.Reason = "an endless program, a scheduled job or a queue worker cannot be made to come a day later"
		w.report.AddGap(gap)
		return
	}
	if w.CatchesUp && w.SharesBoots() {
		gap.Reason = "a day later, the service's scheduler would first go through every tick that it has missed"
		w.report.AddGap(gap)
		return
	}
	later := at.moment.At + judge.Eternity + w.TriggerDelay + w.Tail
	arriving := func(arrival time.Duration) runner.Case {
		c, _ := w.withSecond(p, arrival)
		c.Extra = true // A day later, the user's checks may fail for any data that has expired.
		return c.With(at.anchor.Do(fault.Kill(at.client)))
	}
	first := w.Observe(w.skippingTheDay(arriving(later), at), w.EventLimit())
	if works(first, 1) {
		return
	}
	gap.Reason = "a day later the latter does not get to their data, as when its session has expired, or the run is too long"
	if !first.IsWhole() || len(conflicting(first, 1, 0, p.first)) == 0 {
		w.report.AddGap(gap)
		return
	}
	c := arriving(later + w.Series.Slot + patience) // The copy that repeats it may have a sweeper.
	c.Controlled, c.Horizon = true, c.Horizon+patience
	repeated, _ := w.withCaller(c, pairing{first: p.second, second: p.first}, caller{client: 2}, later)
	for _, c := range []runner.Case{repeated, c} {
		r := w.Try(w.skippingTheDay(c, at))
		r.Contended = true
		if r.Harms.KeepOut() {
			return
		}
		if len(c.Starts) == 2 && !r.IsWhole() {
			w.report.AddGap(gap)
		}
	}
}

// skippingTheDay pauses the copies that would spend the day after a point on their heartbeats.
func (w *tester) skippingTheDay(c runner.Case, at point) runner.Case {
	from := at.moment.At + w.Series.Slot + w.Tail
	for client, start := range c.Starts {
		if client == 0 || w.SharesBoots() && start != runner.Absent {
			c.Lateness = append(slices.Clip(c.Lateness), runner.Lateness{Client: client, At: from, For: at.moment.At + judge.Eternity - from})
		}
	}
	return c
}
