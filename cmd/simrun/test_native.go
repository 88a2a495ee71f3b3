package main

import (
	"context"

	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// switchToNative moves the programs that have needed it to the native runtime, and reports whether there was one.
func (t *programTest) switchToNative(ctx context.Context, target runner.Target) (switched bool) {
	move := func(flag helperFlag, programs []process.Program) {
		for i, program := range programs {
			if t.movesToNative(ctx, program, "runs on the native runtime") {
				t.nativeHelpers, switched = append(t.nativeHelpers, helper{flag, i}), true
			}
		}
	}
	move(setupFlag, target.Setup)
	move(checkFlag, target.Checks)
	if !t.movesToNative(ctx, target.Program, "is tested with --native") {
		return switched
	}
	if err := t.command.Flags().Set("native", "true"); err != nil { // The flag becomes part of each replay command.
		panic(err)
	}
	return true
}

// movesToNative reports whether a program needs the native runtime and can have it. It tells the user either way.
func (t *programTest) movesToNative(ctx context.Context, program process.Program, consequence string) bool {
	refused := program.RefusedCode()
	if refused == "" {
		return false
	}
	program.Native = true
	if _, err := t.load(ctx, program.Path, program.Options); err != nil {
		t.warn("%s needs --native, but %v", program.Path, err)
		return false
	}
	t.warn("%s uses %s, so it %s, which is slower", program.Path, refused, consequence)
	return true
}
