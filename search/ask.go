package search

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"locksim/clock"
	"locksim/internal/experiment"
	"locksim/models/resource"
	"locksim/trial"
)

// Answer is what one danger does to a use of a lock.
type Answer struct {
	Danger
	// Two holders at once, Data that is overwritten, and a holder that Stops its work: from
	// where on each comes.
	Two, Data, Stop Limit
	// Over is for how long there are two at most, however long a sized danger lasts.
	Over time.Duration
	// Wait is the longest that the next one waits after the holder's death.
	Wait time.Duration
	// Starves: nobody gets the lock for minutes after it, as Starved shows.
	Starves bool
	Starved trial.Spec
	// Deaf: the holder was told that its lock is lost, and wrote on.
	Deaf bool
	// Risk: the data was not seen to be overwritten, but would be if the holders worked for other times.
	Risk bool
	// Bare: the lock has to stand on no more than a bare majority of its servers, so many.
	Bare int
	// Worst shows it: the data overwritten, or else two holders.
	Worst Limit
	// Coverage accounts for the runs behind this answer.
	Coverage Coverage
	// NotTested is the reason why nothing can be said about the fault. If it is set, an answer
	// that is not harmful does not mean that the lock is unaffected.
	NotTested string
}

// notes takes down what o shows besides harm: that the holder is deaf, and that nobody else gets
// the lock any more. Where the holder itself is what stands still or dies, that is another question:
// how long it blocks the next one.
func (a *Answer) notes(p *Probe, o *outcome, spec trial.Spec) {
	a.Deaf = a.Deaf || o.deaf
	own := a.befalls == client && !a.is(experiment.Partition) && p.workload().scripted()
	if !a.Starves && p.workload().denied(o) && !p.starves && !own && !a.is(experiment.Kill) {
		a.Starves, a.Starved = true, spec
	}
}

// Harmful tells whether it breaks the lock.
func (a *Answer) Harmful() bool { return a.Two.Yes || a.Data.Yes }

// Limit is from where on something happens.
type Limit struct {
	Yes bool
	// Size is the least that does it, where the danger has a size.
	Size time.Duration
	// Spans are when the danger has to strike, where it has none, from when the lock was
	// taken on.
	Spans []Span
	// Spec is a run that shows it.
	Spec trial.Spec

	point point // where it struck there
}

// Span is a stretch of time.
type Span struct{ From, To time.Duration }

// Dangers are what can befall this lock.
func (p *Probe) Dangers() []Danger {
	list := dangers()
	if p.Term == 0 { // a lock without a term goes with its connection
		list = slices.Insert(list, 1, Danger{Name: experiment.Reset.Break.ID, befalls: client, needs: (*scene).connected, faults: reset})
	}
	list = slices.Insert(list, 1, p.workload().dangers()...)
	return slices.DeleteFunc(list, func(d Danger) bool {
		return d.is(experiment.ServerPartition) && !p.scene.elects || d.is(experiment.LostMessage) || d.needs != nil && !d.needs(&p.scene)
	})
}

// Ask injects a fault at every point where it can matter, and searches over its duration or size.
func (p *Probe) Ask(d Danger) Answer {
	p.coverage, p.events = Coverage{}, 0
	a := p.measure(d)
	for !a.Harmful() {
		var escalated bool
		if d, escalated = p.escalate(d); !escalated {
			break
		}
		if b := p.measure(d); b.Harmful() {
			a = b
		}
	}
	a.account(p.coverage)
	return a
}

// account adds runs to the answer's coverage and updates NotTested.
func (a *Answer) account(runs Coverage) {
	a.Coverage.merge(runs)
	a.NotTested = ""
	if !a.Harmful() {
		a.NotTested = a.Coverage.Inconclusive()
	}
}

