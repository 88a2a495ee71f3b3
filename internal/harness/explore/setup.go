package explore

import (
	"context"
	"slices"
	"strconv"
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
	e := &explorer{Target: target, Options: options, ctx: ctx}
	w := e.newWorker()
	defer w.runner.Close()
	e.Setup, e.prepared = nil, true
	if !untilLeft(func() { e.prepare(w, target.Setup) }) {
		e.failure = &Report{Gaps: []Gap{e.stopGap()}}
	}
	return e.Target
}

func (e *explorer) prepare(w *worker, setups []process.Program) {
	if kept := e.setUp; kept.finished > 0 {
		e.Setup, e.Resources, e.Gaps, e.Program.After = slices.Clip(kept.playbacks), kept.resources, kept.gaps, kept.end
	}
	for _, setup := range setups[e.setUp.finished:] {
		e.enter(SettingUp)
		if e.failure = e.runSetup(w, setup); e.failure != nil {
			e.Setup = setups // The caller may want to ask them why.
			return
		}
		e.setUp = setUp{e.setUp.finished + 1, e.Setup, e.Resources, e.Gaps, e.Program.After}
	}
	if e.database() != nil {
		e.enter(Starting)
		e.assumeRequestTrigger()
		e.whileRivalBoots(func() { e.adoptOwnSchema(w) })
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
func (e *explorer) runSetup(w *worker, setup process.Program) *Report {
	setup.After, setup.Idle = e.Program.After, setupIdle
	r := e.withEitherURL(&setup, func() *run {
		building := e.building()
		building.Setup = append(slices.Clip(e.Setup), setup)
		return w.simulate(&building, Case{Horizon: setup.After + firstLook}, maxEvents)
	})
	end, problem, output := r.setupEnd(len(e.Setup))
	if problem != "" {
		gap := Gap{What: "anything", Reason: "the set-up " + setup.Path + " " + problem, Output: output, Blocking: true}
		return &Report{Gaps: []Gap{gap}, WantedServer: r.WantedServer}
	}
	for _, m := range firstMisses(r.Misses) {
		// A command that a simulated server does not know was meant to leave something there.
		e.Gaps = append(slices.Clip(e.Gaps), Gap{What: m.What + " in the set-up " + setup.Path,
			Reason: notSimulated + ", and the set-up has gone on without it", Blocking: m.Request != nil && m.Kind == guest.Store})
	}
	if playback, needed := process.Playback(w.runner.World(), r.Setup[len(e.Setup)]); needed {
		e.Setup = append(e.Setup, playback)
	}
	e.Target = e.withSchema(w.built().Schema)
	e.Program.After = end.Truncate(time.Second) + time.Second + settling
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
func (w *worker) built() (b database.Built) {
	if db := w.database(); db != nil {
		if server := database.Find(w.runner.World(), db.Name()); server != nil {
			b = server.Built
		}
	}
	return b
}
