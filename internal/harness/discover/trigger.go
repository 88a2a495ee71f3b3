package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// delaysTrigger reports whether the copies boot ahead of their work: to share the boots, or to wait for preludes and preparations.
func (d *discovery) delaysTrigger() bool {
	return d.Forks() || d.Program.Prelude > 0 || d.Collection != nil
}

// setTrigger chooses what the cases delay.
func (d *discovery) setTrigger(trigger process.Trigger) {
	d.Program.Trigger, d.Program.Probe = trigger, d.Program.Probe && trigger == process.OnRequest
	d.TriggerDelay = max(d.TriggerDelay, runner.FirstHeadway+runner.UsualBoot(max(2, d.Clients-1))-runner.UsualBoot(2))
	if trigger == process.AtStart {
		d.TriggerDelay = 0
	} else {
		d.FirstBoots = &runner.FirstBoots{}
	}
}

// assumeRequestTrigger takes a program that gets requests for a service, until [discovery.chooseTrigger] knows better.
func (d *discovery) assumeRequestTrigger() {
	if len(d.Program.Requests) > 0 && d.delaysTrigger() {
		d.Program.Probe = d.Forks()
		d.setTrigger(process.OnRequest)
	}
	if d.Collection != nil && d.Program.ProbeLike == "" { // All its requests then share one warm-up.
		d.Program.ProbeLike = d.Template(0).Root().String()
	}
}

// whileRivalBoots takes some steps while c2 boots on another processor. Only the runtime keeps that boot.
func (d *discovery) whileRivalBoots(steps func()) {
	if d.SharesBoots() && !(d.Collection != nil && d.repeatable) { // Otherwise an earlier role has booted it.
		wait := d.inBackground(func(beside *discovery) {
			beside.Simulate(&beside.Target, runner.Case{Starts: []time.Duration{runner.Absent, 0},
				Horizon: beside.Program.After + beside.TriggerDelay - runner.Hop}, runner.MaxEvents/10)
		})
		defer wait()
	}
	steps()
}

// chooseTrigger finds the last step of a solo run that its work follows, and returns the solo run with that trigger.
// FirstWork finds the beginning of that work in a run.
func (d *discovery) chooseTrigger(solo *runner.Run, firstWork func(*runner.Run) evidence.Moment) *runner.Run {
	if !d.delaysTrigger() || solo.Err != nil {
		return solo
	}
	listened, work := solo.Processes[0].Listened, firstWork(solo)
	trigger, headway := d.Program.Trigger, d.TriggerDelay
	switch {
	case d.Raced || len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(work):
		d.setTrigger(process.OnRequest)
	case listened.Before(work) && work.Happened():
		d.setTrigger(process.OnListen)
	default:
		d.setTrigger(process.AtStart)
	}
	if d.SharesBoots() { // The last copy has to be ready for its trigger too.
		ready := runner.UsualBoot(max(2, d.Clients-1)) + listened.At - d.Program.After + process.WarmUp
		if n := len(solo.Preludes); n > 0 { // So has its second caller.
			ready += process.WarmUp/2 + 2*(solo.Preludes[n-1].Answered.At-solo.Preludes[0].Sent.At)
		}
		d.TriggerDelay = max(d.TriggerDelay, ready.Truncate(time.Second)+time.Second)
	}
	if d.Program.Trigger == trigger && d.TriggerDelay == headway {
		return solo
	}
	triggered := d.observe(0, 0)
	if d.Program.Trigger != process.OnListen || d.followsDelay(solo, triggered, firstWork) {
		return triggered
	}
	d.setTrigger(process.AtStart)
	return d.observe(0, 0)
}

// likelyWork returns when a solo run first asks for something that could be its lock, preferably for a request: the
// libraries of a service set keys of their own while it boots. Once the lock is known, [discovery.reviseTrigger] checks that.
func (d *discovery) likelyWork(solo *runner.Run) evidence.Moment {
	candidates := d.ofOperations(d.candidates(solo), &findings.Report{})
	if len(solo.Holds) > 0 || len(candidates) == 0 {
		return solo.FirstWork()
	}
	forRequest := func(c *candidate) bool {
		return len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(c.claim.Request.Sent)
	}
	return candidates[max(0, slices.IndexFunc(candidates, forRequest))].claim.Request.Sent
}

// reviseTrigger chooses another trigger if the work has turned out not to wait for a request.
func (d *discovery) reviseTrigger(solo *runner.Run) *runner.Run {
	if d.Raced || d.Program.Trigger != process.OnRequest || len(solo.Exchanges) == 0 || !solo.FirstWork().Before(solo.Exchanges[0].Sent) {
		return solo
	}
	revised := d.chooseTrigger(solo, (*runner.Run).FirstWork)
	d.Contenders[0] = d.observe(1, 0)
	return revised
}

// followsDelay reports whether a program that is held up in listen does the same work as much later. One that has
// set its timers by then, or follows the wall clock, does not. Prompt is a solo run that is not held up.
func (d *discovery) followsDelay(prompt, delayed *runner.Run, firstWork func(*runner.Run) evidence.Moment) bool {
	const longer = time.Minute + 7*time.Second // It is no multiple of a usual period, and outlasts the usual timeouts.
	later := d.observe(0, longer)
	if delayed.Err != nil || later.Err != nil || !firstWork(delayed).Happened() {
		return false
	}
	wait := firstWork(prompt).At - prompt.Processes[0].Listened.At
	onTime := func(r *runner.Run) bool {
		return (firstWork(r).At - d.Program.After - d.TriggerDelay - r.Case.Starts[0] - wait).Abs() <= 2*runner.Hop
	}
	return onTime(delayed) && onTime(later)
}

// preload lets every copy load the code that a solo run has needed before its runs part ways, unless that changes
// what the program does. A finding is still confirmed without it, since a saved run has no such list.
// It returns the solo run that later ones will repeat: preloading may shift a request by microseconds.
func (d *discovery) preload(solo *runner.Run) *runner.Run {
	if !d.SharesBoots() || solo.Err != nil || solo.Processes[0].Loaded == "" || d.Collection != nil { // Each role would need its own boots.
		return solo
	}
	d.Program.Preload = solo.Processes[0].Loaded
	d.whileRivalBoots(func() {
		if again := d.observe(0, 0); again.Err != nil || !sendsLike(again, solo) {
			d.Program.Preload = ""
		} else {
			solo = again
		}
	})
	return solo
}

// sendsLike reports whether two runs send the same kinds of request from the same code, in the same order and at about the same times.
func sendsLike(r *runner.Run, other *runner.Run) bool {
	return slices.EqualFunc(r.Requests, other.Requests, func(a, b *evidence.Request) bool {
		return a.Signature() == b.Signature() && (a.Sent.At-b.Sent.At).Abs() < runner.Hop/10
	})
}
