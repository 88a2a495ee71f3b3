package discover

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// The races on aged data have a baseline of their own. In the usual one, a balance that earns interest would become volatile.

// AgedRace is two operations that are interleaved after a lull. The first has that in its run Alone.
type AgedRace struct{ First, Second Operation }

// lateWork is a turning point at which an operation begins to write by other code.
type lateWork struct {
	aging
	turningPoint
}

// agedDiscovery is a discovery with that baseline.
type agedDiscovery struct {
	*discovery
	// sweeps holds the [Profile.Sweeps] of each scene.
	sweeps map[*Profile][]SweepRace
	// ages holds those that are tried.
	ages []time.Duration
	// periods holds that of each step which a timer keeps taking.
	periods map[string]time.Duration
	// polled is the set of the places that those steps use.
	polled map[string]bool
	// jobs holds the first request of each rarer timer that an idle copy has, and watched is how long that was waited for.
	jobs    []*evidence.Request
	watched time.Duration
	// jobTick divides the times of day at which that copy was awake, or is 0.
	jobTick time.Duration
	// ofTimers holds the serial runs with a round of a timer.
	ofTimers []*runner.Run
	// paired is the set of the pairs of operations that have their races, with the work of each.
	paired map[string]bool
}

// studyAges returns a profile for each scene in which aged data gives some operation or timer other work.
func (d *discovery) studyAges() (profiles []*Profile) {
	later := &agedDiscovery{discovery: new(*d), ages: ages, sweeps: map[*Profile][]SweepRace{}, paired: map[string]bool{}}
	later.Profile = d.snapshot()
	later.Once = nil // What happens once may happen again next month.
	scenes := append([]*Profile{d.Profile}, d.wholeScenes...)
	var all, besideTimers []aging
	writes := func(t *outcome.Trace) bool { return t.MayAge() || t.ConductOf(t.Operations).Writes() }
	for _, scene := range scenes {
		all, besideTimers = append(all, d.agingsOf(scene, (*outcome.Trace).MayAge)...), append(besideTimers, d.agingsOf(scene, writes)...)
	}
	besideTimers = append(besideTimers, d.hesitations()...)
	for _, s := range later.findSweeps(besideTimers) {
		later.addSweepRaces(s, besideTimers)
	}
	if len(later.sweeps) == 0 {
		d.describeUnracedSweep()
	}
	for _, p := range d.found.Interleaved() {
		p.CatchesUp = slices.Max(later.ages) < day
	}
	later.findStalls(scenes)
	found := later.learnLateWork(later.findLateWork(all))
	for _, scene := range scenes {
		own := slices.DeleteFunc(slices.Clone(found), func(x lateWork) bool { return x.scene != scene })
		if len(own)+len(later.sweeps[scene]) == 0 {
			continue
		}
		p := new(*scene)
		p.Baseline, p.Once, p.Sweeps = later.Baseline, nil, later.sweeps[scene]
		p.Series = runner.NewSeries(p.Target, scene.Series.Start, later.slotFor(found), scene.Series.Tail)
		for _, x := range own {
			later.addRaces(p, x)
		}
		profiles = append(profiles, p)
	}
	return profiles
}

// learnLateWork adds some to the baseline, and returns that which turns out to be on protected data.
func (d *agedDiscovery) learnLateWork(found []lateWork) []lateWork {
	if len(found)+len(d.sweeps) == 0 {
		return nil
	}
	runs := d.ofTimers
	for _, x := range found {
		runs, d.samples.Aged = append(runs, x.old.Run), append(d.samples.Aged, outcome.Pair{First: x.young.Log, Again: x.old.Log})
	}
	d.learnSerials(runs)
	for i, x := range found {
		found[i].young.conduct, found[i].old.conduct = d.conductIn(x.young.Run), d.conductIn(x.old.Run)
	}
	return slices.DeleteFunc(found, func(x lateWork) bool { return !x.old.conduct.Exceeds(x.young.conduct) })
}

