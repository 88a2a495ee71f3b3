package lockstep

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// Search describes how to find an interpreter.
type Search struct {
	// Name is the language, and Variable the environment variable that overrides Commands.
	Name, Variable string
	// Commands holds the candidates. The first that exists is used.
	Commands []string
	// Probe holds the arguments that make it print an [Interpreter] as JSON.
	Probe  []string
	Oldest Version
}

// Interpreter is an installed interpreter.
type Interpreter struct {
	// Path is the executable itself. A version manager's shim would not work
	// without the user's environment.
	Path    string
	Version Version
}

// Version holds a major and a minor version number.
type Version [2]int

func (v Version) String() string { return fmt.Sprintf("%d.%d", v[0], v[1]) }

// Before reports whether v is older than other.
func (v Version) Before(other Version) bool { return slices.Compare(v[:], other[:]) < 0 }

// For returns the search for the interpreter of a command line. Only a usual name without a path yields to the variable.
func (s Search) For(in Invocation) Search {
	if in.Executable != "" && !slices.Contains(s.Commands, in.Executable) {
		s.Variable = ""
	}
	if in.Executable != "" {
		s.Commands = []string{in.Executable}
	}
	return s
}

// Find returns the user's interpreter, or an error that says how to provide one.
func (s Search) Find(ctx context.Context) (found Interpreter, err error) {
	if !platformSupported {
		return found, fmt.Errorf("%s programs cannot run on %s: use WSL or a Linux container", s.Name, runtime.GOOS)
	}
	want := fmt.Sprintf("want %s %v or later", s.Name, s.Oldest)
	if s.Variable != "" {
		want += ", in PATH or named by " + s.Variable
	}
	if chosen := os.Getenv(s.Variable); chosen != "" {
		s.Commands = []string{chosen}
	}
	i := slices.IndexFunc(s.Commands, func(command string) bool {
		_, err := exec.LookPath(command)
		return err == nil
	})
	if i < 0 {
		return found, fmt.Errorf("found no executable %s: %s", strings.Join(s.Commands, " or "), want)
	}
	var diagnostics head
	probe := exec.CommandContext(ctx, s.Commands[i], s.Probe...)
	probe.Env, probe.Stderr = append(os.Environ(), "NODE_OPTIONS="), &diagnostics
	output, err := probe.Output()
	switch {
	case err != nil:
		return found, fmt.Errorf("%s does not run as %s (%w, %.200q): %s", s.Commands[i], s.Name, err, diagnostics, want)
	case json.Unmarshal(output, &found) != nil || found.Path == "":
		return found, fmt.Errorf("%s is not %s: %s", s.Commands[i], s.Name, want)
	case found.Version.Before(s.Oldest):
		return found, fmt.Errorf("%s is %s %v: %s", found.Path, s.Name, found.Version, want)
	}
	return found, nil
}
