package explore

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// The outcome checks compare concurrent runs with runs in which no two copies meet. This file makes
// the latter, and the concurrent runs around data that no lock covers.

// elsewhen changes every part of a timestamp from the day down.
const elsewhen = 25*time.Hour + 7*time.Minute + 11*time.Second + 137*time.Millisecond

// finish returns when the client of a solo run has done its work, if it ever has.
func (r *run) finish() (at time.Duration, finished bool) {
	if exit := r.Processes[0].Ended; exit.Happened() {
		return exit.At, true
	}
	if len(r.Requests) == 0 {
		return r.End, r.Quiet
	}
	last := r.Requests[len(r.Requests)-1]
	return max(last.Sent.At, last.Received.At), r.Quiet
}

// study is the runs that a reference is learned from.
type study struct {
	first  *run
	serial []*run
	judge.Samples
}

// beginStudy makes the serial runs, given the solo runs of c1 and c2. Until [discovery.finishStudy] has
// learned what varies, the reference takes every value for random, and no count of effects for final.
func (d *discovery) beginStudy(first, second *run) study {
	samples := judge.Samples{Solo: []*evidence.Log{first.Log, second.Log}}
	start := first.source.Starts[0]
	firstEnd, firstFinishes := first.finish()
	secondEnd, secondFinishes := second.finish()
	// Work that is never seen to finish is cut off by a crash, after it has written everything once.
	if samples.Finite = firstFinishes && secondFinishes; !samples.Finite {
		firstEnd, secondEnd = first.coversAllWrites(), second.coversAllWrites()
	}
	inSeries := func(ahead int, starts []time.Duration, end, length time.Duration) *run {
		c := Case{Starts: starts}
		if starts[1-ahead] = end + 10*hop; !samples.Finite {
			c = c.at(end, fault.Kill(clientName(ahead)))
			starts[1-ahead] += d.lease
		} else if len(d.Program.Jobs) > 0 { // An idle worker would take the next one's job, and never do it.
			c = c.at(end, fault.Kill(clientName(ahead)))
		}
		c.Horizon = starts[1-ahead] + 2*length + d.tail
		return d.simulate(&d.Target, c, maxEvents)
	}
	var serial []*run
	if samples.Finite || first.replacesWhatItReads() {
		serial = []*run{
			inSeries(0, []time.Duration{start, 0}, firstEnd, secondEnd),
			inSeries(1, []time.Duration{0, 0}, secondEnd, firstEnd),
		}
	}
	for _, r := range serial {
		if r.err == nil && !r.unfinished {
			samples.Serial = append(samples.Serial, r.Log)
		}
	}
	d.learnReference(judge.Samples{Solo: samples.Solo, Serial: samples.Serial})
	return study{first, serial, samples}
}

func (d *discovery) learnReference(samples judge.Samples) {
	woken, scope := d.baseline.Woken, judge.Scope{Locks: d.baseline.LockKeys, Judges: d.Program.Judges, Once: d.Once, Scheduled: d.tick > 0}
	d.baseline.Reference = *judge.Learn(scope, samples)
	d.baseline.Woken = woken
}

// finishStudy completes the reference, and judges the serial runs. A program that shares its boots is
// booted again here, so this also reports whether it repeats itself.
func (d *discovery) finishStudy(s study) (repeats bool) {
	repetition, wait := &Report{}, func() {}
	if repeats = !d.sharesBoots(); !repeats {
		wait = d.inBackground(func(w *worker) { repeats = w.repeats(s.first, repetition) })
		defer wait()
	}
	var varied *run
	if s.first.writesAnything() {
		varied = d.observeVaried(s.first)
		s.Varied = append(s.Varied, [2]*evidence.Log{s.first.Log, varied.Log})
	}
	if len(s.Serial) > 0 && s.Finite && s.serial[0].hasOtherWrites(s.first) {
		again := d.simulate(&d.Target, s.serial[0].source.varied(s.first.shift()), maxEvents)
		s.Varied = append(s.Varied, [2]*evidence.Log{s.serial[0].Log, again.Log})
	}
	wait()
	if d.leaveIfInterrupted(); !repeats {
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
func (r *run) shift() time.Duration {
	if slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) {
		return elsewhen % time.Minute
	}
	return elsewhen
}

// observeVaried repeats a solo run of c1 with another start time, seed and latency.
func (d *discovery) observeVaried(solo *run) *run {
	c := Case{Starts: []time.Duration{solo.source.Starts[0] + solo.shift()}, Varied: true}
	return d.observeCase(c.bootingAt(solo.shift()), 0)
}

// varied returns a case without faults with another start time, seed and latency. The slower network
// needs longer gaps between its clients.
func (c Case) varied(shift time.Duration) Case {
	later := Case{Horizon: 2*c.Horizon + shift, Varied: true}
	for _, start := range c.Starts {
		later.Starts = append(later.Starts, 2*start+shift)
	}
	return later.bootingAt(shift)
}

func (r *run) writesAnything() bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Write) && !r.IsLockRequest(q) || q.WritesData() })
}

