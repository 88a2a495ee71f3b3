package search

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/trial"
)

// try runs the use with one danger.
func (p *Probe) try(d *Danger, at point, size time.Duration) (outcome, trial.Spec) {
	o, spec := p.once(d, at, size, false)
	if !o.two && p.retriesTooSlowly(d) {
		eager := *d
		eager.eager = true
		if o, spec := p.once(&eager, at, size, false); o.two {
			return o, spec
		}
	}
	if !o.two && p.renewsInStep() && p.missedOpening(d, &o) {
		if o, spec := p.delayed(p.Renew/4).once(d, at.later(p.Renew/4), size, false); o.two {
			return o, spec
		}
	}
	// What was asked of a server that hangs is done when it wakes; and a queue may be lost in
	// which the other client stood.
	again := (d.is(experiment.Hang) || d.outage()) && !p.queues || p.queues && !d.Sized && (d.befalls == server || d.befalls == service)
	if !again || o.two {
		return o, spec
	}
	if o, spec := p.once(d, at, size, true); o.two || o.data {
		return o, spec
	}
	return o, spec
}

// once lets the other client ask at the moment that counts: when the term is over that stood
// when the danger struck, just after a danger that is over at once, or (wakes) just after it
// is over.
func (p *Probe) once(d *Danger, at point, size time.Duration, wakes bool) (outcome, trial.Spec) {
	if d.is(experiment.SplitBrain) {
		p, at = p.afterSilence(), at.later(silence)
	}
	start, every := p.since(at.at)+p.Term-p.phase, p.patience
	first := p.Took + 2*time.Millisecond
	switch {
	case d.is(experiment.Contention):
		start, first = at.at, at.at
	case wakes:
		start = at.at + size + time.Millisecond
	case p.queues:
		start = 0
	case d.Partitioned && at.machine != "": // A contender may count the lease from its own first look.
		start, every = first, max(time.Millisecond, (p.Term/100).Round(time.Millisecond))
	case d.is(experiment.Drift): // when the term is over by clocks that are fast
		start = p.Took + time.Duration(float64(p.Term)/(1+float64(size)/1e9)) + time.Millisecond
	case d.is(experiment.LateMessage) && (len(p.renewals) > 0 || p.left(at.at) > trial.Patience):
		start, every = at.at+trial.Patience, 20*time.Millisecond
	case d.is(experiment.Kill) && p.Term > 0:
	case !d.Sized || d.class().IsClockJump():
		start = at.at + 2*time.Millisecond
	}
	if start > first && every == p.patience && !wakes { // it has asked before
		start -= (start - first) / p.retry * p.retry
	}
	if p.burst.rounds > 0 && d.hitsService() {
		every = min(every, p.burst.each) // The contender must retry before the holder's next renewal.
	}
	if d.eager {
		every = p.eagerInterval()
	}
	rounds := p.lasts(d, size) + p.spareRounds(d)
	if !p.affords(rounds) {
		return outcome{}, trial.Spec{}
	}
	spec := p.spec(max(start, first).Round(time.Millisecond), every, rounds)
	if d.uneven {
		p.scene.delayLastReplica(&spec)
	}
	if d.outage() {
		spec.Horizon += time.Duration(len(p.scene.servers)) * size
	}
	if d.is(experiment.PowerLoss, experiment.Blackout) {
		// A disk that is written once a second has the first change at once: here another's.
		spec.Cast.Clients = append(spec.Cast.Clients, trial.Client{Name: "c3", Script: busy})
	}
	if d.is(experiment.RollingRestart) { // The last restart may come after the clients have finished.
		spec.Linger = max(spec.Linger, time.Duration(len(p.scene.servers)-1)*(max(p.Away, size)+3*time.Second))
		spec.Horizon += spec.Linger
	}
	if d.eager { // It would otherwise retry at this rate for a whole TTL.
		spec.Horizon = p.Took + p.Work + 2*time.Minute
	}
	faults := d.faults(&p.scene, at, size)
	if d.Partitioned {
		faults = append(faults, p.isolation()...)
	}
	if len(faults) == 0 && !d.is(experiment.Contention) {
		p.coverage.count(reasonMissed, 1)
		return outcome{}, spec
	}
	o := p.inject(&spec, faults)
	if !wakes && at.at < o.opening.end && p.missedOpening(d, &o) {
		if timed, spec := p.contendIn(o.opening, at.at, spec, faults); timed.two && (timed.data || !o.two && !o.data) {
			return timed, spec
		}
	}
	return o, spec
}

// inject runs spec with some faults, and accounts for the run. A violation counts even if
// the run was incomplete; any other incomplete run has an empty outcome.
func (p *Probe) inject(spec *trial.Spec, faults fault.Schedule) outcome {
	r, err := p.run(spec, faults)
	if err != nil {
		p.coverage.count(failure(err), 1)
		return outcome{}
	}
	o, reason := judge(r), whyUntested(r)
	// A fault that keeps every client from a lock that otherwise works has been tested.
	if o.two || o.data || reason == reasonNoHolder {
		reason = ""
	}
	p.coverage.count(reason, 1)
	if reason != "" {
		return outcome{}
	}
	o.opening = p.findOpening(r.History)
	return o
}

// afterSilence is the same use that begins when a server may have been silent for long.
func (p *Probe) afterSilence() *Probe {
	if p.late == nil {
		late := *p
		late.phase, late.Took, late.holders = p.phase+silence, p.Took+silence, nil
		p.late = &late
	}
	return p.late
}

// lasts is how many rounds the holder works, so that the harm shows.
func (p *Probe) lasts(d *Danger, size time.Duration) int {
	switch {
	case d.outage() && p.Work > 0:
		return p.rounds
	case p.Work > 0 && p.Away > p.longest(): // More rounds would stretch the work beyond the lease.
		return p.rounds
	case d.outage() && d.is(experiment.RollingRestart):
		return p.few + len(p.scene.servers)*int((max(p.Away, size)+3*time.Second)/p.beat)
	case d.outage(): // A service may grant every lease anew when it comes back.
		return p.rounds + int(p.longestOutage()/p.beat)
	case d.is(experiment.RollingRestart):
		return p.few + len(p.scene.servers)*int((p.Away+3*time.Second)/p.beat)
	case d.is(experiment.SplitBrain) && p.Work == 0: // The new primary may honour the lease first.
		return p.rounds + int(silence/p.beat)
	case d.Sized && !d.is(experiment.LateMessage):
		return p.rounds
	case p.Away > p.longest() && !d.restartsServers():
		return p.few // No server restarts, so the holder need not outlast the delay.
	}
	return p.few + int(p.Away/p.beat)
}

// harms tells whether a danger does harm at all, at no more than so many points. It does where
// nobody else gets the lock any more, unless that is known of it. Afterwards p.coverage accounts
// for these runs alone.
func (p *Probe) harms(d Danger, points int, starves bool) (two, data bool) {
	p.coverage = Coverage{}
	before := p.most
	defer func() { p.most = before }()
	p.most = min(p.most, points)
	for _, who := range p.victims(&d) {
		for i, at := range p.strikes(&d, who) {
			size := time.Duration(0)
			if d.Sized {
				size = p.size(&d, i)
			}
			o, _ := p.try(&d, at, size)
			if p.workload().denied(&o) && !starves {
				return true, true
			}
			if two, data = two || o.two, data || o.data; two && data {
				return two, data
			}
		}
	}
	return two, data
}
