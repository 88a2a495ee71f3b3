package trial

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/simulator/inject"
	"locksim/models"
	"locksim/sim"
	"locksim/tell"
)

// ErrSpec is in the chain of every error that is about the Spec and not about
// the simulator.
var ErrSpec = errors.New("bad spec")

// Result is what a run showed.
type Result struct {
	check.Verdicts
	// History is what happened. A Runner's next run overwrites it.
	History *history.History
	// Events is how many events the simulation took.
	Events int
	// Virtual is the true instant at which the run ended.
	Virtual time.Duration
	// Missed lists the anchors of the schedule that were never reached: their
	// faults did not strike.
	Missed []string
	// Skipped describes the script steps that did not run because their client had never
	// requested the lock, such as a release without an acquire.
	Skipped []string
}

// TraceSHA256 is the hash of the history's file form, in hex.
func (r *Result) TraceSHA256() string {
	sum := sha256.New()
	if err := history.Encode(sum, r.History); err != nil {
		panic(err) // a hash takes every write
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Runner runs one Spec after another and keeps its memory between them. Several
// goroutines need a Runner each.
type Runner struct {
	// Watch hears of every point at which a fault can strike; nil for nobody.
	Watch func(sim.Passed)
	world *sim.World
}

// NewRunner makes a Runner. Close it after use.
func NewRunner() *Runner { return &Runner{world: sim.New()} }

// World is that of the last run: its machines, for whoever asks what can go wrong there.
func (r *Runner) World() *sim.World { return r.world }

// Close gives up what the Runner has kept.
func (r *Runner) Close() { r.world.Close() }

// Run runs spec in a world of its own, and explains the verdicts.
func Run(spec Spec) (Result, error) {
	runner := NewRunner()
	defer runner.Close()
	r, err := runner.Run(&spec)
	if err == nil {
		r.Explain()
	}
	return r, err
}

// Explain writes the causes of what went wrong in words.
func (r *Result) Explain() { tell.Explain(r.History, &r.Verdicts) }

// Run runs spec. The causes are left as data until somebody wants to read them: see
// [Result.Explain]. An error with ErrSpec in its chain says what is wrong with it;
// any other is a failure of the simulator, or of the code of the lock.
func (r *Runner) Run(spec *Spec) (Result, error) {
	if err := r.prepare(spec); err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrSpec, err)
	}
	if err := r.world.Run(); err != nil {
		return Result{}, err
	}
	h := r.world.History()
	return Result{
		Verdicts: check.Verdict(h),
		History:  h,
		Events:   r.world.Events(),
		Virtual:  h.End,
		Missed:   append(r.world.Pending(), spec.Schedule.Unreached(h.End)...),
		Skipped:  spec.Cast.skipped(),
	}, nil
}

// prepare puts the cast and the schedule into the world.
func (r *Runner) prepare(spec *Spec) error {
	if err := spec.validate(); err != nil {
		return err
	}
	horizon := spec.Horizon
	if horizon == 0 {
		horizon = DefaultHorizon
	}
	w := r.world
	w.Reset(sim.Config{Seed: spec.Seed, Horizon: horizon, Bound: spec.Bound, Latency: spec.Latency, Linger: spec.Linger})
	if r.Watch != nil {
		w.Watch(r.Watch)
	}
	rec := &recorder{w: w}
	var lock models.Lock
	if spec.System != nil {
		var err error
		lock, err = spec.System.Open(w)
		if err != nil {
			return about(fmt.Errorf("system: %w", err), "system")
		}
		if lock == nil {
			return fmt.Errorf("system: Open returned neither a lock nor an error")
		}
		rec.lock = lock
		if spec.Cast.Repeats > 0 {
			rec.lock = &repeating{lock, spec.Cast.Repeats}
		}
	}
	servers, err := open(w, spec.Cast.Resources)
	if err != nil {
		return err
	}
	for i := range spec.Cast.Clients {
		c := &spec.Cast.Clients[i]
		if err := able(lock, c); err != nil {
			return about(err, "clients", c.Name)
		}
		if w.Machine(c.Name) != nil {
			return about(fmt.Errorf("cast: client %.200q: there is another machine of that name", c.Name), "clients", c.Name)
		}
		if len(spec.Cast.Programs) > 0 && slices.ContainsFunc(c.Script, func(l Line) bool { return l.Verb == "program" }) {
			inject.Register(w, c.Name, nil)
		}
		w.Go(c.Name, (&client{recorder: rec, script: c.Script, resources: servers, programs: spec.Cast.Programs}).run)
	}
	for _, program := range spec.Cast.Programs {
		if provider, ok := program.(inject.Provider); ok {
			inject.AddProvider(w, provider)
		}
	}
	if err := links(w, spec.Latency.Links); err != nil {
		return err
	}
	return about(spec.Schedule.Apply(w), "schedule")
}

// links says which link of a latency table is between machines that are not there.
func links(w *sim.World, tables map[string][]time.Duration) error {
	for _, link := range slices.Sorted(maps.Keys(tables)) {
		from, to, _ := strings.Cut(link, ">")
		for _, name := range []string{from, to} {
			if w.Machine(name) == nil {
				return about(fmt.Errorf("latency of link %.200q: no machine %.200q", link, name), "latency", "links", link)
			}
		}
	}
	return nil
}

// protected is a resource and the server that keeps it.
type protected struct {
	name   string
	server *sim.Server
}

func open(w *sim.World, resources []models.Resource) ([]protected, error) {
	var opened []protected
	for i, r := range resources {
		name, at := r.Name(), strconv.Itoa(i)
		if w.Machine(name) != nil || slices.ContainsFunc(opened, func(p protected) bool { return p.name == name }) {
			return nil, about(fmt.Errorf("cast: resource %.200q: there is another machine of that name", name), "resources", at)
		}
		s, err := r.Open(w)
		if err != nil {
			return nil, about(fmt.Errorf("resource %s: %w", name, err), "resources", at)
		}
		if s == nil || s.World() != w {
			return nil, fmt.Errorf("resource %s: Open returned no server of this world", name)
		}
		opened = append(opened, protected{name, s})
	}
	return opened, nil
}

// able says which step of a script the lock cannot do.
func able(lock models.Lock, c *Client) error {
	for i := range c.Script {
		l, ok := &c.Script[i], true
		switch l.Verb {
		case "extend", "watch":
			_, ok = lock.(models.Extender)
		case "look", "check":
			_, ok = lock.(models.Inspector)
		}
		if !ok {
			return fmt.Errorf("client %.200s, step %d, %.200q: this lock does not support that verb", c.Name, i+1, l)
		}
	}
	return nil
}