// measure finds the limits of one form of a fault.
func (p *Probe) measure(d Danger) Answer {
	a := Answer{Danger: d}
	if !d.Sized {
		p.instants(&a)
	} else {
		p.sizes(&a)
	}
	a.Worst = a.Two
	if a.Data.Yes {
		a.Worst = a.Data
	}
	if d.Sized && a.Two.Yes || a.Data.Yes && d.is(experiment.AcquirePause) {
		p.beyond(&a)
	}
	blocked := d.is(experiment.LateMessage) // The holder waits for its write, so it cannot make another.
	if a.Two.Yes && !blocked && p.Store.Check == resource.Unchecked && (!a.Data.Yes || a.Two.Size < a.Data.Size) {
		// Who holds a lock writes when it likes, and not only when this holder does.
		a.Risk = (!p.workload().scripted() || !d.Sized) && !a.Data.Yes
		a.Data.Yes, a.Data.Size, a.Data.Spans = true, a.Two.Size, a.Two.Spans
	}
	return a
}

// least takes over from another answer about the same danger what comes sooner there.
func (a *Answer) least(b *Answer) {
	sooner := func(x, y Limit) bool { return y.Yes && (!x.Yes || y.Size < x.Size) }
	if sooner(a.Worst, b.Worst) {
		a.Worst = b.Worst
	}
	if sooner(a.Two, b.Two) {
		a.Two = b.Two
	}
	a.Over = max(a.Over, b.Over)
	if sooner(a.Data, b.Data) {
		a.Data = b.Data
	}
	if sooner(a.Stop, b.Stop) {
		a.Stop = b.Stop
	}
	a.account(b.Coverage)
}

// grain is how exactly a limit is found.
func grain(d *Danger) time.Duration {
	if d.is(experiment.Drift) {
		return 1_000_000 // 0.1 %
	}
	return time.Millisecond
}

// sizes finds the least that does harm, wherever it strikes.
func (p *Probe) sizes(a *Answer) {
	grain := grain(&a.Danger)
	for _, who := range p.victims(&a.Danger) {
		points := p.strikes(&a.Danger, who)
		slices.SortStableFunc(points, func(a, b point) int { // the worst first: there is less to improve
			return cmp.Compare(p.left(a.at), p.left(b.at))
		})
		for i, at := range points {
			seen, specs := map[int]outcome{}, map[int]trial.Spec{}
			try := func(n int) outcome {
				o, known := seen[n]
				if !known {
					var spec trial.Spec
					o, spec = p.try(&a.Danger, at, time.Duration(n)*grain)
					a.notes(p, &o, spec)
					seen[n], specs[n] = o, spec
				}
				return o
			}
			for _, l := range a.limits() {
				if a.is(experiment.LateMessage) && l.Limit == &a.Two && !p.workload().scripted() {
					continue // How long a program blocks on a write is covered by the pause faults.
				}
				if (a.outage() || a.Partitioned || a.is(experiment.ServerPartition)) && l.Limit == &a.Stop {
					continue // It is expected to stop the work, and bisecting its long runs is costly.
				}
				best := int(p.size(&a.Danger, i)/grain) + 1 // not every harm grows with the size
				if l.Yes {
					best = int(l.Size/grain) * 199 / 200 // what is less by a hair does not count
				}
				if best <= 1 || !l.shows(try(best-1)) {
					continue
				}
				best = 1 + sort.Search(best-2, func(n int) bool { return l.shows(try(n + 1)) }) // 0 s is for ever
				l.Yes, l.Size, l.point = true, time.Duration(best)*grain, at
				if _, l.Spec = p.try(&a.Danger, at, l.Size); p.coverage.exhausted() {
					l.Spec = specs[best] // The run may not have been repeated.
				}
			}
		}
	}
}

// limit is one of an answer's, with what shows it.
type limit struct {
	*Limit
	shows func(outcome) bool
}

func (a *Answer) limits() []limit {
	return []limit{
		{&a.Two, func(o outcome) bool { return o.two }},
		{&a.Data, func(o outcome) bool { return o.data }},
		{&a.Stop, func(o outcome) bool { return o.stop }},
	}
}

// size is the one to begin with at the i-th point.
func (p *Probe) size(d *Danger, i int) time.Duration {
	switch d.class() {
	case experiment.AcquirePause, experiment.Pause, experiment.Suspend:
		if !p.workload().scripted() { // Each of a program's few points counts.
			return p.longest()
		}
	case experiment.LateMessage: // the next one has the lock by then, and is still at work
		return trial.Patience + []time.Duration{8 * time.Second, 2 * time.Second, p.blocks + 3*time.Second}[i%3]
	case experiment.Drift:
		return time.Duration(clock.MaxRate) / 18 // 50 %
	}
	return p.maxDuration(d) * time.Duration(4-i%3) / 4
}

