package discover

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// The outcome of a run is compared with those of runs in which no two operations meet. This file makes the first of them,
// and repeats them to learn what varies by itself.

// elsewhen changes every part of a timestamp from the day down.
const elsewhen = 25*time.Hour + 7*time.Minute + 11*time.Second + 137*time.Millisecond

// study is the runs that a baseline is learned from.
type study struct {
	first  *runner.Run
	serial []*runner.Run
	finite bool
}

// beginStudy makes the serial runs, given the solo runs of c1 and c2. Until [discovery.finishStudy] has
// learned what varies, the baseline takes every value for random, and no run for comparable.
func (d *discovery) beginStudy(first, second *runner.Run) study {
	start := first.Case.Starts[0]
	firstEnd, firstFinishes := first.Finish()
	secondEnd, secondFinishes := second.Finish()
	s := study{first: first, finite: firstFinishes && secondFinishes}
	// Work that is never seen to finish is cut off by a crash, after it has written everything once.
	if !s.finite {
		firstEnd, secondEnd = coversAllWrites(first), coversAllWrites(second)
	}
	inSeries := func(ahead int, starts []time.Duration, end, length time.Duration) *runner.Run {
		c := runner.Case{Starts: starts}
		starts[1-ahead] = end + 10*runner.Hop
		if !s.finite || len(d.Program.Jobs) > 0 { // An idle worker would take the next one's job, and never do it.
			c = c.At(end, fault.Kill(runner.ClientName(ahead)))
		}
		if !s.finite {
			starts[1-ahead] += d.Lease
		}
		c.Horizon = starts[1-ahead] + 2*length + d.Tail
		return d.Simulate(&d.Target, c, runner.MaxEvents)
	}
	if s.finite || replacesWhatItReads(first) {
		s.serial = []*runner.Run{inSeries(0, []time.Duration{start, 0}, firstEnd, secondEnd)}
		if d.Collection == nil || d.Program.Prelude > 0 || d.Template(0).NamesCaller() { // Otherwise the two are one user.
			s.serial = append(s.serial, inSeries(1, []time.Duration{0, 0}, secondEnd, firstEnd))
		}
	}
	d.samples = outcome.Samples{Solo: []*evidence.Log{first.Log, second.Log}}
	for _, r := range s.serial {
		if r.Err == nil && !r.Unfinished {
			d.samples.Serial = append(d.samples.Serial, r.Log)
		}
	}
	s.finite = s.finite && len(d.samples.Serial) == len(s.serial)
	d.learnReference(d.samples)
	return s
}

func (d *discovery) learnReference(samples outcome.Samples) {
	scope, options := d.Baseline.Spec.Scope, d.Program.Options
	scope.Locks, scope.Judges, scope.Declared = d.Baseline.LockKeys, options.Judges, len(options.Data) > 0
	d.Baseline.Once, d.Baseline.Scheduled = d.Once, d.Tick > 0
	d.Baseline.Learn(scope, samples)
}