// findLateWork also lists the ages that are out of reach.
func (d *agedDiscovery) findLateWork(all []aging) (found []lateWork) {
	turns := make([][]turningPoint, len(all))
	d.each(len(all), func(beside *discovery, i int) { turns[i] = beside.turningPoints(all[i], d.ages) })
	var limits []time.Duration
	if len(d.ages) < len(ages) {
		limits = append(limits, slices.Max(d.ages))
	}
	for i, a := range all {
		for _, turn := range turns[i] {
			switch old := turn.old; {
			case !old.isTelling() || !turn.young.IsWhole():
				limits = append(limits, turn.young.age())
			case !old.conduct.Exceeds(turn.young.conduct):
			case len(a.scene.Operations) > 1 || old.conduct.Novelty(turn.young.conduct, d.conductIn(a.Alone)) != nil:
				found = append(found, lateWork{a, turn})
			}
		}
	}
	if len(limits) > 0 {
		d.report.AddGap(runner.Gap{What: "races on data that is over " + rules.Duration(max(time.Second, slices.Min(limits))) + " old",
			Reason: "after a longer wait a login or a connection has expired, or the run is too long; seed data that is due"})
	}
	return found
}

// slotFor returns the [runner.Series.Slot] that some late work needs.
func (d *discovery) slotFor(found []lateWork) time.Duration {
	slot := d.Series.Slot
	for _, x := range found {
		for _, o := range ownOperations(d.Baseline.Spec.Trace(x.old.Log)) {
			begin := d.Program.After + d.TriggerDelay + x.old.Case.Lull.To
			if o.Exchange != nil {
				begin = o.Exchange.Sent.At
			}
			slot = max(slot, slotAround(runner.EndOf(o)-begin))
		}
	}
	return slot
}

// addRaces adds to a profile the races of some late work with each rival, unless the two have done the same in another.
func (d *agedDiscovery) addRaces(p *Profile, x lateWork) {
	novelty := x.old.conduct.Novelty(x.young.conduct, d.conductIn(x.Alone))
	if novelty != nil {
		d.report.AddGap(agedFaultsGap(novelty))
	}
	var serials []*runner.Run
	add := func(first aging, scene aged, second Operation) {
		first.scene = p
		if r := p.Series.Run(d.Runner, first.caseAt(x.old.age(), second.StepsOn(1)...)); r.IsWhole() {
			serials = AddOnce(serials, r)
			if d.Baseline.Spec.Trace(r.Log).ProgramsContend() || scene.Case.Lull.Deadline > 0 && d.writeOneRecord(scene, x.old) {
				d.noteContention(first.Operation, second)
			}
		}
		first.Alone, first.Rival, second.Rival = p.adopt(scene.Run), p.adopt(first.Rival), p.adopt(second.Rival)
		p.AgedRaces = append(p.AgedRaces, AgedRace{first.Operation, second})
	}
	isNew := func(rival Operation, work ...string) bool {
		return d.isNew(p.Preparation, x.Program, x.Positions, x.old.conduct.Work(), rival.Program, rival.Positions, work)
	}
	if novelty != nil && (len(x.Positions) > 0 || x.Meets(x.Operation)) && isNew(x.Operation) {
		add(x.aging, x.old, x.Operation)
	}
	for _, o := range p.Operations {
		if x.Is(o) || !x.Meets(o) || !p.CanRepeat(o) {
			continue
		}
		rival := aging{scene: x.scene, earlier: x.earlier, Operation: o}
		young, old := d.observeAged(rival, x.young.age()), d.observeAged(rival, x.old.age())
		if !isNew(o, young.conduct.Work(), old.conduct.Work()) {
			continue
		}
		if old.isTelling() {
			add(x.aging, x.old, o)
			add(rival, old, x.Operation)
		}
		if young.conduct.Exceeds(old.conduct) {
			if scene, found := d.beforeDeadline(rival, old, x); found {
				add(rival, scene, x.Operation)
			}
		}
	}
	d.learnSerials(serials)
}