// maxDuration is the longest that a fault lasts in the search.
func (p *Probe) maxDuration(d *Danger) time.Duration {
	if d.outage() {
		return p.longestOutage()
	}
	return p.longest()
}

// beyond finds out what comes where the danger lasts well beyond its limit: for how long
// there are two, and a run that shows it with a round figure.
func (p *Probe) beyond(a *Answer) {
	if a.is(experiment.Drift) {
		o, _ := p.try(&a.Danger, a.Two.point, p.size(&a.Danger, 0))
		a.Over = o.over
		return
	}
	far := max(time.Second, min(a.Worst.Size*5/4, p.maxDuration(&a.Danger)).Round(time.Second))
	if o, spec := p.try(&a.Danger, a.Worst.point, far); o.data || o.two && !a.Data.Yes {
		a.Worst.Size, a.Worst.Spec = far, spec
	}
	far = p.maxDuration(&a.Danger)
	for _, who := range p.victims(&a.Danger) {
		points := slices.DeleteFunc(p.strikes(&a.Danger, who), func(at point) bool { return p.left(at.at) > far && len(p.renewals) > 0 })
		for i := range min(8, len(points)) {
			o, _ := p.try(&a.Danger, points[i*len(points)/min(8, len(points))], far)
			a.Over = max(a.Over, o.over)
		}
	}
}

// instants finds when a danger does harm that is over at once.
func (p *Probe) instants(a *Answer) {
	for _, who := range p.victims(&a.Danger) {
		points := p.strikes(&a.Danger, who)
		seen := make([]outcome, len(points))
		for i, at := range points {
			o, spec := p.try(&a.Danger, at, 0)
			seen[i] = o
			a.Wait = max(a.Wait, o.wait)
			a.notes(p, &o, spec)
			if o.two && o.learns == 0 && p.Work == 0 { // its work was over first
				o.learns = p.learns(&a.Danger, at)
			}
			if o.two {
				p.Learns = max(p.Learns, o.learns)
			}
			for _, l := range a.limits() {
				if l.shows(o) && (!l.Yes || l.point.at < p.Took+time.Second) { // one in the midst of the work is easier to follow
					l.Yes, l.Spec, l.point = true, spec, at
				}
			}
		}
		if who == "c1" || a.befalls == service { // which lasts, so that its end counts as well
			continue
		}
		for _, l := range a.limits() {
			spans := p.spans(&a.Danger, points, seen, l.shows)
			l.Spans = append(l.Spans, spans...)
			if len(spans) == 1 && spans[0].To < p.Window/2 { // easier to follow than one at its edge
				middle := at(who, (p.Took + spans[0].To/2).Round(time.Millisecond))
				if o, spec := p.try(&a.Danger, middle, 0); l.shows(o) {
					l.Spec, l.point = spec, middle
				}
			}
		}
	}
}

// learns is how long a holder goes on that has lost its lock, where it works for long.
func (p *Probe) learns(d *Danger, at point) time.Duration {
	few := p.few
	defer func() { p.few = few }()
	p.few = p.rounds
	o, _ := p.try(d, at, 0)
	return o.learns
}

// spans are the stretches of time in which a danger shows something, each edge found to the
// millisecond between two points that differ.
func (p *Probe) spans(d *Danger, points []point, seen []outcome, shows func(outcome) bool) []Span {
	var list []Span
	open := false
	for i, o := range seen {
		if shows(o) == open {
			continue
		}
		edge := points[i].at
		if i > 0 {
			before := points[i-1]
			n := sort.Search(int((edge-before.at)/time.Millisecond), func(n int) bool {
				o, _ := p.try(d, at(before.machine, before.at+time.Duration(n)*time.Millisecond), 0)
				return shows(o) != open
			})
			edge = before.at + time.Duration(n)*time.Millisecond
		}
		if open = !open; open {
			list = append(list, Span{edge - p.Took, p.Window})
		} else {
			list[len(list)-1].To = edge - p.Took
		}
	}
	return list
}
