// Package runner turns a [Case] into the evidence of one [Run] of a [Target]. It neither chooses cases nor judges them.
package runner

import (
	"cmp"
	"context"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/base/timesheet"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/sim"
	"locksim/trial"
)

const (
	// EventsPerRun is how many simulated events each run of a budget is worth.
	EventsPerRun = 1500
	// requestEvents is how many events a program's request is worth beyond its own, since it runs real code.
	requestEvents = 8
	// A wave is the experiments that run between two looks at the budget. Its size depends on costs
	// alone, so that the result does not depend on the number of processors.
	MinWave, MaxWave = 2, 32
)

// Cost is simulated work. It is counted in runs and events and never in seconds, so that results repeat.
type Cost struct{ Runs, Events int }

func (c *Cost) Add(other Cost) { c.Runs, c.Events = c.Runs+other.Runs, c.Events+other.Events }

// Runner simulates one case after another. Once its context has ended, every run fails with that error.
type Runner struct {
	ctx    context.Context
	worlds *trial.Runner
	// Spent is the cost of its runs.
	Spent Cost
}

// NewRunner returns a runner, which has to be closed.
func NewRunner(ctx context.Context) *Runner { return &Runner{ctx: ctx, worlds: trial.NewRunner()} }

// Close frees the runner's world.
func (x *Runner) Close() { x.worlds.Close() }

// World returns the world of the last run.
func (x *Runner) World() *sim.World { return x.worlds.World() }

// Simulate runs a case for at most some events, without judging it.
func (x *Runner) Simulate(t *Target, c Case, bound int) *Run {
	c.Pace, c.Headway, c.Role, c.Producer = cmp.Or(c.Pace, defaultPace), t.TriggerDelay, t.Role, t.Producer
	c.Preparation, c.Callers = t.Preparation, cmp.Or(c.Callers, t.Callers)
	c.Extra = c.Extra || c.Producer != "" || c.Callers.AreVaried()
	if !t.SharesBoots() {
		c.Boots = nil
	}
	if x.ctx.Err() != nil {
		return x.interruptedRun(t, c)
	}
	interruptible := *t
	interruptible.Program.Interrupted = x.ctx.Done()
	spec, err := interruptible.Spec(c)
	var result trial.Result
	if spec.Bound = bound; err == nil {
		t.FirstBoots.inTurn(c.staged(), func() { result, err = x.timed(&spec, t.Timesheet) })
	}
	if x.ctx.Err() != nil { // The run may have been cut short.
		return x.interruptedRun(t, c)
	}
	world := x.World()
	if t.SharesBoots() {
		c.sortProcesses(process.Evidence(world))
	}
	recorded := judge.NewRun(process.Evidence(world), world.History(), result.Damage, t.Baseline)
	c.annotate(recorded)
	t.excuseLull(c, recorded)
	recorded.Seal()
	if !recorded.Paced && c.Pace == defaultPace {
		c.Pace = 0
	}
	events := result.Events + requestEvents*len(recorded.Requests)
	x.Spent.Add(Cost{Runs: 1, Events: events})
	return &Run{
		Run:  recorded,
		Case: c, Events: events, Err: err, Promise: result.Promise.Status,
		Unfinished: world.History().Stopped == history.Bound,
		Missed:     len(result.Missed) > 0,
	}
}

// timed runs a spec, and adds its real time to a sheet unless that is nil.
func (x *Runner) timed(spec *trial.Spec, sheet *timesheet.Sheet) (trial.Result, error) {
	began := time.Now()
	result, err := x.worlds.Run(spec)
	if sheet != nil {
		sheet.AddRun(sim.PerRun[timesheet.Sheet](x.World()), time.Since(began))
	}
	return result, err
}

// annotate tells the judge what only the case knows of its run, such as which pauses are no faults.
func (c Case) annotate(recorded *judge.Run) {
	for _, late := range c.Lateness {
		recorded.Faults, recorded.Staggered = slices.DeleteFunc(recorded.Faults, late.caused), recorded.Staggered || late.Client == 0
	}
	if end := c.staged().Horizon; c.Checked {
		stopsForCheck := func(e history.Event) bool { return e.At >= end }
		recorded.End, recorded.Faults = min(recorded.End, end), slices.DeleteFunc(recorded.Faults, stopsForCheck)
	}
	if c.Extra {
		recorded.BrokenInvariants = nil
	}
	recorded.Watch, recorded.Tally = c.Watch(), c.Tally
}

// interruptedRun returns a failed run in which one process has done nothing.
func (x *Runner) interruptedRun(t *Target, c Case) *Run {
	log := &evidence.Log{Processes: []*evidence.Process{{Name: ClientName(0)}}}
	return &Run{Run: &judge.Run{Log: log, Baseline: t.Baseline, Watch: c.Watch()}, Case: c, Err: x.ctx.Err()}
}

// Examine simulates a case, and those that the judge has to compare it with.
func (x *Runner) Examine(t *Target, c Case, bound int) *Run {
	r := x.Simulate(t, c, bound)
	x.Compare(t, r)
	control := func(c Case) *judge.Run {
		if !r.IsWhole() {
			return nil
		}
		c.Checked = false
		control := x.Simulate(t, c, bound)
		r.Unfinished = !control.IsWhole() // The run tells nothing without it.
		if r.Unfinished {
			return nil
		}
		return control.Run
	}
	switch {
	case c.Tally != nil:
		c.Faults = nil
		r.Control = control(c)
		c.Starts = c.Starts[:1]
		r.Alone = control(c)
	case c.Aftermath != nil && c.Aftermath.Controlled:
		r.Control = control(c.recoveryControl())
	case c.Controlled:
		c.Faults = nil
		r.Control = control(c)
	case c.Assented && r.IsWhole():
		r.Assented = x.withReleaseAccepted(t, r, bound)
	}
	return r
}

// withReleaseAccepted repeats a run with the holder's reply to its first release without the lock. It returns nil if that tells nothing.
func (x *Runner) withReleaseAccepted(t *Target, r *Run, bound int) *judge.Run {
	stray, found := r.FirstStray()
	if !found {
		return nil
	}
	target := *t
	target.Program = target.Program.Answered(stray.Release, stray.Assent)
	if control := x.Simulate(&target, r.Case, bound); control.IsWhole() {
		return control.Run
	}
	return nil
}
