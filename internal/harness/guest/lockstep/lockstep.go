// Package lockstep runs a program on its real interpreter, in lock step with the
// simulation. A bootstrap inside the interpreter replaces clocks, randomness and
// sockets with requests over a pipe, and waits for the answer to each.
//
// Two things make that fast. An interpreter runs one process after another
// (pool.go), and a process is not run at all for as long as its requests are
// known from an earlier one (cache.go). Neither changes a result.
package lockstep

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"locksim/internal/harness/guest"
)

// Language describes how to run the programs of one interpreter.
type Language struct {
	// Bootstrap holds the files that adapt the interpreter.
	Bootstrap fs.FS
	// Command returns the command line, given the folder with those files.
	Command func(bootstrap string) []string
	// Env is the interpreter's own environment. The program's variables that
	// begin with EnvPrefix are added to it.
	Env       []string
	EnvPrefix string
	// Forks means that an interpreter can only repeat its first process: the
	// same arguments, environment and seed.
	Forks bool
	// Sources holds the patterns of the file names that make up a program.
	Sources []string
	// MaxParallel is the number of runs whose interpreters fit in 1 GB.
	MaxParallel int
}

// defaultPatience is how long a process may compute, in real time, between two requests.
const defaultPatience = 30 * time.Second

// Program is a script with its interpreters. It implements [guest.Runtime].
type Program struct {
	language Language
	// file is the absolute path of the script.
	file string
	// bootstrap is a temporary folder.
	bootstrap string
	// reuse is false if every process is to run in full, on a new interpreter.
	reuse    bool
	patience time.Duration
	// interrupted cuts the patience short once it is closed.
	interrupted <-chan struct{}

	sum   func() [sha256.Size]byte
	pool  pool
	cache cache
	// failure is the first reason to distrust the program. It fails all later
	// processes, because their cached requests may be wrong.
	failure atomic.Pointer[error]
}

// Load prepares a script. Interpreters are started when they are needed.
func Load(ctx context.Context, path string, language Language) (guest.Runtime, error) {
	file, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	x := &Program{language: language, file: file, interrupted: ctx.Done(), cache: cache{limit: cacheLimit}}
	x.sum = sync.OnceValue(func() [sha256.Size]byte { return sumSources(file, language.Sources) })
	if err := x.readSettings(); err != nil {
		return nil, err
	}
	if x.bootstrap, err = os.MkdirTemp("", "locksim-"); err != nil {
		return nil, err
	}
	if err := os.CopyFS(x.bootstrap, language.Bootstrap); err != nil {
		return nil, errors.Join(err, x.Close())
	}
	return x, nil
}

func (x *Program) readSettings() (err error) {
	reuse := os.Getenv("LOCKSIM_REUSE")
	if reuse != "" && reuse != "on" && reuse != "off" {
		return fmt.Errorf("LOCKSIM_REUSE=%s: want on or off", reuse)
	}
	x.reuse, x.patience = reuse != "off", defaultPatience
	if text := os.Getenv("LOCKSIM_COMPUTE_LIMIT"); text != "" {
		if x.patience, err = time.ParseDuration(text); err != nil || x.patience <= 0 {
			return fmt.Errorf("LOCKSIM_COMPUTE_LIMIT=%s: want a positive duration, such as 2m", text)
		}
	}
	return nil
}

// Run implements [guest.Runtime].
func (x *Program) Run(host guest.Host) guest.Exit {
	if err := x.failure.Load(); err != nil {
		return guest.Exit{Err: *err}
	}
	first := start{File: x.file, Name: host.Name(), Args: host.Args(), Env: host.Env(), Seed: make([]byte, 16), Reuse: x.reuse}
	host.Random(first.Seed)
	d := x.newDialogue(first)
	defer d.end()
	m := machine{host: host, conns: map[int]guest.Conn{}, bootstrap: []byte(x.bootstrap)}
	for line := encode(first); ; {
		r, err := d.exchange(line)
		if err != nil {
			x.failure.CompareAndSwap(nil, &err)
			return guest.Exit{Err: *x.failure.Load()}
		}
		reply, exit := m.serve(r)
		if exit != nil {
			return *exit
		}
		line = encode(reply)
	}
}

// MaxParallel implements [guest.Limited].
func (x *Program) MaxParallel() int { return x.language.MaxParallel }

// Sum implements [guest.Runtime].
func (x *Program) Sum() [sha256.Size]byte { return x.sum() }

// Close implements [guest.Runtime].
func (x *Program) Close() error {
	x.pool.close()
	return os.RemoveAll(x.bootstrap)
}
