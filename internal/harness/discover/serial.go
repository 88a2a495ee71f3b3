package discover

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// The outcome checks compare concurrent runs with runs in which no two copies meet. This file makes
// the latter, and the concurrent runs around data that no lock covers.

// elsewhen changes every part of a timestamp from the day down.
const elsewhen = 25*time.Hour + 7*time.Minute + 11*time.Second + 137*time.Millisecond

// study is the runs that a reference is learned from.
type study struct {
	first  *runner.Run
	serial []*runner.Run
	judge.Samples
}

// beginStudy makes the serial runs, given the solo runs of c1 and c2. Until [discovery.finishStudy] has
// learned what varies, the reference takes every value for random, and no count of effects for final.
func (d *discovery) beginStudy(first, second *runner.Run) study {
	samples := judge.Samples{Solo: []*evidence.Log{first.Log, second.Log}}
	start := first.Case.Starts[0]
	firstEnd, firstFinishes := first.Finish()
	secondEnd, secondFinishes := second.Finish()
	// Work that is never seen to finish is cut off by a crash, after it has written everything once.
	if samples.Finite = firstFinishes && secondFinishes; !samples.Finite {
		firstEnd, secondEnd = coversAllWrites(first), coversAllWrites(second)
	}
	inSeries := func(ahead int, starts []time.Duration, end, length time.Duration) *runner.Run {
		c := runner.Case{Starts: starts}
		if starts[1-ahead] = end + 10*runner.Hop; !samples.Finite {
			c = c.At(end, fault.Kill(runner.ClientName(ahead)))
			starts[1-ahead] += d.Lease
		} else if len(d.Program.Jobs) > 0 { // An idle worker would take the next one's job, and never do it.
			c = c.At(end, fault.Kill(runner.ClientName(ahead)))
		}
		c.Horizon = starts[1-ahead] + 2*length + d.Tail
		return d.Simulate(&d.Target, c, runner.MaxEvents)
	}
	var serial []*runner.Run
	if samples.Finite || replacesWhatItReads(first) {
		serial = []*runner.Run{
			inSeries(0, []time.Duration{start, 0}, firstEnd, secondEnd),
			inSeries(1, []time.Duration{0, 0}, secondEnd, firstEnd),
		}
	}
	for _, r := range serial {
		if r.Err == nil && !r.Unfinished {
			samples.Serial = append(samples.Serial, r.Log)
		}
	}
	d.learnReference(judge.Samples{Solo: samples.Solo, Serial: samples.Serial})
	return study{first, serial, samples}
}

func (d *discovery) learnReference(samples judge.Samples) {
	woken, scope := d.Baseline.Woken, judge.Scope{Locks: d.Baseline.LockKeys, Judges: d.Program.Judges, Once: d.Once, Scheduled: d.Tick > 0}
	d.Baseline.Reference = *judge.Learn(scope, samples)
	d.Baseline.Woken = woken
}

// finishStudy completes the reference, and judges the serial runs. A program that shares its boots is
// booted again here, so this also reports whether it repeats itself.
func (d *discovery) finishStudy(s study) (repeats bool) {
	repetition, wait := &findings.Report{}, func() {}
	if repeats = !d.SharesBoots(); !repeats {
		wait = d.inBackground(func(beside *discovery) { repeats = beside.repeats(s.first, repetition) })
		defer wait()
	}
	var varied *runner.Run
	if writesAnything(s.first) {
		varied = d.observeVaried(s.first)
		s.Varied = append(s.Varied, [2]*evidence.Log{s.first.Log, varied.Log})
	}
	if len(s.Serial) > 0 && s.Finite && hasOtherWrites(s.serial[0], s.first) {
		again := d.Simulate(&d.Target, s.serial[0].Case.VariedBy(shift(s.first)), runner.MaxEvents)
		s.Varied = append(s.Varied, [2]*evidence.Log{s.serial[0].Log, again.Log})
	}
	wait()
	if !repeats {
		d.report.Merge(repetition)
		return false
	}
	s.Finite = s.Finite && len(s.Serial) == len(s.serial)
	d.learnReference(s.Samples)
	if s.Finite && varied != nil {
		d.learnPeriods(s.first, varied)
	}
	if s.Finite {
		d.learnLaterWrites(s.serial[0])
		for _, r := range s.serial {
			d.assess(r)
		}
	}
	return true
}

// shift returns how much later a varied run starts. A consensus group is never idle, so it cannot skip hours.
func shift(r *runner.Run) time.Duration {
	if slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) {
		return elsewhen % time.Minute
	}
	return elsewhen
}

// observeVaried repeats a solo run of c1 with another start time, seed and latency.
func (d *discovery) observeVaried(solo *runner.Run) *runner.Run {
	c := runner.Case{Starts: []time.Duration{solo.Case.Starts[0] + shift(solo)}, Varied: true}
	return d.observeCase(c.BootingAt(shift(solo)), 0)
}

func writesAnything(r *runner.Run) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Write) && !r.IsLockRequest(q) || q.WritesData() })
}

// replacesWhatItReads reports whether a run has a read of a key and then a write of it.
func replacesWhatItReads(r *runner.Run) bool {
	read, replaces := map[string]bool{}, false
	for _, q := range r.Requests {
		for _, e := range q.Effects {
			read[e.Key] = read[e.Key] || e.Kind == evidence.Read && !r.LockKeys.Match(e.Key)
			replaces = replaces || e.Kind == evidence.Write && (!e.Relative || len(q.Images) > 0) && read[e.Key]
		}
	}
	return replaces
}

// coversAllWrites returns the time by which a solo run has made each kind of write once.
func coversAllWrites(r *runner.Run) time.Duration {
	end, seen := r.Case.Starts[len(r.Case.Starts)-1], map[string]bool{}
	for _, q := range r.Requests {
		if q.Has(evidence.Write) && !seen[q.Signature()] {
			seen[q.Signature()], end = true, q.Executed.At+2*runner.Hop
		}
	}
	return end
}

// hasOtherWrites reports whether a run has a kind of write that another lacks.
func hasOtherWrites(r *runner.Run, than *runner.Run) bool {
	known := map[string]bool{}
	runner.ForEachWrite(than, func(q *evidence.Request, _ evidence.Effect) { known[q.Signature()] = true })
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Write) && !known[q.Signature()] })
}

// learnPeriods finds out whether the key of a released lock changes every minute, hour or day.
func (d *discovery) learnPeriods(solo, varied *runner.Run) {
	if len(solo.Holds) == 0 || len(solo.Holds[0].Claims) == 0 {
		return
	}
	claim := solo.Holds[0].Claims[0]
	changedIn := func(r *runner.Run) bool { return len(r.Holds) > 0 && !r.Holds[0].Covers(claim.Key) }
	if !claim.Surrendered() || !changedIn(varied) {
		return
	}
	later := func(period time.Duration) runner.Case {
		return runner.Case{Starts: []time.Duration{solo.Case.Starts[0] + period}}.BootingAt(period)
	}
	for _, period := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		if period <= shift(solo) && changedIn(d.observeCase(later(period), 0)) {
			d.Baseline.Periods[claim.Request.Shape] = period
			return
		}
	}
}
