package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// SweepRace is a round of c2's timer and a rival on c1.
type SweepRace struct {
	// Write is one of the timer's.
	Write *evidence.Request
	// Case has the two rounds at about the same time, or else a request and then the round.
	Case runner.Case
}

// addSweepRaces adds the races of a sweep with itself, and with the operations of some agings.
func (d *agedDiscovery) addSweepRaces(s sweep, all []aging) {
	twice, firesTwice := s, true
	if s.lull.Timer.IsTimeout() {
		twice, firesTwice = d.withTwin(s)
	}
	if firesTwice && d.isNew(s.lull.Timer.Opener, s.write.Signature()) {
		d.raceWithItself(twice)
	}
	for _, a := range all {
		switch {
		case a.Program != d.Program.Title:
			d.report.AddGap(SweepGap(s.write, "it meets no other program"))
		case a.startsLike(s.start):
			d.raceWithRequest(s, a)
		}
	}
}

func (d *agedDiscovery) raceWithItself(s sweep) {
	inSeries := d.observeTimer(s.start, s.lull, runner.RoundOn(sweeper), runner.RoundOn(0))
	if !d.isSerial(inSeries) {
		d.report.AddGap(SweepGap(s.write, "the rounds of two copies cannot be kept apart"))
		return
	}
	trace := d.Baseline.Spec.Trace(inSeries.Log)
	if again := trace.RoundOf(runner.ClientName(0)); again != nil && s.lull.Timer.Tick > 0 && trace.AltersData(again) {
		d.report.AddGap(runner.Gap{What: "whether a scheduled job may run in every copy", Output: []string{s.write.Text},
			Reason: "a second copy repeats its work even if the two do not overlap; test the job by itself with --once",
			Faults: evidence.Races, Assumption: "a scheduled job may run twice"})
	}
	c := inSeries.Case
	c.Lull.Timer.Wakes[0] = c.Lull.Timer.Wakes[sweeper]
	d.ofTimers, d.sweeps[s.start.scene] = append(d.ofTimers, inSeries), append(d.sweeps[s.start.scene], SweepRace{s.write, c})
}

// isSerial reports whether a run with a timer can stand for the order of its operations.
func (d *discovery) isSerial(r *runner.Run) bool {
	return aged{Run: r}.isTelling() && !d.Baseline.Spec.Trace(r.Log).HasStraySweep()
}

// raceWithRequest lets a request meet the round if it has work by then, and at its deadline if it has lost some.
func (d *agedDiscovery) raceWithRequest(s sweep, a aging) {
	steps, timer := a.StepsOn(0), &s.lull.Timer
	probe := d.observeTimer(a, s.lull, steps)
	if i := slices.IndexFunc(probe.Exchanges, func(x *evidence.Exchange) bool { return x.Sent.At > timer.Bedtime }); i >= 0 {
		timer.Lead = probe.Exchanges[i].Sent.At - s.lull.To
	}
	s.lull.To = timer.From - timer.Lead - time.Duration(len(steps))*timer.Slot
	first, second := d.observeTimer(a, s.lull, steps, runner.RoundOn(sweeper)), d.observeTimer(a, s.lull, runner.RoundOn(sweeper), steps)
	if !d.isSerial(first) || !d.isSerial(second) || len(first.Exchanges) < len(a.earlierSteps())+len(steps) {
		d.report.AddGap(SweepGap(s.write, "by then a login has expired, or it fires too often to be kept apart from a request"))
		return
	}
	young, old, swept := d.youngConduct(s, a), d.conductIn(first), d.conductIn(second)
	if !d.isNew(timer.Opener, s.write.Signature(), a.Positions, young.Work(), old.Work(), swept.Work(), a.scene.Preparation) {
		return
	}
	d.ofTimers = append(d.ofTimers, first, second)
	if old.Writes() || swept.Writes() {
		d.sweeps[a.scene] = append(d.sweeps[a.scene], SweepRace{s.write, first.Case})
	}
	if young.Outdoes(old) {
		d.raceAtDeadline(s, a, old)
	}
}

