package harness

import (
	"cmp"
	"context"
	"fmt"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// programs returns the helpers and the rivals of a test, and then the tested program.
func (t *Test) programs() (all []*process.Program) {
	for _, helpers := range [][]process.Program{t.Setup, t.Checks, t.Rivals} {
		for i := range helpers {
			all = append(all, &helpers[i])
		}
	}
	return append(all, &t.Program)
}

// chooseRuntimes spares the programs as much as it can of a boot on a runtime that they would leave.
func (t *Test) chooseRuntimes(ctx context.Context) {
	if t.KeepsRuntime {
		return
	}
	for _, program := range t.programs() {
		restricted, ok := program.Runtime.(guest.Restricted)
		if !ok || program.Native {
			continue
		}
		restricted.RefuseEarly()
		// If the native runtime is gone, the boot leads to the same error, which is reported then.
		if message, found := savedChoice(*program); found && t.loadNatively(ctx, program) == nil {
			t.Tell(message)
		}
	}
}

// move is a change to the native runtime.
type move struct {
	// from is the program before it, and message says why.
	from    process.Program
	message string
}

// reconsider makes the moves that the first run calls for, and reports whether there was one.
// Unlike later ones they do not depend on the faults of a test, so the next test can begin with them.
func (t *Test) reconsider(ctx context.Context, listens bool) bool {
	moves := t.moveRefused(ctx)
	if len(moves) == 0 && listens {
		for _, program := range t.programs()[len(t.Setup)+len(t.Checks):] {
			moves = append(moves, t.moveForSpeed(ctx, program)...)
		}
	}
	for _, m := range moves {
		if err := saveChoice(m.from, m.message); err != nil {
			t.tell("the choice of the runtime is not cached: %v", err)
		}
	}
	return len(moves) > 0
}

// moveRefused moves the programs whose runtime has refused some code.
func (t *Test) moveRefused(ctx context.Context) (moves []move) {
	for _, program := range t.programs() {
		refused, consequence := program.RefusedCode(), "runs on the native runtime"
		if refused == "" {
			continue
		}
		if program == &t.Program {
			consequence = "is tested with --native"
		}
		m := move{*program, fmt.Sprintf("%s uses %s, so it %s, which is slower", cmp.Or(program.Title, program.Path), refused, consequence)}
		if err := t.loadNatively(ctx, program); err != nil {
			t.tell("%s needs --native, but %v", program.Path, err)
			continue
		}
		t.Tell(m.message)
		moves = append(moves, m)
	}
	return moves
}

// moveForSpeed moves a service with a costly boot, because the native runtime can fork it.
func (t *Test) moveForSpeed(ctx context.Context, program *process.Program) []move {
	runtime, measures := program.Runtime.(guest.Rebooting)
	if !measures || !runtime.BootIsCostly() || t.KeepsRuntime && !t.Program.Native {
		return nil
	}
	m := move{*program, cmp.Or(program.Title, program.Path) + " loads much code, so it is tested with --native, which boots each copy once"}
	if err := t.loadNatively(ctx, program); err != nil {
		t.tell("%s would be tested faster with --native, but %v", program.Path, err)
		return nil
	}
	t.Tell(m.message)
	return []move{m}
}

func (t *Test) loadNatively(ctx context.Context, program *process.Program) error {
	options := program.Options
	options.Native = true
	native, err := t.Load(ctx, program.Path, options)
	if err == nil {
		*program = native
	}
	return err
}
