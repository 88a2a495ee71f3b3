package search

import (
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/sim"
	"locksim/trial"
)

// program is the workload of [Use.Program]: a client that brings its own lock, and retries and works
// as it likes. It serves the released Go API. "simrun test" has its own planner, package explore.
type program struct{ trial.Program }

// programPoints is the most points at which a fault is tried. A program's runs are costly.
const programPoints = 12

func (program) scripted() bool { return false }

// denied looks for a client that waits to the end, because a program may give up.
func (program) denied(o *outcome) bool { return o.stalled }

// install keeps the first step of each script, so that the program starts when the script would.
func (x program) install(spec *trial.Spec, store string) {
	spec.Cast.Programs = []trial.Program{x.Program}
	spec.Cast.Clients = slices.Clone(spec.Cast.Clients)
	for i, c := range spec.Cast.Clients[:2] {
		spec.Cast.Clients[i].Script = trial.Script{c.Script[0], {Verb: "program", Object: x.Name()}}
	}
	if spec.Latency.Links == nil { // Both work equally long, and the holder has to write last for the harm to show.
		spec.Latency.Links = map[string][]time.Duration{"c1>" + store: {20 * time.Millisecond}}
	}
}

func (x program) inspect(p *Probe, h *history.History) error {
	has := func(kind history.Kind) bool {
		return slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Kind == kind })
	}
	switch {
	case !has(history.Call):
		return fmt.Errorf(`%s says nothing of a lock: want it to print "lock: acquire doc" when it asks for one, `+
			`and "lock: acquired doc", "lock: release doc" and "lock: released doc"`, x.Name())
	case has(history.Write) && !p.Writes:
		return fmt.Errorf("%s refuses every write of the program, even without any fault: its requests need the header that --store %s looks at",
			p.Store.Called, p.Store.Check)
	}
	p.Work = worked(h) - p.Took
	return nil
}

func (program) adjust(p *Probe) { p.most, p.queues, p.retry = programPoints, false, Long }

func (program) explain(_ *Probe, violation Break) error {
	return fmt.Errorf("the program %s: %s", failsWithoutFault, violation)
}

// dangers has a pause during the acquire, after which a library may hand out an expired lease.
func (program) dangers() []Danger {
	return []Danger{{Name: experiment.AcquirePause.Break.ID, Sized: true, befalls: client, faults: pause(fault.GC)}}
}

// refine adds the moment of the grant, because a program's work may be short.
func (program) refine(p *Probe, d *Danger, machine string, sample, _ []point) []point {
	if machine != "c1" {
		sample = append([]point{at(machine, p.Took)}, sample...)
	}
	if d.is(experiment.SplitBrain) { // The primary is partitioned just after the replicas have heard of the lock.
		return withInstants(sample, machine, p.Took+silence+100*time.Millisecond)
	}
	return sample
}

// mitigation does not change the store, because the program would have to send what that checks.
func (x program) mitigation(u Use) Cure {
	u.Program = careful(x)
	return Cure{Means: "stop work when the lease expires", use: u}
}

// careful is a program that ends once its lock is over by its own clock, or it is told that it has
// lost it.
type careful struct{ trial.Program }

// Run is a method of trial.Program.
func (c careful) Run(p *sim.Process, w *trial.Witness) {
	w.Careful = true
	c.Program.Run(p, w)
}
