package lockstep

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
)

// Script describes a program that runs on an interpreter with a bootstrap.
type Script struct {
	// File is the absolute path of the program, and Folder its working directory.
	File, Folder string
	// Skip is the number of a process's arguments that are meant for the interpreter.
	Skip int
	// Bootstrap is the folder from [Unpack]. The runtime removes it.
	Bootstrap string
	// Command starts the interpreter.
	Command []string
	// Env is the interpreter's own environment. The program's variables that
	// begin with EnvPrefix are added to it.
	Env       []string
	EnvPrefix string
	// HashSeed names the variable for the seed of its string hashes, or is "". It needs Forks.
	HashSeed string
	// Forks means that an interpreter can only repeat its first process: the
	// same arguments, environment and seed. It can also keep snapshots.
	Forks bool
	// Sources holds the patterns of the file names in Folder that make up the program.
	Sources []string
	// MaxParallel is the number of runs whose interpreters fit in 1 GB.
	MaxParallel int
	// Aside may be nil. The runtime closes it.
	Aside Aside
}

// Unpack copies the files that adapt an interpreter to a temporary folder.
func Unpack(files fs.FS) (folder string, err error) {
	// The length of the name is fixed, because it affects the layout of an interpreter's memory.
	folder = filepath.Join(os.TempDir(), "locksim-"+rand.Text())
	if err := os.Mkdir(folder, 0o700); err != nil {
		return "", err
	}
	if err := os.CopyFS(folder, files); err != nil {
		return "", errors.Join(err, os.RemoveAll(folder))
	}
	return folder, nil
}

// Load prepares a script. Interpreters are started when they are needed.
func Load(ctx context.Context, s Script) (guest.Runtime, error) {
	x, err := newProgram(ctx, s.File, s.Folder, s.Sources)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.Bootstrap))
	}
	x.launcher = &interpreters{program: x, script: s}
	x.bootstrap, x.skip, x.maxParallel, x.forks, x.aside = s.Bootstrap, s.Skip, s.MaxParallel, s.Forks, s.Aside
	x.setsHashSeed = s.HashSeed != ""
	return x, nil
}

// interpreters is the launcher of a script.
type interpreters struct {
	program *Program
	script  Script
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
	env := slices.Concat(baseEnvironment(), l.script.Env)
	if first.OwnHashSeed {
		env = append(env, fmt.Sprintf("%s=%d", l.script.HashSeed, binary.BigEndian.Uint32(first.Seed)))
	}
	for _, pair := range first.Env {
		if strings.HasPrefix(pair, l.script.EnvPrefix) || strings.HasPrefix(pair, "TZ=") {
			env = append(env, pair)
		}
	}
	key := strings.Join(env, "\x00")
	if l.script.Forks {
		key = encode(first)
	}
	if p := l.take(key, encode(first), skipped); p != nil {
		if rest, ok := p.rewind(skipped); ok {
			return p, rest, nil
		}
	}
	child, err := startChild(l.script.Command, env, l.script.Folder)
	if err != nil {
		return nil, nil, err
	}
	child.aside = l.script.Aside
	return &interpreted{launcher: l, key: key, child: child}, skipped, nil
}

func (l *interpreters) close() error {
	l.pool.close()
	return nil
}
