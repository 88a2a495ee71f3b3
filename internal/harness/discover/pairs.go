package discover

import (
	"cmp"
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// The solo runs of two requests tell whether they may conflict. Each such pair gets a scene, in which both have what they need.
// Its serial runs there tell whether they do.

// pair is two entries of a collection, or one twice, in a scene.
type pair struct {
	entries [2]*entry
	*scene
	// optional means that the two have another scene too, and that this one need not work.
	optional bool
	// serials holds a run for each order that can show anything new.
	serials []*runner.Run
	risk    outcome.Risk
	// interleaves means that the two have other orders than the serial ones.
	interleaves bool
}

// scene is the joint profile with a preparation.
type scene struct {
	profile *Profile
	needs   []*entry
}

// pairing is the pairs of a collection while they are chosen.
type pairing struct {
	*collection
	routine outcome.Routine
	scenes  map[string]*scene
	pairs   []*pair
}

// studyConflicts adds to the result a profile for each scene and risk, the highest risk first.
func (c *collection) studyConflicts() {
	var solos []*runner.Run
	for _, e := range c.entries {
		if e.rank == 0 {
			continue
		}
		if e.role == nil {
			c.samples.Solo = append(c.samples.Solo, e.run.Log)
		}
		solos = append(solos, e.solo())
		alone := Operation{Positions: []int{e.solo().Exchanges[0].Position}, Alone: e.solo()}
		c.found.Collected = append(c.found.Collected, alone)
	}
	c.learnReference(c.samples)
	c.newSeries(c.Solo.Case.Starts[0], solos...)
	p := &pairing{collection: c, scenes: map[string]*scene{}}
	p.choose()
	p.runInSeries(p.pairs)
	chosen := len(p.pairs)
	p.addLaterPaths()
	p.runInSeries(p.pairs[chosen:])
	p.pairs = slices.DeleteFunc(p.pairs, func(x *pair) bool { return x.risk == outcome.Independent })
	var serials []*runner.Run
	distinct := map[[2]*entry]bool{}
	for _, x := range p.pairs {
		distinct[x.entries] = true
		if x.interleaves {
			serials = append(serials, x.serials...)
		} else {
			c.found.ToJudge = append(c.found.ToJudge, x.serials...)
		}
	}
	c.report.Collection.Pairs = len(distinct)
	interleaving := slices.DeleteFunc(slices.Clone(p.pairs), func(x *pair) bool { return !x.interleaves })
	if c.isLarge() { // Otherwise the rest may have more steps on aged data.
		p.pairs = interleaving
	}
	c.studySerials(serials)
	operations := p.observeAll()
	c.Operations, c.found.Scenes = nil, p.profiles(interleaving, operations, func(x *pair) outcome.Risk { return x.risk })
	c.wholeScenes = p.profiles(p.pairs, operations, func(*pair) outcome.Risk { return outcome.NoLock })
}

func (e *entry) solo() *runner.Run {
	if e.role != nil {
		return e.role.Solo
	}
	return e.run
}

// footprintOf includes what a second caller does, who may update what the first has inserted.
func (p *pairing) footprintOf(e *entry) outcome.Footprint {
	r := e.solo()
	if e.role != nil {
		r = cmp.Or(e.role.InSeries, r)
	}
	trace := p.Baseline.Spec.Trace(r.Log)
	return trace.Footprint(trace.Operations...)
}

// choose adds the pairs that may conflict.
func (p *pairing) choose() {
	footprints := make([]outcome.Footprint, len(p.working))
	for i, e := range p.working {
		footprints[i] = p.footprintOf(e)
	}
	p.routine = outcome.RoutineOf(footprints, FewOperations)
	if places := p.routine.Written(footprints); len(places) > 0 {
		p.report.AddGap(runner.Gap{What: "pairs of requests that share only " + someOf(places),
			Reason: "most requests write that with the same statement, so each is raced there only against itself"})
	}
	for i, b := range p.working {
		for j, a := range p.working[:i+1] {
			match := outcome.ByPlace
			if !slices.Equal(a.needs, b.needs) && (lastCommonRecord(a, b) != nil || createsRecord(a) && slices.Contains(b.needs, a)) {
				match = outcome.ByFamily
			} else if a.Login && slices.Contains(b.needs, a) && len(a.Needs()) == 0 { // Its new session is not the one that the other has.
				match = outcome.ByKey
			}
			if a == b && (a.role != nil || a.worksLater) || p.routine.Risk(footprints[j], footprints[i], match) != outcome.Independent {
				p.addScenes(a, b)
			}
		}
	}
}

func createsRecord(e *entry) bool { return e.Used && !e.Login && e.role != nil }

// lastCommonRecord returns the last entry that creates something for two others, or nil.
func lastCommonRecord(a, b *entry) *entry {
	for _, needed := range slices.Backward(a.needs) {
		if createsRecord(needed) && slices.Contains(b.needs, needed) {
			return needed
		}
	}
	return nil
}

// addScenes adds two entries, of which the first does not need the second, in each state that they may meet in.
func (p *pairing) addScenes(a, b *entry) {
	needs := withNeeds(slices.Concat(a.needs, b.needs))
	p.add(a, b, needs, nil).optional = false
	if a.role == nil || b.role == nil {
		return
	}
	if slices.Contains(b.needs, a) && !slices.Contains(b.bare.needs, a) { // The second may come while the first is half done.
		follows := func(e *entry) bool { return e == a || slices.Contains(e.needs, a) }
		p.add(a, b, slices.DeleteFunc(slices.Clone(needs), follows), nil)
	}
	if record := lastCommonRecord(a, b); record != nil { // Two orders have a lock each, but one stock.
		isShared := func(e *entry) bool { return e != record && !slices.Contains(e.needs, record) }
		p.add(a, b, needs, slices.DeleteFunc(slices.Clone(needs), isShared))
	}
}

// add adds an optional pair.
func (p *pairing) add(a, b *entry, needs, again []*entry) *pair {
	preparation := p.preparationOf(needs)
	preparation.Again = positionsOf(again)
	key := fmt.Sprint(preparation)
	if p.scenes[key] == nil {
		p.scenes[key] = &scene{profile: p.after(preparation), needs: needs}
	}
	x := &pair{entries: [2]*entry{a, b}, scene: p.scenes[key], optional: true}
	p.pairs = append(p.pairs, x)
	return x
}

// addLaterPaths races a request against itself after another, if it makes other writes there: a cancellation refunds only after a payment.
func (p *pairing) addLaterPaths() {
	seen := map[*entry][]string{}
	hasNewWrites := func(e *entry, requests []*evidence.Request) bool {
		known := len(seen[e])
		for _, q := range requests {
			if q.Has(evidence.Write) {
				seen[e] = AddOnce(seen[e], q.Signature())
			}
		}
		return len(seen[e]) > known
	}
	for _, e := range p.working {
		hasNewWrites(e, e.solo().Requests)
	}
	for _, x := range p.pairs {
		for _, r := range x.serials {
			first, second := p.byPosition[r.Exchanges[0].Position], p.byPosition[r.Exchanges[1].Position]
			isPlain := !x.isApart() && !slices.Contains(x.needs, first)
			if isPlain && hasNewWrites(second, p.Baseline.Spec.Trace(r.Log).Operations[1].Requests) {
				p.add(second, second, append(slices.Clip(x.needs), first), nil)
			}
		}
	}
}

// runInSeries gives some pairs their serial runs and their risks, and lists those that cannot be raced.
func (p *pairing) runInSeries(pairs []*pair) {
	problems := make([]string, len(pairs))
	p.each(len(pairs), func(beside *discovery, i int) { problems[i] = p.runPair(beside.Runner, pairs[i]) })
	for i, x := range pairs {
		if problems[i] == "" {
			continue
		}
		x.serials, x.risk = nil, outcome.Independent
		if !x.optional {
			p.report.AddGap(runner.Gap{What: "the race of " + x.entries[0].Title() + " and " + x.entries[1].Title(), Reason: problems[i],
				Blocking: x.entries[0] == x.entries[1]})
		}
	}
}

func (p *pairing) runPair(with *runner.Runner, x *pair) (problem string) {
	routine := p.routine
	if x.isDoubleSubmit() {
		routine = nil
	}
	// ahead holds what each entry does if it comes first.
	var ahead []outcome.Footprint
	for i, first := range slices.Compact([]*entry{x.entries[0], x.entries[1]}) {
		if first.role == nil && slices.Equal(first.needs, x.needs) { // After it, the other would do what it does alone.
			ahead = append(ahead, p.footprintOf(first))
			continue
		}
		r, problem := p.runOrder(with, x.scene, first, x.entries[1-i])
		if problem != "" {
			return problem
		}
		trace := p.Baseline.Spec.Trace(r.Log)
		before, after := trace.Footprint(trace.Operations[0]), trace.Footprint(trace.Operations[1])
		x.serials, ahead = append(x.serials, r), append(ahead, before)
		match := outcome.ByKey
		if x.isApart() && slices.EqualFunc(workOf(trace), workOf(p.Baseline.Spec.Trace(x.entries[1-i].solo().Log)), faresAlike) {
			match = outcome.ByRecord // Otherwise any two orders would conflict, for being in one table.
		}
		x.risk, x.interleaves = max(x.risk, routine.Risk(before, after, match)), x.interleaves || before.MayInterleave(after)
		if x.isDoubleSubmit() && len(r.Holds) > 0 {
			x.risk = max(x.risk, outcome.SameLock)
		}
	}
	x.interleaves = x.interleaves || ahead[0].MayInterleave(ahead[len(ahead)-1])
	if x.entries[0].worksLater || x.entries[1].worksLater { // These runs cannot tell.
		x.risk, x.interleaves = max(x.risk, outcome.SameLock), true
	}
	return ""
}

// isApart reports whether its two callers have records of their own.
func (s *scene) isApart() bool { return len(s.profile.Preparation.Again) > 0 }

func (x *pair) isDoubleSubmit() bool { return x.entries[0] == x.entries[1] && !x.isApart() }

// workOf returns the requests with an effect of the last operation of a run.
func workOf(t *outcome.Trace) []*evidence.Request {
	last := t.Operations[len(t.Operations)-1]
	return slices.DeleteFunc(slices.Clone(last.Requests), func(q *evidence.Request) bool { return len(q.Effects) == 0 })
}

func faresAlike(a, b *evidence.Request) bool {
	return a.Fate() == b.Fate() && len(a.Effects) == len(b.Effects)
}

// runOrder runs one entry after another, or says why that shows nothing.
func (p *pairing) runOrder(with *runner.Runner, s *scene, first, second *entry) (r *runner.Run, problem string) {
	series := s.profile.Series
	r = series.Run(with, series.Case([]runner.Step{{Position: first.position}, {Client: 1, Position: second.position}}, series.Slot))
	problem, _ = p.whyUnsent(r)
	switch {
	case problem != "":
	case !r.IsWhole() || len(r.Exchanges) != 2:
		problem = "a run of one after the other does not finish"
	case turnsAway(r, r.Exchanges[0]):
		problem = first.Title() + " is not let in after what the other needs"
	}
	return r, problem
}

// profiles returns one for each scene and risk, with the operations that meet there.
func (p *pairing) profiles(pairs []*pair, operations map[part]*Operation, riskOf func(*pair) outcome.Risk) (all []*Profile) {
	slices.SortStableFunc(pairs, func(a, b *pair) int { return cmp.Compare(b.risk, a.risk) })
	type stage struct {
		*scene
		outcome.Risk
	}
	profiles := map[stage]*Profile{}
	for _, x := range pairs {
		profile := profiles[stage{x.scene, riskOf(x)}]
		if profile == nil {
			profile = new(*x.profile)
			profiles[stage{x.scene, riskOf(x)}], all = profile, append(all, profile)
		}
		for side, e := range x.entries {
			i := slices.IndexFunc(profile.Operations, func(o Operation) bool { return o.Positions[0] == e.position })
			if i < 0 {
				i, profile.Operations = len(profile.Operations), append(profile.Operations, *operations[part{x.scene, e}])
			}
			o, other := &profile.Operations[i], x.entries[1-side]
			o.Only = AddOnce(o.Only, other.position)
			if p.isLarge() && (e != other || e.role == nil || e.role.Share == NoFaults) {
				o.Apart = AddOnce(o.Apart, other.position)
			}
		}
	}
	return all
}

// part is an entry in a scene.
type part struct {
	scene *scene
	entry *entry
}

// observeAll runs each entry alone in each of its scenes.
func (p *pairing) observeAll() map[part]*Operation {
	var parts []part
	operations := map[part]*Operation{}
	for _, x := range p.pairs {
		for _, e := range x.entries {
			if key := (part{x.scene, e}); operations[key] == nil {
				parts, operations[key] = append(parts, key), &Operation{Positions: []int{e.position}}
			}
		}
	}
	p.each(len(parts), func(beside *discovery, i int) {
		o := operations[parts[i]]
		beside.Profile = parts[i].scene.profile
		*o = beside.observeOperation("", o.Positions, nil)
	})
	return operations
}
