// Package wrapper finds the real command behind one such as "npm start", "uv run" or a shell script.
//
// It parses none of them. The wrapper runs under ptrace, without a network and unable to change files, and each program that it
// starts is stopped before its first instruction. Shells, other wrappers and a few text utilities go on (roles.go). Anything
// else is the user's command: it is recorded, and made to exit with a given status so that the wrapper shows what would follow.
package wrapper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"locksim/internal/harness/guest/lockstep"
)

// Command is what a wrapper starts. It has no Words, because the kernel has already followed a script's #! line.
type Command struct {
	lockstep.Invocation
	// Env is its whole environment, sorted.
	Env     []string
	Timeout Timeout
}

// OnlyWaits reports whether the command is sleep(1).
func (c Command) OnlyWaits() bool { return filepath.Base(c.Executable) == "sleep" }

// Conditions is what a wrapper can learn of a simulated process.
type Conditions struct {
	Hostname string
	Env      []string
	// Statuses holds the exit status of each command that fails, by its position.
	Statuses map[int]int
}

func (c Command) String() string { return describe(c.Executable, c.Args) }

func describe(executable string, args []string) string {
	return fmt.Sprintf("%.200s", shellescape.QuoteCommand(append([]string{filepath.Base(executable)}, args...)))
}

// Is reports whether a command line runs a wrapper.
func Is(in lockstep.Invocation) bool { return roleOf(in.Executable, in.Line(), in.Folder).wraps() }

// Observe returns the commands that a wrapper starts one after another. An error comes with those up to then.
func Observe(ctx context.Context, in lockstep.Invocation, given Conditions) (_ []Command, err error) {
	executable, err := lockstep.LookPath(in.Executable)
	if err != nil {
		return nil, err
	}
	scratch, err := os.MkdirTemp("", "locksim-wrapper")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if scratch, err = filepath.EvalSymlinks(scratch); err != nil {
		return nil, err
	}
	e := newEnvironment(given.Env, scratch)
	wrapper := exec.Command(executable, in.Line()...)
	wrapper.Dir, wrapper.Env = in.Folder, e.forWrapper()
	commands, err := trace(ctx, wrapper, scratch, given)
	for i := range commands {
		commands[i].Env = e.forCommand(commands[i].Env)
	}
	return commands, err
}

// ObserveTwice is [Observe], and refuses a wrapper whose result varies, as it does with $$ or $RANDOM.
func ObserveTwice(ctx context.Context, in lockstep.Invocation, given Conditions) ([]Command, error) {
	first, err := Observe(ctx, in, given)
	if err != nil {
		return nil, err
	}
	second, err := Observe(ctx, in, given)
	if err != nil {
		return nil, err
	}
	a, b := flatten(first), flatten(second)
	for i := range a {
		if i == len(b) || a[i] != b[i] {
			return nil, fmt.Errorf("it starts something else each time (%.80q varies), so no run could be repeated", a[i])
		}
	}
	return first, nil
}

func flatten(commands []Command) (words []string) {
	words = []string{fmt.Sprint(len(commands), " commands")}
	for _, c := range commands {
		words = slices.Concat(words, []string{c.Executable, c.Folder, c.Timeout.After.String()}, c.Args, c.Env, []string{"its environment"})
	}
	return words
}

// SameProgram reports whether two commands differ at most in what they pass to one program.
// An argument may select the program if it is the first operand, or precedes that, or names a file.
func (c Command) SameProgram(other Command) bool {
	return c.Executable == other.Executable && c.Folder == other.Folder && slices.Equal(c.selectors(), other.selectors())
}

func (c Command) selectors() []string {
	if !isInterpreter(c.Executable) && filepath.Base(c.Executable) != "go" {
		return nil
	}
	last := slices.IndexFunc(c.Args, func(arg string) bool { return !strings.HasPrefix(arg, "-") })
	for i, arg := range c.Args {
		if _, err := os.Stat(c.Path(arg)); err == nil && arg != "" {
			last = max(last, i)
		}
	}
	return c.Args[:last+1]
}
