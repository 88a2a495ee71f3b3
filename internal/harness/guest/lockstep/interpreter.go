package lockstep

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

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

// Load prepares a script. Interpreters are started when they are needed.
func Load(ctx context.Context, path string, language Language) (guest.Runtime, error) {
	file, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	x, err := newProgram(ctx, file, filepath.Dir(file), language.Sources)
	if err != nil {
		return nil, err
	}
	if x.bootstrap, err = os.MkdirTemp("", "locksim-"); err != nil {
		return nil, err
	}
	x.launcher, x.maxParallel = &interpreters{program: x, language: language}, language.MaxParallel
	if err := os.CopyFS(x.bootstrap, language.Bootstrap); err != nil {
		return nil, errors.Join(err, x.Close())
	}
	return x, nil
}

// interpreters is the launcher of a script. Each process runs from its beginning.
type interpreters struct {
	program  *Program
	language Language
	pool
}

// baseEnvironment returns the variables that every real process gets.
func baseEnvironment() []string {
	env := []string{"TZ=UTC", "LC_ALL=C.UTF-8"}
	// Some builds need this to find their own libraries.
	if path := os.Getenv("LD_LIBRARY_PATH"); path != "" {
		env = append(env, "LD_LIBRARY_PATH="+path)
	}
	return env
}

func (l *interpreters) launch(first start, skipped []step) (process, []step, error) {
	env := slices.Concat(baseEnvironment(), l.language.Env)
	for _, pair := range first.Env {
		if strings.HasPrefix(pair, l.language.EnvPrefix) || strings.HasPrefix(pair, "TZ=") {
			env = append(env, pair)
		}
	}
	p := &interpreted{launcher: l, key: strings.Join(env, "\x00")}
	if l.language.Forks {
		p.key = encode(first)
	}
	if p.child = l.take(p.key); p.child == nil {
		var err error
		if p.child, err = startChild(l.language.Command(l.program.bootstrap), env, filepath.Dir(l.program.file)); err != nil {
			return nil, nil, err
		}
	}
	return p, skipped, nil
}

func (l *interpreters) close() error {
	l.pool.close()
	return os.RemoveAll(l.program.bootstrap)
}

// interpreted is a process on an interpreter.
type interpreted struct {
	launcher *interpreters
	// key selects the processes for which the interpreter can be reused.
	key   string
	child *child
}

func (p *interpreted) exchange(answer string) (string, error) {
	return p.child.exchange(answer, p.launcher.program.patience)
}

func (p *interpreted) reached(*turn, bool) error { return nil }

// end stops the process, and keeps its interpreter if that can run another.
func (p *interpreted) end() {
	// An interpreter that cannot clean up just exits, so an error is no failure.
	if line, err := p.child.exchange(stopLine, patience{limit: shortPatience}); err == nil && line == idleLine {
		p.launcher.put(p.key, p.child)
	} else {
		p.child.kill()
	}
}