// replacesWhatItReads reports whether a run has a read of a key and then a write of it.
func (r *run) replacesWhatItReads() bool {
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
func (r *run) coversAllWrites() time.Duration {
	end, seen := r.source.Starts[len(r.source.Starts)-1], map[string]bool{}
	for _, q := range r.Requests {
		if q.Has(evidence.Write) && !seen[q.Signature()] {
			seen[q.Signature()], end = true, q.Executed.At+2*hop
		}
	}
	return end
}

// hasOtherWrites reports whether a run has a kind of write that another lacks.
func (r *run) hasOtherWrites(than *run) bool {
	known := map[string]bool{}
	forEachWrite(than, func(q *evidence.Request, _ evidence.Effect) { known[q.Signature()] = true })
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Write) && !known[q.Signature()] })
}

// learnPeriods finds out whether the key of a released lock changes every minute, hour or day.
func (d *discovery) learnPeriods(solo, varied *run) {
	if len(solo.Holds) == 0 || len(solo.Holds[0].Claims) == 0 {
		return
	}
	claim := solo.Holds[0].Claims[0]
	changedIn := func(r *run) bool { return len(r.Holds) > 0 && !r.Holds[0].Covers(claim.Key) }
	if !claim.Surrendered() || !changedIn(varied) {
		return
	}
	later := func(period time.Duration) Case {
		return Case{Starts: []time.Duration{solo.source.Starts[0] + period}}.bootingAt(period)
	}
	for _, period := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		if period <= solo.shift() && changedIn(d.observeCase(later(period), 0)) {
			d.baseline.Periods[claim.Request.Shape] = period
			return
		}
	}
}

// raceOutsideLocks lets a rival meet each kind of access to data that is made without the lock. The
// experiments with faults cover what is done under it.
func (d *discovery) raceOutsideLocks(solo *run) {
	written, seen := map[string]bool{}, map[string]bool{}
	forEachWrite(solo, func(_ *evidence.Request, write evidence.Effect) {
		written[write.Key] = d.Program.Judges(write.Key) && !solo.LockKeys.Match(write.Key)
	})
	start, together := solo.source.Starts[0], false
	for _, q := range solo.Requests {
		shared := slices.ContainsFunc(q.Effects, func(effect evidence.Effect) bool { return written[effect.Key] })
		if !shared || q.Hold != nil || solo.IsLockRequest(q) || seen[q.Signature()] || d.backgrounds[q.Signature()] {
			continue
		}
		if seen[q.Signature()] = true; len(seen) > maxProbes {
			break
		}
		race := func(c Case, rivalStart time.Duration) {
			c.Starts = append(slices.Clip(c.Starts), max(0, rivalStart))
			if q.Sent.At < d.beforeTrigger(solo.source, 0) { // Only another boot can meet a part of the boot.
				c.Starts[len(c.Starts)-1], c.Boots = start+hop/10, []time.Duration{0, hop / 10}
			}
			c.Horizon = max(start, rivalStart) + max(q.Sent.At-start, d.contenders[0].lead("")) + 2*d.tail
			d.try(c)
		}
		if !together {
			race(solo.source, start+hop/10)
			together = true
		}
		// The rival sends the same request just after c1.
		twin := d.contenders[0].firstLike(q)
		if twin != nil && q.Sent.At-twin.Sent.At != start {
			race(solo.source, q.Sent.At-twin.Sent.At+hop/10)
		}
		// Or it reads just before c1 writes, and goes on once c1 has released the lock.
		if write := solo.nextWrite(q); twin != nil && write != nil && !q.Has(evidence.Write) {
			delay := judge.Jitter
			if write.Hold != nil {
				delay = max(delay, solo.HeldUntil(write.Hold)-write.Sent.At+5*hop)
			}
			race(solo.source.with(pauseAtReply(twin, delay)), write.Sent.At-twin.Sent.At-hop/2)
		}
	}
}

// firstLike returns a run's first request with the signature of q, or nil.
func (r *run) firstLike(q *evidence.Request) *evidence.Request {
	if i := slices.IndexFunc(r.Requests, func(other *evidence.Request) bool { return other.Signature() == q.Signature() }); i >= 0 {
		return r.Requests[i]
	}
	return nil
}

// nextWrite returns the first write after a read to what that has read, or nil.
func (r *run) nextWrite(read *evidence.Request) *evidence.Request {
	for _, q := range r.Requests {
		writesIt := func(e evidence.Effect) bool { return e.Kind == evidence.Write && touches(read, e.Key) }
		if read.Sent.Before(q.Sent) && slices.ContainsFunc(q.Effects, writesIt) {
			return q
		}
	}
	return nil
}
