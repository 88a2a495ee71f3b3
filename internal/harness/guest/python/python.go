// Package python is the runtime for Python programs. Its bootstrap replaces
// clocks, sockets and locks in the standard library, runs one thread at a time,
// and forks each process from an interpreter that has done the imports.
package python

import (
	"context"
	"embed"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/native"
)

//go:embed __main__.py native.py compiler.py _locksim/*.py
var bootstrap embed.FS

const probe = `import json, platform, sys
if platform.python_implementation() == "CPython":
    print(json.dumps({"path": sys.executable, "version": sys.version_info[:2]}))`

var (
	executableName = regexp.MustCompile(`^python(3(\.\d+)?)?$`)
	sources        = []string{"*.py", "requirements*.txt", "pyproject.toml", "uv.lock", "poetry.lock"}
	environment    = []string{"PYTHONHASHSEED=0", "PYTHONUTF8=1"}
)

// Accepts reports whether a file is a Python script.
func Accepts(info os.FileInfo) bool { return !info.IsDir() && filepath.Ext(info.Name()) == ".py" }

// IsInterpreter reports whether an executable is Python.
func IsInterpreter(name string) bool { return executableName.MatchString(filepath.Base(name)) }

func find(ctx context.Context, in lockstep.Invocation) (lockstep.Interpreter, error) {
	search := lockstep.Search{
		Name: "CPython", Variable: "LOCKSIM_PYTHON", Commands: []string{"python3", "python"},
		Oldest: lockstep.Version{3, 10}, Probe: []string{"-I", "-c", probe},
	}
	active := os.Getenv("VIRTUAL_ENV")
	if search = search.For(in); active != "" && search.Variable != "" {
		search.Commands = []string{filepath.Join(active, "bin", "python")}
	}
	return search.Find(ctx)
}

// prepare describes a program, for a bootstrap whose main file is in the folder that it unpacks.
func prepare(ctx context.Context, in lockstep.Invocation, main string) (s lockstep.Script, err error) {
	python, err := find(ctx, in)
	if err != nil {
		return s, err
	}
	line, err := parseLine(in.Line())
	if err != nil {
		return s, err
	}
	folder, err := lockstep.Unpack(bootstrap)
	if err != nil {
		return s, err
	}
	interpreter := slices.Concat([]string{python.Path, "-B"}, line.options)
	cache, err := newBytecodeCache(interpreter, folder)
	if err != nil {
		return s, errors.Join(err, os.RemoveAll(folder))
	}
	file := in.Path(line.mode)
	if line.mode == "" {
		line.target = in.Path(line.target)
		file = line.target
	}
	return lockstep.Script{
		File:        file,
		Folder:      in.Folder,
		Skip:        max(0, line.length-len(in.Words)),
		Bootstrap:   folder,
		Command:     slices.Concat(interpreter, []string{filepath.Join(folder, main), line.mode, line.target}),
		Env:         environment,
		EnvPrefix:   "PYTHON",
		HashSeed:    "PYTHONHASHSEED",
		Forks:       true,
		Sources:     sources,
		MaxParallel: 4,
		Aside:       cache,
	}, nil
}

// Load prepares a program for the user's Python.
func Load(ctx context.Context, in lockstep.Invocation) (guest.Runtime, error) {
	s, err := prepare(ctx, in, "")
	if err != nil {
		return nil, err
	}
	return lockstep.Load(ctx, s)
}

// LoadNative prepares it for the native runtime.
func LoadNative(ctx context.Context, in lockstep.Invocation) (guest.Runtime, error) {
	s, err := prepare(ctx, in, "native.py")
	if err != nil {
		return nil, err
	}
	n := lockstep.Native{Command: s.Command, Folder: s.Folder, Skip: s.Skip, Sources: sources, Bootstrap: s.Bootstrap, Aside: s.Aside}
	return native.LoadInterpreter(ctx, n)
}
