package search

import (
	"errors"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/models"
	"locksim/models/resource"
	"locksim/trial"
)

// Cure is one thing changed, and the dangers that it takes away.
type Cure struct {
	// Means is what it is on the real system: "appendfsync always".
	Means string
	// Flags are how simrun break sets it: "--token incr --store '>='".
	Flags string
	// Data: the store checks each write, so that the data is safe whoever holds the lock.
	Data bool
	// Fences: it checks tokens that come with the lock.
	Fences bool
	// Saves are the dangers that do no harm any more, of those that did; Leaves the others.
	Saves, Leaves []string
	// NotTested maps the faults in Leaves on which the mitigation could not be tested to the reason.
	NotTested map[string]string

	setting experiment.Setting // zero unless it changes an option of the system
	use     Use
}

// skip records that the mitigation could not be tested on a fault.
func (c *Cure) skip(fault, reason string) {
	if c.NotTested == nil {
		c.NotTested = map[string]string{}
	}
	c.NotTested[fault] = reason
	c.Leaves = append(c.Leaves, fault)
}

// cure tries one thing after another on what broke, and keeps what helps.
func (t *Table) cure(work *crew) {
	all := t.candidates()
	runs := make([]int, len(all))
	work.each(len(all), func(i int) { runs[i] = t.tryCure(&all[i]) })
	for _, n := range runs {
		t.Runs += n
	}
	t.Cures = best(all)
	if c, ok := t.together(); ok && work.ctx.Err() == nil {
		if t.Runs += t.tryCure(&c); len(c.Saves) > 0 {
			t.Cures = append(t.Cures, c)
		}
		all = append(all, c)
	}
	for _, c := range all {
		if len(c.Saves) == 0 && len(c.NotTested) > 0 && work.ctx.Err() == nil {
			t.UntestedCures = append(t.UntestedCures, c)
		}
	}
}

// candidates are all that can be changed by one step: what the store checks, each option of
// the system whose tag says what it cures, and how the holder renews.
func (t *Table) candidates() []Cure {
	list := []Cure{t.workload().mitigation(t.Use)}
	add := func(c Cure, change func(*Use)) {
		c.use = t.Use
		change(&c.use)
		list = append(list, c)
	}
	fenced := resource.Store{Called: "doc", Check: resource.AtLeast, Reads: true}
	const checks = "--store '>='"
	if t.Token {
		add(Cure{Means: "check fencing tokens in the database", Flags: checks, Data: true, Fences: true}, func(u *Use) { u.Store = fenced })
	}
	for _, setting := range experiment.Settings(t.System) {
		system, err := setting.Apply(t.System)
		fences := setting.Option == "token"
		if err != nil || fences && (t.Token || !t.workload().scripted()) {
			continue
		}
		cure := Cure{Means: setting.Name, Flags: setting.Flag(), Data: fences, Fences: fences, setting: setting}
		if fences {
			cure.Flags += " " + checks
		}
		add(cure, func(u *Use) {
			if u.System = system; fences {
				u.Store = fenced
			}
		})
	}
	if t.Of(experiment.Restart.Break.ID).Name != "" && t.Away == 0 {
		cure, delay := Cure{Means: "delay restarts by one TTL"}, t.Term*11/10
		if t.workload().scripted() {
			cure.Flags = "--restart-delay " + delay.String()
		}
		add(cure, func(u *Use) { u.Away = delay })
	}
	if t.Renew > 0 && !t.Stops {
		add(Cure{Means: "stop work when a renewal fails", Flags: "--stops"}, func(u *Use) { u.Stops = true })
	}
	return list
}

// With is a system with one option changed. The error says what is allowed.
func With(system models.System, name, value string) (models.System, error) {
	return experiment.Setting{Option: name, Value: value}.Apply(system)
}

// tryCure finds out which dangers c takes away: first by the very runs that showed them, then
// wherever they can strike. It is worth nothing where it breaks what was whole, or keeps the
// next one from getting the lock. It returns how many runs that took.
func (t *Table) tryCure(c *Cure) (runs int) {
	own := t.Again()
	defer func() { own.Close(); runs += own.Runs }()
	var hope []Answer
	for _, a := range t.Answers {
		if !a.Harmful() || c.Data && !a.Data.Yes {
			continue
		}
		a.Starves = a.Starves || t.starves
		o, err := own.replay(&a, &c.use)
		if err != nil && !errors.Is(err, trial.ErrSpec) { // ErrSpec: it does not apply to this configuration.
			c.skip(a.Name, failure(err))
			continue
		}
		if err != nil || o.data || own.workload().denied(&o) && !a.Starves || o.two && !c.Data {
			c.Leaves = append(c.Leaves, a.Name)
			continue
		}
		hope = append(hope, a)
	}
	if len(hope) == 0 {
		return 0
	}
	p, err := NewProbe(c.use)
	if err != nil {
		for _, a := range hope {
			c.skip(a.Name, failure(err))
		}
		return 0
	}
	defer func() { p.Close(); runs += p.Runs }()
	p.uneven = true
	bare := p.Bare()
	p.stopped = t.stopped
	if bare != nil {
		defer func() { bare.Close(); runs += bare.Runs }()
		bare.stopped = t.stopped
	}
	for _, a := range hope {
		on := p
		if a.Bare > 0 {
			on = bare
		}
		switch {
		case on == nil:
			c.skip(a.Name, "the lock does not work on a bare majority of the servers")
		case on.safe(&a, c.Data):
			c.Saves = append(c.Saves, a.Name)
		case on.coverage.Inconclusive() != "":
			c.skip(a.Name, on.coverage.Inconclusive())
		default:
			c.Leaves = append(c.Leaves, a.Name)
		}
	}
	if len(c.Saves) > 0 && !t.harmless(p) || t.stopped() != nil {
		if reason := p.coverage.Inconclusive(); reason != "" {
			for _, fault := range c.Saves {
				c.skip(fault, reason)
			}
		}
		c.Saves = nil
	}
	return 0
}