// finishStudy completes the baseline, and has the serial runs judged. A program that shares its boots is
// booted again here, so this also reports whether it repeats itself.
func (d *discovery) finishStudy(s study) (repeats bool) {
	repetition, wait := &findings.Report{}, func() {}
	if repeats = !d.SharesBoots(); !repeats {
		wait = d.inBackground(func(beside *discovery) { repeats = beside.repeats(s.first, repetition) })
		defer wait()
	}
	var varied *runner.Run
	if d.shift = shiftFor(s.first); writesAnything(s.first) {
		varied = d.varySolo(s.first)
	}
	if s.finite {
		d.varySerial(s.serial[0])
	} else if len(d.Once) > 0 && !d.varyIDs(&d.Target, s.first) { // A repeated insert has another ID.
		d.report.AddGap(runner.Gap{What: "a repeated effect with another generated ID",
			Reason: "with other IDs the program acts differently or does not finish, so --once cannot tell them from the content",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a repeated effect has the same ID"})
	}
	wait()
	if !repeats {
		d.report.Merge(repetition)
		return false
	}
	d.samples.Finite = s.finite
	d.learnReference(d.samples)
	if s.finite && varied != nil {
		d.learnPeriods(s.first, varied)
	}
	if s.finite {
		d.letEvictedKeysExpire(s.serial[0])
		d.learnLaterWrites(s.serial[0])
		d.InSeries = s.serial[0]
		for _, r := range s.serial {
			d.assess(r)
		}
	} else {
		d.takeOverAfterBacklog(s.first)
	}
	return true
}

// takeOverAfterBacklog replaces a poller with a second copy once its work has run out, if that happens.
func (d *discovery) takeOverAfterBacklog(solo *runner.Run) {
	end, found := d.Baseline.Spec.Trace(solo.Log).EndOfBacklog()
	if !found || d.Baseline.Spec.Serves {
		return
	}
	if len(d.Others) > 0 {
		d.report.AddGap(sharedJobsGap("their jobs are not counted beside a --rival; test the program by itself too"))
		return
	}
	var period time.Duration
	for i, q := range solo.Requests[1:] {
		period = max(period, q.Sent.At-solo.Requests[i].Sent.At)
	}
	start, change := solo.Case.Starts[0], end+time.Second
	c := runner.Case{Starts: []time.Duration{start, change}, Horizon: change + 2*(end-start+period+d.Lease)}
	if r := d.Simulate(&d.Target, c.At(change, fault.Kill(runner.ClientName(0))), runner.MaxEvents/10); r.IsWhole() {
		d.samples.Drained = &outcome.Pair{First: solo.Log, Again: r.Log}
		d.learnReference(d.samples)
	} else {
		d.report.AddGap(sharedJobsGap("the run in which one takes over from the other has not finished; seed fewer jobs, or poll less often"))
	}
}

func sharedJobsGap(reason string) runner.Gap {
	return runner.Gap{What: "races between the timers of two copies", Reason: reason,
		Faults: evidence.Races, Assumption: "no two timers take the same job"}
}

// shiftFor returns how much later a varied run starts. A consensus group is never idle, so it cannot skip hours.
func shiftFor(r *runner.Run) time.Duration {
	if slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) {
		return elsewhen % time.Minute
	}
	return elsewhen
}

// varySolo repeats a solo run of c1 with another start time, seed and latency. If it does less or finds less a day later, as when a
// token has expired, it is repeated sooner too. It returns the first repeat that does as much, or else the last.
func (d *discovery) varySolo(solo *runner.Run) (varied *runner.Run) {
	for {
		c := runner.Case{Starts: []time.Duration{solo.Case.Starts[0] + d.shift}, Varied: true}
		again := d.observeCase(c.BootingAt(d.shift), 0)
		lacksData, doesLess := d.shift > time.Minute && findsLess(solo.Log, again.Log), hasOtherSteps(solo.Log, again.Log)
		d.samples.Varied = append(d.samples.Varied, outcome.Pair{First: solo.Log, Again: again.Log, LacksData: lacksData})
		if !doesLess {
			varied = cmp.Or(varied, again)
		}
		switch {
		case d.shift > time.Hour && (lacksData || doesLess):
			d.shift = time.Minute + elsewhen%time.Minute
		case d.shift > time.Minute && (lacksData || doesLess):
			d.shift = time.Second + elsewhen%time.Second
		default:
			return cmp.Or(varied, again)
		}
	}
}

// varySerial repeats a serial run if it has writes or answers that no repeat has had, and with other generated IDs if it uses any.
func (d *discovery) varySerial(serial *runner.Run) {
	target := d.Target
	target.Preparation = serial.Case.Preparation
	var originals, repeats []*evidence.Log
	for _, pair := range d.samples.Varied {
		originals, repeats = append(originals, pair.First), append(repeats, pair.Again)
	}
	if hasOtherSteps(serial.Log, repeats...) || hasOtherSteps(serial.Log, originals...) {
		again := d.Simulate(&target, serial.Case.VariedBy(d.shift), runner.MaxEvents)
		d.samples.Varied = append(d.samples.Varied, outcome.Pair{First: serial.Log, Again: again.Log})
	} else {
		d.varyGaps(&target, serial)
	}
	d.varyIDs(&target, serial)
}

// varyIDs repeats a run with other generated IDs, if it uses any. It returns false if no such repeat is of use.
func (d *discovery) varyIDs(target *runner.Target, serial *runner.Run) bool {
	fromServer, counters := d.generatedIDs(serial)
	for _, counters := range slices.CompactFunc([][]string{counters, nil}, slices.Equal) {
		if len(counters) == 0 && !fromServer {
			continue
		}
		// A counter may be a limit, and a request may name the first ID.
		for _, keepsFirst := range []bool{false, true} {
			c := serial.Case
			c.SkipsIDs, c.Counters, c.KeepsFirstID = true, counters, keepsFirst
			if again := d.Simulate(target, c, runner.MaxEvents); again.IsWhole() && !hasOtherSteps(serial.Log, again.Log) {
				pair := outcome.Pair{First: serial.Log, Again: again.Log, SkipsIDs: !mayRepeat(serial, counters), Counters: counters}
				d.samples.Varied = append(d.samples.Varied, pair)
				return true
			}
		}
	}
	return len(counters) == 0 && !fromServer
}

// varyGaps repeats a serial run a little later and with longer gaps, if some operation may compute its values from another's times.
func (d *discovery) varyGaps(target *runner.Target, serial *runner.Run) {
	if d.Tick > 0 || len(serial.Case.Faults)+len(serial.Case.Lateness) > 0 || !d.Baseline.Spec.MayInherit(d.samples, serial.Log) {
		return
	}
	if again := d.Simulate(target, serial.Case.Stretched(), runner.MaxEvents); again.IsWhole() && !hasOtherSteps(serial.Log, again.Log) {
		d.samples.Varied = append(d.samples.Varied, outcome.Pair{First: serial.Log, Again: again.Log, Stretched: true})
	}
}

// letEvictedKeysExpire repeats the serial run of a service with so long a gap that the keys which it evicts are gone.
func (d *discovery) letEvictedKeysExpire(serial *runner.Run) {
	gap := d.Baseline.Spec.Trace(serial.Log).EvictedTTL()
	if gap == 0 || gap > shiftFor(serial) || !d.Baseline.Spec.Serves {
		return
	}
	c := serial.Case
	c.Starts, c.Horizon = []time.Duration{c.Starts[0], c.Starts[1] + gap}, c.Horizon+gap
	if again := d.Simulate(&d.Target, c, runner.MaxEvents/10); again.IsWhole() {
		d.samples.Expired = &outcome.Pair{First: serial.Log, Again: again.Log}
		d.learnReference(d.samples)
	}
}

// findsLess reports whether some code misses a record in the repeat of a run, and never in that itself. It has expired, or its key
// has the date in it.
func findsLess(first, again *evidence.Log) bool {
	misses := func(log *evidence.Log) map[string]bool {
		all := map[string]bool{}
		for _, q := range log.Requests {
			all[q.Signature()] = all[q.Signature()] || slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Absent }) ||
				slices.ContainsFunc(q.Changes, func(c evidence.Change) bool { return c.Old == nil })
		}
		return all
	}
	later := misses(again)
	for signature, missed := range misses(first) {
		if !missed && later[signature] {
			return true
		}
	}
	return false
}

