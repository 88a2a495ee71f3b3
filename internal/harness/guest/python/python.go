// Package python is the runtime for Python programs. Its bootstrap replaces
// clocks, sockets and locks in the standard library, runs one thread at a time,
// and forks each process from an interpreter that has done the imports.
package python

import (
	"context"
	"embed"
	"os"
	"path/filepath"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
)

//go:embed __main__.py _locksim/*.py
var bootstrap embed.FS

const probe = `import json, platform, sys
if platform.python_implementation() == "CPython":
    print(json.dumps({"path": sys.executable, "version": sys.version_info[:2]}))`

// Accepts reports whether a file is a Python script.
func Accepts(info os.FileInfo) bool { return !info.IsDir() && filepath.Ext(info.Name()) == ".py" }

// Find returns the user's Python.
func Find(ctx context.Context) (lockstep.Interpreter, error) {
	search := lockstep.Search{
		Name: "CPython", Variable: "LOCKSIM_PYTHON", Commands: []string{"python3", "python"},
		Oldest: lockstep.Version{3, 10}, Probe: []string{"-I", "-c", probe},
	}
	if active := os.Getenv("VIRTUAL_ENV"); active != "" {
		search.Commands = []string{filepath.Join(active, "bin", "python")}
	}
	return search.Find(ctx)
}

// Load prepares a script for the user's Python.
func Load(ctx context.Context, path string) (guest.Runtime, error) {
	python, err := Find(ctx)
	if err != nil {
		return nil, err
	}
	return lockstep.Load(ctx, path, lockstep.Language{
		Bootstrap:   bootstrap,
		Command:     func(folder string) []string { return []string{python.Path, "-B", folder} },
		Env:         []string{"PYTHONHASHSEED=0", "PYTHONUTF8=1"},
		EnvPrefix:   "PYTHON",
		Forks:       true,
		Sources:     []string{"*.py", "requirements*.txt", "pyproject.toml", "uv.lock", "poetry.lock"},
		MaxParallel: 4,
	})
}
