// Package program runs ordinary programs as clients of the simulation, with the
// lock library that they already use. A program's clocks, random numbers and
// network are simulated, so it can be paused in the middle of a release, and one
// seed always gives the same trace.
//
// [Test] is "simrun test" as a Go test. [Load] gives a program for runs with
// schedules of your own. docs/reference/program-environment.md describes what a
// program finds and what cannot run, and markers.md beside it the optional log markers.
package program

import (
	"context"
	"crypto/sha256"
	"io"
	"slices"

	"locksim/internal/harness/process"
	"locksim/sim"
	"locksim/trial"
)

// Program is a program that is ready for the simulation. It is a trial.Program.
// Several clients may run it, in several runs at once.
type Program struct {
	// Output receives the lines that its processes print, unless it is nil.
	Output io.Writer
	// Sum is the SHA-256 of its code.
	Sum [sha256.Size]byte

	name   string
	loaded process.Program
}

// Load prepares the program at a path, which may be followed by options as in a
// scenario file: "./worker?arg=-v". The first build of a Go program takes a
// minute or two; later ones use the user's cache folder.
func Load(ctx context.Context, folder string) (*Program, error) {
	path, options, err := process.ParseName(folder)
	if err != nil {
		return nil, err
	}
	loaded, err := process.Load(ctx, path, options)
	if err != nil {
		return nil, err
	}
	return &Program{Sum: loaded.Runtime.Sum(), name: folder, loaded: loaded}, nil
}

// Name is the path as it was given to [Load]. It is a method of trial.Program.
func (x *Program) Name() string { return x.name }

// With returns the program with more environment variables, such as "TTL=10s".
func (x *Program) With(env ...string) *Program {
	with := *x
	with.loaded.Env = slices.Concat(x.loaded.Env, env)
	return &with
}

// Run runs one process of the program. It is a method of trial.Program.
func (x *Program) Run(p *sim.Process, witness *trial.Witness) {
	loaded := x.loaded
	loaded.Output = x.Output
	loaded.Run(p, witness)
}

// Close frees the program, and those that [Program.With] has made of it.
func (x *Program) Close() error { return x.loaded.Runtime.Close() }
