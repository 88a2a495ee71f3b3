package explore

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// A service takes seconds to boot, and milliseconds to do its work. If its runtime can fork, each copy therefore
// boots at the same time in every run, and the start time of a case delays only its [process.Trigger]. That comes
// [Case.Headway] after the start time, so a later start still means an equally later lock request.

const (
	// c2 boots late enough for c1 to have taken the lock first, if a case wants that. No two copies boot
	// in the same second or at the same fraction of one, because programs derive tokens from the time.
	secondBoot, bootGap = 2137 * time.Millisecond, 1013 * time.Millisecond
	// firstHeadway lets three copies boot and warm up, unless they wait for something meanwhile.
	firstHeadway = 5 * time.Second
)

// usualBoot returns when a copy boots, unless its case says otherwise.
func usualBoot(client int) time.Duration {
	if client == 0 {
		return 0
	}
	return secondBoot + time.Duration(client-1)*bootGap
}

// boot returns when a client's process starts, and how much later its trigger is due.
func (c Case) boot(client int) (at, due time.Duration) {
	if c.Headway == 0 {
		return c.Starts[client], 0
	}
	if at = usualBoot(client); client < len(c.Boots) {
		at = c.Boots[client]
	}
	triggered := c.Starts[client] + c.Headway
	at = min(at, triggered)
	return at, triggered - at
}

// bootingAt returns the case with the boots of all its clients that much later.
func (c Case) bootingAt(delay time.Duration) Case {
	c.Boots = nil
	for i := range c.Starts {
		c.Boots = append(c.Boots, delay+usualBoot(i))
	}
	return c
}

// sortProcesses puts the processes of a run into the order of their triggers, as if they had started then.
func (c Case) sortProcesses(log *evidence.Log) {
	start := map[string]time.Duration{}
	for i, at := range c.Starts {
		start[clientName(i)] = at
	}
	slices.SortStableFunc(log.Processes, func(a, b *evidence.Process) int { return cmp.Compare(start[a.Name], start[b.Name]) })
}

func (s *subject) sharesBoots() bool { return s.headway > 0 }

func (t *Target) forks() bool {
	runtime, ok := t.Program.Runtime.(guest.Forking)
	return ok && runtime.Forks()
}

// setTrigger chooses what the cases delay.
func (d *discovery) setTrigger(trigger process.Trigger) {
	d.Program.Trigger, d.Program.Probe = trigger, d.Program.Probe && trigger == process.OnRequest
	if d.headway = max(d.headway, firstHeadway+usualBoot(max(2, d.Clients-1))-usualBoot(2)); trigger == process.AtStart {
		d.headway = 0
	}
}

// assumeRequestTrigger takes a program that gets requests for a service, until [discovery.chooseTrigger] knows better.
func (d *discovery) assumeRequestTrigger() {
	if len(d.Program.Requests) > 0 && d.forks() {
		d.Program.Probe = true
		d.setTrigger(process.OnRequest)
	}
}

// whileRivalBoots takes some steps while c2 boots on another processor. Only the runtime keeps that boot.
func (d *discovery) whileRivalBoots(steps func()) {
	if d.sharesBoots() {
		wait := d.inBackground(func(w *worker) {
			w.simulate(&w.Target, Case{Starts: []time.Duration{absent, 0}, Horizon: w.Program.After + w.headway - hop}, maxEvents/10)
		})
		defer wait()
	}
	steps()
}

// checkProbe stops probing a service unless it has answered the probe without doing anything, and has gone on
// to accept the user's requests. The probe only makes it load its request handling before the runs part ways.
func (d *discovery) checkProbe(solo *run) *run {
	if !d.Program.Probe || solo.err != nil {
		return solo
	}
	probe, served := solo.Processes[0].Probe, len(solo.Exchanges) == len(d.Program.Requests)
	refused := func(x *evidence.Exchange) bool { return !x.Accepted() }
	setsOff := func(q *evidence.Request) bool {
		return len(q.Effects) > 0 && probe.Sent.Before(q.Sent) && q.Sent.Before(solo.Exchanges[0].Sent)
	}
	harmless := probe != nil && served && probe.Answered.Before(solo.Exchanges[0].Sent) && !slices.ContainsFunc(solo.Requests, setsOff)
	if harmless && !slices.ContainsFunc(solo.Exchanges, refused) {
		return solo
	}
	d.Program.Probe = false
	return d.observe(0, 0)
}

