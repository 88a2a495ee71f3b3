package harness

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/sim"
	"locksim/trial"
)

// Saved is what a saved run has to keep beside its scenario, so that the test can be repeated. Its JSON form is a file format.
type Saved struct {
	// Program is its name with the user's options, before the discovery has added any.
	Program  string             `json:"program"`
	Once     []string           `json:"once,omitempty"`
	Raced    bool               `json:"raced,omitempty"`
	Profile  experiment.Profile `json:"profile"`
	Clients  int                `json:"clients"`
	Together int                `json:"together"`
	// Collection means that the raced requests are one.
	Collection bool `json:"collection,omitempty"`
	// Rivals holds the same as Program for each other program.
	Rivals []string `json:"rivals,omitempty"`
	// Checks holds the names of the check programs.
	Checks []string    `json:"checks,omitempty"`
	Case   runner.Case `json:"case"`
	// Evidence is the [Digest] of the run.
	Evidence string `json:"evidence"`
}

// Save describes the test of a prepared target, and one of its cases.
func Save(target runner.Target, options explore.Options, c runner.Case) Saved {
	saved := Saved{Program: target.Program.Name(), Once: target.Once, Raced: target.Raced, Collection: target.Collection != nil,
		Profile: options.Profile, Clients: options.Clients, Together: options.Together, Case: c}
	for _, rival := range target.Others {
		saved.Rivals = append(saved.Rivals, rival.Name())
	}
	for _, check := range target.Checks {
		saved.Checks = append(saved.Checks, check.Name())
	}
	return saved
}

// Digest identifies all that the programs have sent and answered in the last run of a world.
func Digest(w *sim.World) string {
	log, sum := process.Evidence(w), sha256.New()
	for _, q := range log.Requests {
		fmt.Fprintln(sum, q.Client, q.Sent.At, q.Text, q.Reply)
	}
	for _, x := range log.Exchanges {
		fmt.Fprintln(sum, x.Client, x.Status, x.Body)
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// IsCase reports whether a case has the timing and the faults of the saved one.
func (s Saved) IsCase(c runner.Case) bool {
	return reflect.DeepEqual([]any{s.Case.Starts, s.Case.Faults.Lines(), s.Case.Turns, s.Case.HoldBacks},
		[]any{c.Starts, c.Faults.Lines(), c.Turns, c.HoldBacks})
}

// Retest tests the program of a saved run as it is now, beginning with that run, until it breaks a rule. Spec is the run's scenario.
func (s Saved) Retest(ctx context.Context, spec trial.Spec, rule string, load Loader) (*testreport.Result, error) {
	if _, err := rules.Index(rule); err != nil {
		return nil, err
	}
	if s.Clients < 2 || s.Clients > runner.MaxClients || s.Together < 1 || s.Together > 3 {
		return nil, fmt.Errorf("%d clients and %d faults together are more or fewer than a test can have", s.Clients, s.Together)
	}
	if _, err := experiment.ParseProfile(string(s.Profile)); err != nil {
		return nil, err
	}
	target, err := s.target(ctx, spec, load)
	if err != nil {
		return nil, err
	}
	options := explore.Options{Profile: s.Profile, Clients: s.Clients, Together: s.Together, FailFast: true, First: &s.Case}
	for _, other := range rules.All() {
		if other.Name != rule {
			options.Allow = append(options.Allow, other.Name)
		}
	}
	report, err := explore.Test(ctx, target, options)
	if err != nil {
		return nil, err
	}
	return testreport.New(report, testreport.Options{Program: target.Program.Path, Replay: func(string) string { return "" }}), nil
}

// target returns the prepared target. The scenario has its servers and its set-up, and says how the program is started.
func (s Saved) target(ctx context.Context, spec trial.Spec, load Loader) (target runner.Target, err error) {
	target = Deployment{System: spec.System}.Target(process.Program{})
	target.Resources, target.Once, target.Raced, target.Prepared = spec.Cast.Resources, s.Once, s.Raced, true
	if s.Collection {
		target.Collection = &runner.Collection{}
	}
	// started holds how the scenario starts each program, by its title. The user may have edited that.
	started := map[string]process.Program{}
	for _, p := range spec.Cast.Programs {
		path, own, err := process.ParseName(p.Name())
		if err != nil {
			return target, err
		}
		if _, known := started[own.Title]; !own.Setup && !own.Check && !known {
			started[own.Title] = process.Program{Path: path, Options: own}
		}
		if own.Setup && own.Title == "" && !own.Prepares() { // The discovery adds the others again.
			setup, err := load(ctx, path, own)
			if err != nil {
				return target, err
			}
			target.Setup = append(target.Setup, setup)
		}
	}
	if len(started) == 0 {
		return target, errors.New("the scenario runs no program")
	}
	programs, err := loadAll(ctx, append([]string{s.Program}, s.Rivals...), started, load)
	if err != nil {
		return target, err
	}
	target.Program, target.Others = programs[0], programs[1:]
	target.Checks, err = loadAll(ctx, s.Checks, nil, load)
	return target, err
}

// loadAll loads the programs with some names. One that has its title in started gets the path, the arguments and the variables there.
func loadAll(ctx context.Context, names []string, started map[string]process.Program, load Loader) (all []process.Program, err error) {
	for _, name := range names {
		path, options, err := process.ParseName(name)
		if err != nil {
			return nil, err
		}
		if p, found := started[options.Title]; found {
			path, options.Args, options.Env = p.Path, p.Args, p.Env
		}
		program, err := load(ctx, path, options)
		if err != nil {
			return nil, err
		}
		all = append(all, program)
	}
	return all, nil
}