const missedDeadline = "it could not be made to fire at the deadline of a request"

// youngConduct returns what c1 does for an aging with hardly any wait.
func (d *agedDiscovery) youngConduct(s sweep, a aging) outcome.Conduct {
	if !s.lull.Timer.Detour {
		return d.observeAged(a, 0).conduct
	}
	s.lull.To = s.lull.Timer.Bedtime - s.lull.Timer.Lead + time.Second
	return d.conductIn(d.observeTimer(a, s.lull, a.StepsOn(0)))
}

// raceAtDeadline lets a request come just before it behaves as it does on old data, and the round just after that.
func (d *agedDiscovery) raceAtDeadline(s sweep, a aging, old outcome.Conduct) {
	if s.lull.Timer.Tick > 0 {
		d.report.AddGap(SweepGap(s.write, missedDeadline))
		return
	}
	steps, slot := a.StepsOn(0), s.lull.Timer.Slot
	isInTime := func(lull runner.Lull) bool { return d.conductIn(d.observeTimer(a, lull, steps)).Outdoes(old) }
	inTime, late := bisect(0, s.lull.Length(), slot, func(age time.Duration) bool {
		lull := s.lull
		lull.To = lull.From + age
		return !isInTime(lull)
	})
	s.lull.To, s.lull.Deadline = s.lull.From+inTime, s.lull.From+late+time.Duration(len(steps))*slot
	x := d.roundAtDeadline(s)
	if s.lull.Timer.IsTimeout() && inTime > 0 && d.isSerial(x.run) && (x.round == nil || waitForRound(x.lull) > promptRound) {
		return // The program leaves a grace period.
	}
	if x.works && waitForRound(x.lull) > promptRound {
		if moved := d.withDeadlineAtTick(s, x.lull); moved.round != nil && isInTime(moved.lull) { // The set-up's data stays as old.
			x = moved
		}
	}
	switch {
	case x.round == nil || x.works && inTime == 0:
		d.report.AddGap(SweepGap(s.write, missedDeadline))
	case x.works: // Otherwise the program leaves a grace period.
		c := a.scene.Series.WithTimer(x.lull, a.earlierSteps(), slices.Concat(steps, runner.RoundOn(sweeper)))
		d.sweeps[a.scene] = append(d.sweeps[a.scene], SweepRace{s.write, c})
	}
}

// roundAtDeadline returns a round just after the deadline of a sweep's lull. A timer that follows the wall clock
// cannot be shifted, and has its next.
func (d *discovery) roundAtDeadline(s sweep) (x soloRound) {
	timer := s.lull.Timer
	for _, delay := range []time.Duration{0, time.Second} { // One of the two may compare whole seconds.
		due := s.lull.Deadline + timer.Lead + delay
		x = d.observeRound(s, s.lull.WakingAt(due-(timer.From-timer.Wakes[sweeper])))
		if x.lull.Timer.From < due-slotMargin {
			x = d.observeRound(s, s.lull.WakingAt(due))
		}
		if x.works {
			break
		}
	}
	return x
}

// promptRound is how soon after a deadline a round counts as at once. Both the program and its scheduler may go by whole seconds.
const promptRound = 2*time.Second + slotMargin

func waitForRound(lull runner.Lull) time.Duration {
	return lull.Timer.From - lull.Timer.Lead - lull.Deadline
}

// withDeadlineAtTick lets the data of a lull be stored so much later that it expires just before the round of a cron job.
func (d *discovery) withDeadlineAtTick(s sweep, lull runner.Lull) soloRound {
	lull.Timer.From = lull.Timer.From.Truncate(time.Second)
	afterLastTick := lull.Timer.From - s.period + promptRound
	x := d.observeRound(s, lull.Delayed(waitForRound(lull)-time.Second).WakingAt(afterLastTick))
	if wait := waitForRound(x.lull); wait < 0 || wait > promptRound {
		return soloRound{}
	}
	return x
}
