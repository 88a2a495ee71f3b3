package plan

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A client whose connection breaks during a write may read the data again, to learn whether the write was applied. Without a lock,
// a rival can come before that recheck: it may replace what the client would recognize, or store the very same value.

// Recheck is a write of data, after whose broken connection an operation uses data again.
type Recheck struct {
	ErrorPath
	// takes is how long after the write it has done so.
	takes time.Duration
}

func reset(q *evidence.Request) fault.Action { return fault.Reset(q.Client, q.Server) }

// Rechecks returns each kind that the runs with single faults show.
func (t *Planner) Rechecks(first []Outcome) (found []Recheck) {
	for _, result := range first {
		if result.Class != experiment.Reset && result.Class != experiment.LostMessage {
			continue
		}
		for _, r := range result.Runs {
			c := t.recheckIn(r, result.Class)
			isKnown := func(known Recheck) bool { return known.class == c.class && known.request == c.request }
			if c != nil && !slices.ContainsFunc(found, isKnown) {
				found = append(found, *c)
			}
		}
	}
	return found
}

// recheckIn returns the first of a run, with its write as the solo run has it, or nil.
func (t *Planner) recheckIn(r *runner.Run, class *experiment.Class) *Recheck {
	if !r.IsWhole() {
		return nil
	}
	for _, o := range (caller{}).operations(r.Trace()) {
		broken := firstBroken(o.Requests)
		if broken == nil {
			continue
		}
		i := slices.IndexFunc(o.Requests, func(q *evidence.Request) bool { return broken.Abandoned.Before(q.Sent) && concernsData(r, q) })
		if write := t.Solo.FirstLike(broken); i >= 0 && write != nil && isFinalWrite(t.Solo, write) {
			return &Recheck{ErrorPath{failure{class, reset}, write, o.Name()}, o.Requests[i].Sent.At - broken.Sent.At}
		}
	}
	return nil
}

// isFinalWrite reports whether a request makes a change of data visible.
func isFinalWrite(r *runner.Run, q *evidence.Request) bool {
	return q.WritesData() && !q.LeavesTransactionOpen || commits(r, q)
}

func isUnlockedWrite(r *runner.Run, q *evidence.Request) bool {
	return q.Hold == nil && !r.IsLockRequest(q) && isFinalWrite(r, q)
}

// firstBroken returns the first of some requests that gets no reply, or nil.
func firstBroken(requests []*evidence.Request) *evidence.Request {
	if i := slices.IndexFunc(requests, func(q *evidence.Request) bool { return q.Abandoned.Happened() }); i >= 0 {
		return requests[i]
	}
	return nil
}

// unlockedRecheck returns the first of some requests that reads data without a lock after one of the run has got no reply, or nil.
func unlockedRecheck(r *runner.Run, candidates []*evidence.Request) *evidence.Request {
	broken := firstBroken(r.Requests)
	for _, q := range candidates {
		if broken != nil && broken.Abandoned.Before(q.Sent) && isPlainRead(r, q) && concernsData(r, q) && q.Hold == nil {
			return q
		}
	}
	return nil
}

// RaceRechecks returns the experiments in which each rival of an operation comes just before its recheck, and its write just after.
func (t *Planner) RaceRechecks(rechecks []Recheck) (experiments []Experiment) {
	for i, c := range rechecks {
		isFirst := !slices.ContainsFunc(rechecks[:i], func(earlier Recheck) bool { return earlier.request == c.request })
		for _, o := range t.Operations {
			write := c.requestIn(t.Profile, o.Alone)
			if write != nil && isUnlockedWrite(o.Alone, write) {
				race := interleaving(func(w *tester) { w.raceRecheck(c, pairing{first: o}, write) })
				race.Class = c.class
				experiments = append(experiments, race)
			}
			if write != nil && isFirst {
				late := Experiment{Class: experiment.LostMessage, run: func(w *tester) { w.outrunWrite(c, o.Alone, write) }}
				experiments = append(experiments, countingAll([]Experiment{late})...)
			}
		}
	}
	return experiments
}

func (w *tester) raceRecheck(recheck Recheck, p pairing, write *evidence.Request) {
	alone := p.first.Alone
	c := before(alone, write).with(reset(write))
	if recheck.class == experiment.LostMessage {
		c = alone.Case.At(write.Executed.At+runner.Hop/2, reset(write))
	}
	c.Horizon = max(c.Horizon, write.Sent.At+recheck.takes+w.Tail)
	scene := w.Observe(c, w.EventLimit())
	if !scene.IsWhole() {
		w.report.AddGap(recheck.unraced())
		return
	}
	if countWrites(scene, write) != countWrites(alone, write) { // It drops or repeats its write even alone, which the result names.
		return
	}
	p.first.Alone = scene
	for _, p.second = range w.Operations {
		read := unlockedRecheck(scene, conflicting(scene, 0, 0, p.second))
		if read == nil || !p.first.Meets(p.second) {
			continue
		}
		r := w.comeBefore(p, read)
		isMisled := countWrites(r, write) > countWrites(alone, write) || r.Comparison.Unresolved
		switch {
		case !r.Contended:
			w.report.AddGap(recheck.unraced())
		case isMisled && !r.Buggy:
			w.report.AddGap(misledGap(read))
		}
	}
}

// unanswered holds the faults after which a client cannot tell whether its write was applied.
var unanswered = slices.Concat(evidence.Crashes, []string{"reset", "lost-reply", "partition", "hang", "leader-loss", "late-request",
	"late-reply", "call-timeout"})

func misledGap(recheck *evidence.Request) runner.Gap {
	return runner.Gap{What: "the harm of a rival between a broken connection and this read", Output: recheck.Quote(),
		Reason: "the program may then repeat a write that was applied, or count on one that was not; " +
			"give each write an ID that stays, or let --invariant or --check say what has to hold",
		Faults: unanswered, Assumption: "no rival comes before the recheck of a write"}
}

// countWrites returns how many requests of a run that are like one take effect.
func countWrites(r *runner.Run, like *evidence.Request) (count int) {
	for _, q := range r.Requests {
		if q.Client == like.Client && q.Signature() == like.Signature() && isUnlockedWrite(r, q) {
			count++
		}
	}
	return count
}

// comeBefore delays a read on its way until the second operation is done.
func (w *tester) comeBefore(p pairing, read *evidence.Request) *runner.Run {
	c, needed := w.withSecond(p, read.Sent.At)
	late := holdBack(p.scene(), switchPoint{Request: read}, needed)
	late.EnRoute = true
	c.HoldBacks = []runner.HoldBack{late}
	r, held := w.tryHeldBack(c, false)
	r.Contended = held != nil && comesWhileEnRoute(p, r, held)
	return r
}