// chooseTrigger finds the last step of a solo run that its work follows, and returns the solo run with that trigger.
// FirstWork finds the beginning of that work in a run.
func (d *discovery) chooseTrigger(solo *run, firstWork func(*run) evidence.Moment) *run {
	if !d.forks() || solo.err != nil {
		return solo
	}
	listened, work := solo.Processes[0].Listened, firstWork(solo)
	trigger, headway := d.Program.Trigger, d.headway
	switch {
	case len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(work):
		d.setTrigger(process.OnRequest)
	case listened.Before(work) && work.Happened():
		d.setTrigger(process.OnListen)
	default:
		d.setTrigger(process.AtStart)
	}
	if d.sharesBoots() { // The last copy has to be ready for its trigger too.
		ready := usualBoot(max(2, d.Clients-1)) + listened.At - d.Program.After + process.WarmUp
		d.headway = max(d.headway, ready.Truncate(time.Second)+time.Second)
	}
	if d.Program.Trigger == trigger && d.headway == headway {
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
func (d *discovery) likelyWork(solo *run) evidence.Moment {
	candidates := withoutStartUp(d.candidates(solo), &Report{})
	if len(solo.Holds) > 0 || len(candidates) == 0 {
		return solo.firstWork()
	}
	forRequest := func(c *candidate) bool {
		return len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(c.claim.Request.Sent)
	}
	return candidates[max(0, slices.IndexFunc(candidates, forRequest))].claim.Request.Sent
}

// firstWork returns when a solo run first asks for its lock, or else first writes data.
func (r *run) firstWork() evidence.Moment {
	if len(r.Holds) > 0 && len(r.Holds[0].Claims) > 0 { // An inferred attempt may begin with any earlier look at the key.
		return r.Holds[0].Claims[0].Request.Sent
	}
	if len(r.Holds) > 0 {
		return r.Holds[0].Attempted
	}
	if i := slices.IndexFunc(r.Requests, (*evidence.Request).WritesData); i >= 0 {
		return r.Requests[i].Sent
	}
	return evidence.Moment{}
}

// reviseTrigger chooses another trigger if the work has turned out not to wait for a request.
func (d *discovery) reviseTrigger(solo *run) *run {
	if d.Program.Trigger != process.OnRequest || len(solo.Exchanges) == 0 || !solo.firstWork().Before(solo.Exchanges[0].Sent) {
		return solo
	}
	revised := d.chooseTrigger(solo, (*run).firstWork)
	d.contenders[0] = d.observe(1, 0)
	return revised
}

// followsDelay reports whether a program that is held up in listen does the same work as much later. One that has
// set its timers by then, or follows the wall clock, does not. Prompt is a solo run that is not held up.
func (d *discovery) followsDelay(prompt, delayed *run, firstWork func(*run) evidence.Moment) bool {
	const longer = time.Minute + 7*time.Second // It is no multiple of a usual period, and outlasts the usual timeouts.
	later := d.observe(0, longer)
	if delayed.err != nil || later.err != nil || !firstWork(delayed).Happened() {
		return false
	}
	wait := firstWork(prompt).At - prompt.Processes[0].Listened.At
	onTime := func(r *run) bool {
		return (firstWork(r).At - d.Program.After - d.headway - r.source.Starts[0] - wait).Abs() <= 2*hop
	}
	return onTime(delayed) && onTime(later)
}

// preload lets every copy load the code that a solo run has needed before its runs part ways, unless that changes
// what the program does. A finding is still confirmed without it, since a saved run has no such list.
// It returns the solo run that later ones will repeat: preloading may shift a request by microseconds.
func (d *discovery) preload(solo *run) *run {
	if !d.sharesBoots() || solo.err != nil || solo.Processes[0].Loaded == "" {
		return solo
	}
	d.Program.Preload = solo.Processes[0].Loaded
	d.whileRivalBoots(func() {
		if again := d.observe(0, 0); again.err != nil || !again.sendsLike(solo) {
			d.Program.Preload = ""
		} else {
			solo = again
		}
	})
	return solo
}

// sendsLike reports whether two runs send the same kinds of request from the same code, in the same order and at about the same times.
func (r *run) sendsLike(other *run) bool {
	return slices.EqualFunc(r.Requests, other.Requests, func(a, b *evidence.Request) bool {
		return a.Signature() == b.Signature() && (a.Sent.At-b.Sent.At).Abs() < hop/10
	})
}

// addStartUp lets the first rival boot while c1 holds the lock, which no other run of a service does.
func (p *planner) addStartUp() {
	hold, rival := p.solo.Holds[0], p.contenders[0]
	if !p.sharesBoots() {
		return
	}
	// A start-up that clears stale locks may look for them at any time until it is ready.
	length := rival.Processes[0].Listened.At - p.Program.After - secondBoot + process.WarmUp
	acquiring := hold.From.At - p.Program.After - p.headway - p.solo.source.Starts[0]
	earliest := p.solo.Processes[0].Listened.At - p.Program.After + process.WarmUp + acquiring + hop
	boot := max(secondBoot, earliest)
	pause := fault.Pause("c1", fault.GC, min(length, p.lease/2))
	c := p.solo.source.with(firstGrant.Do(pause))
	c.Boots = []time.Duration{0, boot}
	c.Starts = []time.Duration{boot - hop - acquiring - p.headway, boot - p.headway}
	c.Horizon = p.Program.After + boot + length + acquiring + 2*p.tail
	p.experiments = append(p.experiments, job{fault: experiment.ShortPause, counts: (*run).damagesData, run: func(w *worker) { w.try(c) }})
}

// addFailedStartUp lets the lock's servers fail while c1 boots, and recover before its trigger. A program
// that finds no server at start-up may decide to do without the lock for good.
func (p *planner) addFailedStartUp() {
	ready := p.beforeTrigger(p.solo.source, 0)
	atStartUp := func(q *evidence.Request) bool { return q.Sent.At < ready && slices.Contains(p.lockServers, q.Server) }
	i := slices.IndexFunc(p.solo.Requests, atStartUp)
	if i < 0 || !p.allows(experiment.ErrorOutage) {
		return
	}
	c, hold, first := p.solo.source, p.solo.Holds[0], p.solo.Requests[i]
	for _, server := range p.lockServers {
		c = c.with(fault.Before("c1", "request", first.Number).Do(fault.ErrorReply(server, "c1", ready-first.Sent.At)))
	}
	c = p.withRivals(c, hold.Lock, p.solo.lead(hold.Lock)+contentionOffset)
	p.experiments = append(p.experiments, job{run: func(w *worker) { w.try(c) }})
}

// beforeTrigger returns the time until which a client of a case has done no more than boot.
func (s *subject) beforeTrigger(c Case, client int) time.Duration {
	if !s.sharesBoots() {
		return 0
	}
	return s.Program.After + c.Starts[client] + s.headway - hop
}
