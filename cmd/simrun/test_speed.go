package main

import (
	"context"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// switchForSpeed moves a service with a costly boot to the native runtime, which can fork it. It reports whether it has.
func (t *programTest) switchForSpeed(ctx context.Context, program process.Program) bool {
	runtime, measures := program.Runtime.(guest.Rebooting)
	if !measures || !runtime.BootIsCostly() || t.command.Flags().Changed("native") {
		return false
	}
	program.Native = true
	if _, err := t.load(ctx, program.Path, program.Options); err != nil {
		t.warn("%s would be tested faster with --native, but %v", program.Path, err)
		return false
	}
	t.warn("%s loads much code, so it is tested with --native, which boots each copy once", program.Path)
	if err := t.command.Flags().Set("native", "true"); err != nil { // The flag becomes part of each replay command.
		panic(err)
	}
	return true
}
