package search

import (
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/models/resource"
	"locksim/trial"
)

// workload is what the two clients of a [Use] run: [scripts] that the probe writes, or a [program].
type workload interface {
	// scripted reports whether the probe controls every step of the clients. Only then can it retime
	// their attempts and writes, and afford the runs that this takes.
	scripted() bool
	// install puts the workload into a spec whose clients have the probe's scripts.
	install(spec *trial.Spec, store string)
	// inspect learns from the first fault-free run, after the probe has looked for the holder's grant in it.
	inspect(p *Probe, h *history.History) error
	// adjust corrects what the probe has concluded from its fault-free runs.
	adjust(p *Probe)
	// explain returns the error for a violation in a fault-free run.
	explain(p *Probe, violation Break) error
	// denied reports whether a run left a client without the lock for good.
	denied(o *outcome) bool
	// dangers returns the faults that only this workload has.
	dangers() []Danger
	// refine adds to a sample of the points at which a fault is injected into a machine.
	refine(p *Probe, d *Danger, machine string, sample, all []point) []point
	// mitigation returns the change to the clients that may protect the data.
	mitigation(u Use) Cure
}

func (u *Use) workload() workload {
	if u.Program != nil {
		return program{u.Program}
	}
	return scripts{}
}

// scripts is the workload whose clients use the lock of [Use.System].
type scripts struct{}

func (scripts) scripted() bool                         { return true }
func (scripts) install(*trial.Spec, string)            {}
func (scripts) inspect(*Probe, *history.History) error { return nil }
func (scripts) adjust(*Probe)                          {}
func (scripts) denied(o *outcome) bool                 { return o.starved }
func (scripts) dangers() []Danger                      { return nil }

const failsWithoutFault = "fails without any injected fault"

func (scripts) explain(p *Probe, violation Break) error {
	switch {
	case p.Term > 0 && p.Renew > p.Term*9/10:
		return fmt.Errorf("this lock %s: its TTL is %s and it is renewed every %s: renew it more often", failsWithoutFault, p.Term, p.Renew)
	case p.Term > 0 && p.Work > p.Term*9/10 && len(p.renewals) == 0:
		return fmt.Errorf("this lock %s: its TTL is %s and the work takes %s: renew it", failsWithoutFault, p.Term, p.Work)
	}
	return fmt.Errorf("this lock %s: %s", failsWithoutFault, violation)
}

func (scripts) refine(p *Probe, d *Danger, machine string, sample, all []point) []point {
	if d.befalls == server && !d.Sized {
		sample = p.withGrant(sample, all)
	}
	if !d.is(experiment.SplitBrain) {
		return sample
	}
	// A primary that requires replicas grants locks until it misses them, after 10 s. It also renews
	// them, which its successor never learns.
	const lag = 100 * time.Millisecond
	replaced := []time.Duration{p.Took + silence + lag, p.Took + silence - lag, p.Took + silence - 8*time.Second}
	if len(p.renewals) > 0 {
		replaced = append(replaced, p.renewals[0]+silence-lag)
	}
	return withInstants(sample, machine, replaced...)
}

// withInstants adds points of a machine to a list, and sorts it.
func withInstants(points []point, machine string, instants ...time.Duration) []point {
	for _, instant := range instants {
		points = append(points, at(machine, instant))
	}
	slices.SortStableFunc(points, earlier)
	return points
}

func (scripts) mitigation(u Use) Cure {
	u.Store.Check = resource.IfMatch
	return Cure{Means: "conditional writes (compare-and-set)", Flags: "--store if-match", Data: true, use: u}
}
