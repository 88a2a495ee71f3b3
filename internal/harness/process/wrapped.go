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
	// observed holds a func() ([]wrapper.Command, error) for each list of arguments and conditions.
	observed sync.Map
}

func (x *Program) commandLine() string { return strings.Join(append([]string{x.Path}, x.Args...), " ") }

// unwrap learns which program a wrapper starts, before there is a deployment whose variables it could get.
func (x *Program) unwrap(ctx context.Context, in lockstep.Invocation) (*wrapped, error) {
	given := wrapper.Conditions{Hostname: "c1", Env: slices.Concat([]string{"NAME=c1", "HOSTNAME=c1"}, x.Env)}
	commands, err := wrapper.ObserveTwice(ctx, in, given)
	// A sleep only shifts a copy's start, which the test varies anyway.
	position := max(0, slices.IndexFunc(commands, works))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: want a wrapper that only starts a command, or else that command, but %w", x.commandLine(), err)
	case x.Step == 0 && slices.ContainsFunc(commands[position+1:], works):
		return nil, &SeveralCommandsError{x.commandLine(), commands}
	case x.Step > len(commands):
		return nil, fmt.Errorf("%s: step=%d: want at most %d", x.commandLine(), x.Step, len(commands))
	case x.Step > 0:
		position = x.Step - 1
	}
	return &wrapped{wrapper: in, loaded: commands[position], position: position, count: len(commands)}, nil
}

func works(c wrapper.Command) bool { return !c.OnlyWaits() }

// Steps returns how many commands the program's wrapper starts, with its sleeps. Without a wrapper that is 1.
func (x Program) Steps() int {
	if x.wrapped == nil {
		return 1
	}
	return x.wrapped.count
}

// observe returns what the wrapper starts when it gets the arguments and the conditions of a process.
func (w *wrapped) observe(args []string, given wrapper.Conditions) ([]wrapper.Command, error) {
	observe, _ := w.observed.LoadOrStore(fmt.Sprintf("%q %#v", args, given), sync.OnceValues(func() ([]wrapper.Command, error) {
		in := w.wrapper
		in.Args = args
		return wrapper.Observe(context.Background(), in, given)
	}))
	return observe.(func() ([]wrapper.Command, error))()
}