// writeOneRecord reports whether the operations of two runs change the same record. At no one age need both do that.
func (d *discovery) writeOneRecord(a, b aged) bool {
	written := func(r aged) (keys []string) {
		for _, o := range ownOperations(d.Baseline.Spec.Trace(r.Log)) {
			for _, w := range d.Baseline.Spec.Writes(&evidence.Log{Requests: o.Requests}) {
				keys = append(keys, w.Key)
			}
		}
		return keys
	}
	others := written(b)
	return slices.ContainsFunc(written(a), func(key string) bool { return slices.Contains(others, key) })
}

// isNew adds a pair with some traits to those that have their races, and reports whether they have lacked it.
func (d *agedDiscovery) isNew(traits ...any) bool {
	id := fmt.Sprintln(traits...)
	known := d.paired[id]
	d.paired[id] = true
	return !known
}

func agedFaultsGap(write *evidence.Request) runner.Gap {
	return runner.Gap{What: "faults in code that runs only once data has aged", Output: []string{write.Text},
		Reason: "that code is only interleaved; to test it in full, seed data that has expired",
		Faults: disruptions, Assumption: "no fault hits the handling of expired data"}
}

// adopt returns a run of another profile with the baseline of this one.
func (s *Profile) adopt(r *runner.Run) *runner.Run {
	r = r.Own()
	r.Baseline = s.Baseline
	return r
}

// beforeDeadline returns the run in which a rival is just in time for the work that it lacks in a late one, and some late work is
// about to be due. There is none if the program leaves a grace period between the two.
func (d *discovery) beforeDeadline(rival aging, late aged, x lateWork) (_ aged, found bool) {
	if len(rival.Positions) > 1 || len(x.Positions) > 1 {
		d.report.AddGap(DeadlineGap(rival.Operation, "its login would have to come first; name the requests after that with --race"))
		return aged{}, false
	}
	slot := x.scene.Series.Slot
	young, old := bisect(x.young.age(), x.old.age(), slot, func(age time.Duration) bool {
		return d.observeAged(x.aging, age).conduct.Exceeds(x.young.conduct)
	})
	for _, lead := range []time.Duration{slot, slot + time.Second} { // One of the two may compare whole seconds.
		if young <= lead {
			d.report.AddGap(DeadlineGap(rival.Operation, "it comes too soon after the start; make it later for the test"))
			break
		}
		if scene := d.observeAged(rival, young-lead); scene.isTelling() && scene.conduct.Exceeds(late.conduct) {
			scene.Case.Lull.Deadline = scene.Case.Lull.From + old + slotMargin
			return scene, true
		}
	}
	return aged{}, false
}

// DeadlineGap says why no rival has met an operation at its deadline.
func DeadlineGap(o Operation, reason string) runner.Gap {
	return runner.Gap{What: "a deadline that passes during " + o.Title(), Reason: reason,
		Faults: evidence.Races, Assumption: "no deadline passes during an operation"}
}

// AgeIn returns a sentence for a finding about the lull of its run, or "".
func AgeIn(r *runner.Run) string {
	switch lull := r.Case.Lull; {
	case lull.Timer.Stalls:
		return " The timer has given the request up during its pause, so that write needs a condition."
	case lull.Deadline > 0 && waitForRound(lull) > promptRound:
		return " A deadline passes after " + rules.Duration(lull.Length()) + ", and the request is paused for " +
			rules.Duration(waitForRound(lull)) + " until the timer fires. Without a grace period, a later deadline needs less."
	case lull.Deadline > 0:
		return " A deadline passes between the two, after " + rules.Duration(lull.Length()) + " without a request."
	case lull.Length() > 0:
		return " It takes data that has aged, here by " + rules.Duration(lull.Length()) + "."
	}
	return ""
}
