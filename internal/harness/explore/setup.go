package explore

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/simulator/database"
	"locksim/models"
	"locksim/trial"
)

// Set-up programs run once. What they leave in a real database becomes its schema, and what they
// have sent to the simulated servers is played back at the start of each run.

const (
	// setupIdle ends a set-up program that leaves its connections open.
	setupIdle = time.Minute
	// settling lets what the set-up has written reach disks and replicas.
	settling = 2 * time.Second
)

// setUp is the result of the first set-up programs of a target.
type setUp struct {
	finished  int
	playbacks []process.Program
	resources []models.Resource
	gaps      []Gap
	end       time.Duration
}

// KeepingSetUp returns a target that is yet to be prepared, with the work of the set-up programs that have finished for
// an earlier one. The two may differ only in the runtimes of the program and of the other set-up programs.
func (t Target) KeepingSetUp(earlier Target) Target {
	t.setUp = earlier.setUp
	return t
}

// Prepare runs a target's set-up programs, and lets the program create its tables. It returns the
// target that starts from the result. If that fails, a test of the target says why.
func Prepare(ctx context.Context, target Target, options Options) Target {
	if target.prepared {
		return target
	}
	d := newDiscovery(&session{Options: options, ctx: ctx}, target, &Report{})
	defer d.runner.Close()
	d.Setup, d.prepared = nil, true
	if !untilLeft(func() { d.prepare(target.Setup) }) {
		d.failure = &Report{Gaps: []Gap{d.stopGap()}}
	}
	return d.Target
}

func (d *discovery) prepare(setups []process.Program) {
	if kept := d.setUp; kept.finished > 0 {
		d.Setup, d.Resources, d.Gaps, d.Program.After = slices.Clip(kept.playbacks), kept.resources, kept.gaps, kept.end
	}
	for _, setup := range setups[d.setUp.finished:] {
		d.enter(SettingUp)
		if d.failure = d.runSetup(setup); d.failure != nil {
			d.Setup = setups // The caller may want to ask them why.
			return
		}
		d.setUp = setUp{d.setUp.finished + 1, d.Setup, d.Resources, d.Gaps, d.Program.After}
	}
	if d.database() != nil {
		d.enter(Starting)
		d.assumeRequestTrigger()
		d.whileRivalBoots(func() { d.adoptOwnSchema() })
	}
}

// addSetup adds a client for each set-up program to a spec. They start at once, and wait for one another.
func (t *Target) addSetup(spec *trial.Spec) {
	for i, setup := range t.Setup {
		name := process.SetupClient
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		setup.Setup, setup.Protocol = true, t.Program.Protocol
		spec.Cast.Programs = append(spec.Cast.Programs, setup)
		spec.Cast.Clients = append(spec.Cast.Clients, trial.Client{Name: name, Script: trial.Script{{Verb: "program", Object: setup.Name()}}})
	}
}

// runSetup adds what a set-up program leaves to the target, or else returns what went wrong.
func (d *discovery) runSetup(setup process.Program) *Report {
	setup.After, setup.Idle = d.Program.After, setupIdle
	r := d.withEitherURL(&setup, func() *run {
		building := d.building()
		building.Setup = append(slices.Clip(d.Setup), setup)
		return d.simulate(&building, Case{Horizon: setup.After + firstLook}, maxEvents)
	})
	name := strings.Join(slices.Concat([]string{setup.Path}, setup.Args), " ")
	end, problem, output := r.setupEnd(len(d.Setup))
	if problem != "" {
		gap := Gap{What: "anything", Reason: "the set-up " + name + " " + problem, Output: output, Blocking: true}
		return &Report{Gaps: []Gap{gap}, WantedServer: r.WantedServer}
	}
	for _, m := range firstMisses(r.Misses) {
		// A command that a simulated server does not know was meant to leave something there.
		d.Gaps = append(slices.Clip(d.Gaps), Gap{What: m.What + " in the set-up " + name,
			Reason: notSimulated + ", and the set-up has gone on without it", Blocking: m.Request != nil && m.Kind == guest.Store})
	}
	if playback, needed := process.Playback(d.runner.World(), r.Setup[len(d.Setup)]); needed {
		d.Setup = append(d.Setup, playback)
	}
	d.Target = d.withSchema(d.built().Schema)
	d.Program.After = end.Truncate(time.Second) + time.Second + settling
	return nil
}

// setupEnd returns when a set-up process of a run has done its work, or else what went wrong.
func (r *run) setupEnd(position int) (end time.Duration, problem string, output []string) {
	p := &evidence.Process{}
	if position < len(r.Setup) {
		p = r.Setup[position]
	}
	switch misses := byBlame(r.Misses, p); {
	case p.Exit.Err != nil:
		return 0, "was stopped: " + p.Exit.Err.Error(), p.Output
	case r.err != nil:
		return 0, "could not be run: " + r.err.Error(), nil
	case len(r.Unsupported) > 0:
		return 0, "uses " + r.Unsupported[0] + ", which is not simulated", p.Output
	case len(misses) > 0 && r.setupFailsFor(misses[0], p):
		return 0, "uses " + misses[0].What + ", which is not simulated; " + remedyFor(misses[0].Need), p.Output
	case p.Exit.Code != 0:
		return 0, "exited with status " + strconv.Itoa(p.Exit.Code), p.Output
	case p.Ended.Happened():
		return p.Ended.At, "", nil
	}
	for _, q := range r.SetupRequests {
		end = max(end, q.Sent.At, q.Received.At)
	}
	if !r.Quiet {
		return 0, "does not finish", p.Output
	}
	return end, "", nil
}

// setupFailsFor reports whether a set-up process has failed, or has done nothing, for lack of something.
func (r *run) setupFailsFor(m *evidence.Miss, p *evidence.Process) bool {
	if p.Exit.Code != 0 {
		return m.Kind == guest.Store || isBlamed(m, p)
	}
	return !slices.ContainsFunc(r.SetupRequests, func(q *evidence.Request) bool { return m.Before(q.Sent) }) && m.Kind == guest.Tool ||
		len(r.SetupRequests) == 0
}

// database returns the target's real database, or nil.
func (t *Target) database() database.Resource {
	for _, r := range t.Resources {
		if db, ok := r.(database.Resource); ok {
			return db
		}
	}
	return nil
}

func (t Target) withDatabase(change func(*database.Setup)) Target {
	if db := t.database(); db != nil {
		setup := db.Setup()
		change(&setup)
		t.Resources = slices.Clone(t.Resources)
		t.Resources[slices.IndexFunc(t.Resources, func(r models.Resource) bool { return r.Name() == db.Name() })] = db.With(setup)
	}
	return t
}

// building returns the target with a database whose schema may change.
func (t Target) building() Target {
	return t.withDatabase(func(s *database.Setup) { s.Building = true })
}

// withSchema returns the target with another schema, unless that is empty.
func (t Target) withSchema(schema string) Target {
	if schema == "" {
		return t
	}
	return t.withDatabase(func(s *database.Setup) { s.Schema = schema })
}

// built returns what the worker's last run has done to the schema.
func (d *discovery) built() (b database.Built) {
	if db := d.database(); db != nil {
		if server := database.Find(d.runner.World(), db.Name()); server != nil {
			b = server.Built
		}
	}
	return b
}
