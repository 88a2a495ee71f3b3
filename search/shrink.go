package search

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/trial"
)

// Shrink makes spec as small as it can while shows holds for its run: fewer faults, fewer
// clients, fewer rounds of their work, and rounder figures. It treats all kinds of fault
// alike. What needs its faults at first needs them in the
// end. It returns how many runs that took.
func Shrink(spec trial.Spec, shows func(*trial.Result) bool) (trial.Spec, int) {
	return shrink(spec, Long, shows)
}

// shrink is Shrink with a limit on the work of any client, which rounding could otherwise extend.
func shrink(spec trial.Spec, maxWork time.Duration, shows func(*trial.Result) bool) (trial.Spec, int) {
	s := &shrinker{runner: trial.NewRunner(), shows: shows, maxWork: maxWork}
	defer s.runner.Close()
	s.faulty = !s.without(spec)
	spec = experiment.Minimize(spec, s.keeps, dropClients, simplifySchedule, s.simplifyScripts)
	return s.end(spec), s.runs
}

// end lets the run end soon after its last client, at a round instant.
func (s *shrinker) end(spec trial.Spec) trial.Spec {
	r, err := s.runner.Run(&spec)
	if err != nil {
		return spec
	}
	shorter := spec
	shorter.Linger = 0
	if end := (r.Virtual + time.Second).Truncate(time.Second); end < shorter.Horizon || shorter.Horizon == 0 {
		shorter.Horizon = end
	}
	if s.keeps(shorter) {
		return shorter
	}
	return spec
}

type shrinker struct {
	runner *trial.Runner
	shows  func(*trial.Result) bool
	faulty bool // it shows nothing without its faults
	runs   int

	maxWork time.Duration
}

// without tells whether a spec shows the same without its faults.
func (s *shrinker) without(spec trial.Spec) bool {
	s.runs++
	spec.Schedule = nil
	r, err := s.runner.Run(&spec)
	return err == nil && s.shows(&r)
}

// keeps reports whether a variant still shows the same, and still needs its faults for that.
func (s *shrinker) keeps(variant trial.Spec) bool {
	s.runs++
	r, err := s.runner.Run(&variant)
	return err == nil && len(r.Missed) == 0 && s.shows(&r) && !(s.faulty && s.without(variant))
}

func dropClients(spec trial.Spec, try func(trial.Spec) bool) {
	for i := len(spec.Cast.Clients) - 1; i >= 0; i-- {
		variant := spec
		variant.Cast.Clients = slices.Delete(slices.Clone(spec.Cast.Clients), i, i+1)
		if try(variant) {
			spec = variant
		}
	}
}

func simplifySchedule(spec trial.Spec, try func(trial.Spec) bool) {
	schedule, err := experiment.Decompile(spec.Schedule)
	if err != nil {
		return // It was built from invalid values, and does not run either.
	}
	experiment.SimplifySchedule(schedule, func(variant fault.Schedule) bool {
		spec.Schedule = extended(nil, variant)
		return try(spec)
	})
}

func (s *shrinker) simplifyScripts(spec trial.Spec, try func(trial.Spec) bool) {
	for client := range spec.Cast.Clients {
		e := scriptEditor{spec: spec, client: client, maxWork: s.maxWork, try: try}
		e.dropRounds()
		e.joinWork()
		e.roundDurations()
		spec = e.spec
	}
}

// scriptEditor offers smaller scripts for one client. Its spec is the last that was accepted.
type scriptEditor struct {
	spec    trial.Spec
	client  int
	maxWork time.Duration
	try     func(trial.Spec) bool
}

func (e *scriptEditor) script() trial.Script { return e.spec.Cast.Clients[e.client].Script }

func (e *scriptEditor) with(script trial.Script) trial.Spec {
	variant := e.spec
	variant.Cast.Clients = slices.Clone(variant.Cast.Clients)
	variant.Cast.Clients[e.client].Script = script
	return variant
}

func (e *scriptEditor) offer(variant trial.Spec) bool {
	if !e.try(variant) {
		return false
	}
	e.spec = variant
	return true
}

// offerScript offers a script, unless it could not be saved or has too much work.
func (e *scriptEditor) offerScript(text string) bool {
	script, err := trial.ParseScript(text)
	variant := e.with(script)
	return err == nil && longestWork(&variant) <= e.maxWork && e.offer(variant)
}

// dropRounds leaves out what a client does again and again: a read, some work, and a write. Where
// the time counts, the work alone stays.
func (e *scriptEditor) dropRounds() {
	for i := len(e.script()) - 3; i > 0; i-- {
		now := e.script()
		isRound := i+2 < len(now) && now[i].Verb == "read" && now[i+1].Verb == "work" && now[i+2].Verb == "write"
		if !isRound || e.dropRound(i) {
			continue
		}
		idle := slices.Delete(slices.Clone(now), i+2, i+3)
		idle[i+1].For += 4 * time.Millisecond // as long as the read and the write took
		e.offerScript(slices.Delete(idle, i, i+1).String())
	}
}

// dropRound leaves out the round that starts at step i. Faults at later steps are renumbered.
func (e *scriptEditor) dropRound(i int) bool {
	schedule, err := experiment.Decompile(e.spec.Schedule)
	if err != nil {
		return false
	}
	name, script := e.spec.Cast.Clients[e.client].Name, e.script()
	passed := map[string]int{}
	for _, step := range script[:i+3] {
		passed[step.Verb]++
	}
	for k, f := range schedule {
		dropped := slices.ContainsFunc(script[i:i+3], func(step trial.Line) bool { return step.Verb == f.Anchor.Step })
		if f.Anchor.Process == name && dropped && f.Anchor.Count > passed[f.Anchor.Step] {
			schedule[k].Anchor.Count--
		}
	}
	variant := e.with(slices.Delete(slices.Clone(script), i, i+3))
	variant.Schedule = extended(nil, schedule)
	return e.offer(variant)
}

// joinWork merges consecutive steps of work.
func (e *scriptEditor) joinWork() {
	var joined trial.Script
	for _, step := range e.script() {
		if n := len(joined); n > 0 && step.Verb == "work" && joined[n-1].Verb == "work" {
			joined[n-1].For += step.For
			continue
		}
		joined = append(joined, step)
	}
	if len(joined) < len(e.script()) {
		e.offerScript(joined.String())
	}
}

// roundDurations offers simpler durations for the waits and the work. The intervals of acquire and
// watch belong to the client's recipe, and stay.
func (e *scriptEditor) roundDurations() {
	for i, step := range e.script() {
		for simpler := range experiment.SimplerDurations(*waitOf(&step)) {
			variant := slices.Clone(e.script())
			if *waitOf(&variant[i]) = simpler; simpler > 0 && e.offerScript(variant.String()) {
				break
			}
		}
	}
}

// waitOf returns the field with the time that a step takes or waits, which is zero for most verbs.
func waitOf(step *trial.Line) *time.Duration {
	if step.Verb == "release" {
		return &step.Retry
	}
	return &step.For
}