// replay is what becomes of the run that showed an answer where the use is another.
func (p *Probe) replay(a *Answer, u *Use) (outcome, error) {
	spec := a.Worst.Spec
	spec.System, spec.Cast.Resources = u.System, []models.Resource{u.Store}
	u.workload().install(&spec, u.Store.Called)
	faults, err := experiment.Decompile(spec.Schedule)
	if err != nil {
		return outcome{}, err
	}
	for i, f := range faults {
		if f.Action.Kind == fault.KindRestart && u.Away > 0 && !a.outage() {
			faults[i].Action.Duration = u.Away
		}
	}
	if u.Stops != p.Stops {
		spec.Cast.Clients = slices.Clone(spec.Cast.Clients)
		script := strings.Replace(spec.Cast.Clients[0].Script.String(), p.renewing(), u.renewing(), 1)
		spec.Cast.Clients[0].Script = trial.MustScript(script)
	}
	r, err := p.run(&spec, faults)
	if err != nil {
		return outcome{}, err
	}
	o := judge(r)
	if r.History.Stopped == history.Bound && !o.two && !o.data {
		return outcome{}, errTooManyEvents
	}
	// A run that is cut short after an opening does not show whether the contender starves.
	o.starved = o.starved && spec.Horizon >= p.aftermath()
	return o, nil
}

// safe tells whether a danger does no harm at 16 points: to the data where that is what is
// checked, also while the other client computes what it will write.
func (p *Probe) safe(a *Answer, data bool) bool {
	defer func() { p.computes = false }()
	for _, p.computes = range slices.Compact([]bool{false, data}) {
		if two, harm := p.harms(a.Danger, 16, a.Starves); harm || two && !data || p.coverage.Inconclusive() != "" {
			return false
		}
	}
	return true
}

// harmless tells whether p, which is cured of something, has no new trouble: no danger that
// did nothing does harm, and a dead holder blocks the next one no longer than twice as long.
func (t *Table) harmless(p *Probe) bool {
	for _, d := range p.Dangers() {
		if a := t.Of(d.Name); !a.Harmful() && a.NotTested == "" {
			if two, data := p.harms(d, 2, a.Starves || t.starves || a.Wait == Long); two || data || p.coverage.Inconclusive() != "" {
				return false
			}
		}
	}
	p.most = min(p.most, 6)
	i := slices.IndexFunc(p.Dangers(), func(d Danger) bool { return d.is(experiment.Kill) })
	death := p.Ask(p.Dangers()[i])
	return death.NotTested == "" && death.Wait <= 2*t.Of(experiment.Kill.Break.ID).Wait
}

// best leaves out what helps nothing, and of one option the values that another one beats;
// then come those for the data, and those that save most.
func best(all []Cure) []Cure {
	within := func(a, b Cure) bool {
		return a.setting.Option == b.setting.Option && a.Data == b.Data && !slices.ContainsFunc(a.Saves, func(d string) bool { return !slices.Contains(b.Saves, d) })
	}
	var kept []Cure
	for i, c := range all {
		beaten := slices.ContainsFunc(all, func(o Cure) bool { return len(o.Saves) > len(c.Saves) && within(c, o) }) ||
			slices.ContainsFunc(all[:i], func(o Cure) bool { return len(o.Saves) == len(c.Saves) && within(c, o) })
		if len(c.Saves) > 0 && (c.setting.Option == "" || !beaten) {
			kept = append(kept, c)
		}
	}
	slices.SortStableFunc(kept, func(a, b Cure) int {
		if a.Data != b.Data {
			if a.Data {
				return -1
			}
			return 1
		}
		return len(b.Saves) - len(a.Saves)
	})
	return kept
}

// together is all options that help, at once: what is left then has no cure but in the store.
func (t *Table) together() (Cure, bool) {
	c := Cure{Means: "these options combined", use: t.Use}
	n := 0
	for _, one := range t.Cures {
		if one.Data || one.setting.Option == "" {
			continue
		}
		system, err := one.setting.Apply(c.use.System)
		if err != nil {
			return c, false
		}
		c.use.System, n = system, n+1
		c.Flags = strings.TrimSpace(c.Flags + " " + one.Flags)
	}
	return c, n > 1
}
