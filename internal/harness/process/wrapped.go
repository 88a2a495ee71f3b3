package process

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/wrapper"
)

// SeveralCommandsError reports a wrapper that starts more than one command. [Options.Step] selects one of them.
type SeveralCommandsError struct {
	wrapper  string
	Commands []wrapper.Command
}

func (e *SeveralCommandsError) Error() string {
	text := fmt.Sprintf("%s starts %d commands: want one; run those that prepare it yourself, or pass them to --setup", e.wrapper, len(e.Commands))
	for _, c := range e.Commands {
		text += "\n  " + c.String()
	}
	return text
}

// wrapped is the command behind a wrapper. It is safe for concurrent use.
//
// The wrapper is observed again for each environment, because it may pass on what differs between copies, as in --id $HOSTNAME.
type wrapped struct {
	wrapper lockstep.Invocation
	// loaded is the command that the runtime is prepared for. It is at a position among count commands.
	loaded          wrapper.Command
	position, count int
	// observed holds a func() (wrapper.Command, error) for each list of arguments and variables.
	observed sync.Map
}

func (x *Program) commandLine() string { return strings.Join(append([]string{x.Path}, x.Args...), " ") }

// unwrap learns which program a wrapper starts, before there is a deployment whose variables it could get.
func (x *Program) unwrap(ctx context.Context, in lockstep.Invocation) (*wrapped, error) {
	commands, err := wrapper.ObserveTwice(ctx, in, slices.Concat([]string{"NAME=c1", "HOSTNAME=c1"}, x.Env))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: want a wrapper that only starts a command, or else that command, but %w", x.commandLine(), err)
	case x.Step == 0 && len(commands) > 1:
		return nil, &SeveralCommandsError{x.commandLine(), commands}
	case x.Step > len(commands):
		return nil, fmt.Errorf("%s: step=%d: want at most %d", x.commandLine(), x.Step, len(commands))
	}
	position := max(x.Step, 1) - 1
	return &wrapped{wrapper: in, loaded: commands[position], position: position, count: len(commands)}, nil
}

// commandFor returns what the wrapper starts when it gets the arguments and the environment of a process.
func (w *wrapped) commandFor(args, env []string) (wrapper.Command, error) {
	observe, _ := w.observed.LoadOrStore(fmt.Sprintf("%q %q", args, env), sync.OnceValues(func() (wrapper.Command, error) {
		in := w.wrapper
		in.Args = args
		commands, err := wrapper.Observe(context.Background(), in, env)
		if err != nil {
			return wrapper.Command{}, err
		}
		if len(commands) != w.count || !commands[w.position].SameProgram(w.loaded) {
			return wrapper.Command{}, fmt.Errorf("what it starts depends on the variables of the simulation: want always %s, or set them with --env", w.loaded)
		}
		return commands[w.position], nil
	}))
	return observe.(func() (wrapper.Command, error))()
}
