package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"locksim/internal/base/escape"
	"locksim/internal/harness/process"
	"locksim/trial"
)

// programs holds the user programs that a command has loaded.
type programs struct {
	sync.Mutex
	loaded map[programKey]process.Program
}

// programKey holds all that selects a runtime.
type programKey struct {
	path, args      string
	native, command bool
	step            int
}

// load returns the program at a path, which is built only once.
func (a *app) load(ctx context.Context, path string, options process.Options) (process.Program, error) {
	a.programs.Lock()
	defer a.programs.Unlock()
	key := programKey{path: path, native: options.Native, command: options.Command, step: options.Step}
	// The first arguments of a command or an executable may name the program, as in .venv/bin/python -m worker.
	if info, err := os.Stat(path); options.Command || err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
		key.args = strings.Join(options.Args, "\x00")
	}
	if p, ok := a.programs.loaded[key]; ok {
		p.Options = options
		return p, nil
	}
	defer time.AfterFunc(3*patience, func() {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			fmt.Fprintf(a.err, "building %s; the first time takes a minute or two\n", escape.Line(path))
		}
	}).Stop()
	p, err := process.Load(ctx, path, options)
	if err != nil {
		return p, err
	}
	if p.Fallback != "" {
		a.warn("%s runs on the native runtime, because %s", path, p.Fallback)
	}
	if a.programs.loaded == nil {
		a.programs.loaded = map[programKey]process.Program{}
	}
	a.programs.loaded[key] = p
	return p, nil
}

// scriptProgram keeps the name of a program as a script has spelled it.
type scriptProgram struct {
	process.Program
	name string
}

func (p scriptProgram) Name() string { return p.name }

// program returns the program that a script names.
func (a *app) program(name string) (trial.Program, error) {
	path, options, err := process.ParseName(name)
	if err != nil {
		return nil, err
	}
	p, err := a.load(context.Background(), path, options)
	if err != nil {
		return nil, err
	}
	return scriptProgram{p, name}, nil
}

func (p *programs) close() (err error) {
	for _, program := range p.loaded {
		err = errors.Join(err, program.Runtime.Close())
	}
	if p.loaded = nil; err != nil {
		return failed("%v", err)
	}
	return nil
}