// hasOtherSteps reports whether a run has a kind of write, or a status for a request, that some others lack.
func hasOtherSteps(log *evidence.Log, others ...*evidence.Log) bool {
	stepsOf := func(log *evidence.Log) (steps []string) {
		for _, q := range log.Requests {
			if q.Has(evidence.Write) {
				steps = append(steps, q.Signature())
			}
		}
		for _, x := range log.Exchanges {
			steps = append(steps, fmt.Sprint(x.Status, x.Template))
		}
		return steps
	}
	known := map[string]bool{}
	for _, other := range others {
		for _, step := range stepsOf(other) {
			known[step] = true
		}
	}
	return slices.ContainsFunc(stepsOf(log), func(step string) bool { return !known[step] })
}

func writesAnything(r *runner.Run) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Has(evidence.Write) && !r.IsLockRequest(q) || q.WritesData()
	})
}

// replacesWhatItReads reports whether a run has a read of a key and then a write of it.
func replacesWhatItReads(r *runner.Run) bool {
	read, replaces := map[string]bool{}, false
	for _, q := range r.Requests {
		for _, e := range q.Effects {
			read[e.Key] = read[e.Key] || e.Kind == evidence.Read && !r.LockKeys.Match(e.Key)
			replaces = replaces || e.Kind == evidence.Write && (!e.Relative || len(q.Scans) > 0) && read[e.Key]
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

// learnPeriods finds out whether the key of a released lock changes every minute, hour or day.
func (d *discovery) learnPeriods(solo, varied *runner.Run) {
	if len(solo.Holds) == 0 || len(solo.Holds[0].Claims) == 0 {
		return
	}
	claim := solo.Holds[0].Claims[0]
	changedIn := func(r *runner.Run) bool { return len(r.Holds) > 0 && !r.Holds[0].Covers(claim.Key) }
	if _, isGenerated := withAnyID(solo, claim.Key); isGenerated || !claim.Surrendered() || !changedIn(varied) {
		return
	}
	later := func(period time.Duration) runner.Case {
		return runner.Case{Starts: []time.Duration{solo.Case.Starts[0] + period}}.BootingAt(period)
	}
	for _, period := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		if period <= varied.Case.Starts[0]-solo.Case.Starts[0] && changedIn(d.observeCase(later(period), 0)) {
			d.Baseline.Periods = map[string]time.Duration{claim.Request.Shape: period}
			return
		}
	}
}
