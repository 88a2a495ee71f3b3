package runner

import (
	"slices"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// Programs returns the program of a target, and then its rivals.
func (t *Target) Programs() []process.Program {
	return append([]process.Program{t.Program}, t.Others...)
}

// Titled returns the rival with a title, or else the target's own program.
func (t *Target) Titled(title string) process.Program {
	if i := slices.IndexFunc(t.Others, func(p process.Program) bool { return p.Title == title }); i >= 0 {
		return t.Others[i]
	}
	return t.Program
}

// Leading returns the target with one of its programs for its own, and the others for its rivals.
func (t Target) Leading(program process.Program) Target {
	t.Others = slices.DeleteFunc(t.Programs(), func(p process.Program) bool { return p.Title == program.Title })
	t.Program = program
	return t
}

// Named returns one of the target's programs, with the options of a [process.Program.Name].
func (t *Target) Named(name string) (process.Program, error) {
	_, options, err := process.ParseName(name)
	program := t.Titled(options.Title)
	program.Options, program.Shortcuts = options, process.Shortcuts{}
	return program, err
}

// programOf returns a client's program, with the options that all clients of a case have.
func (t *Target) programOf(c Case, client int) process.Program {
	program := t.Titled(c.ProgramOf(client))
	program.Protocol, program.Interrupted, program.Careful = t.Program.Protocol, t.Program.Interrupted, t.Program.Careful
	program.Pace, program.Again = c.Pace, c.Again
	program.Retry = len(program.Requests) > 0 && len(c.Faults) > 0 && len(c.Turns) == 0
	if runtime, ok := program.Runtime.(guest.Hashing); ok && runtime.SetsHashSeed() {
		program.Protocol = append(slices.Clip(program.Protocol), guest.OwnHashSeed)
	}
	if program.Prelude > 0 {
		program.Protocol = append(slices.Clip(program.Protocol), process.SharesCreations)
	}
	if c.HasTimer() || c.Lull.Length() > 0 {
		program = program.KeepingIdle()
	}
	if 0 <= client && client < len(t.Hostnames) {
		program.Hostname = t.Hostnames[client]
	}
	if 0 <= client && client < len(t.PIDs) {
		program.PID = t.PIDs[client]
	}
	if client == 1 {
		program.Env, program.Uptime = slices.Concat(program.Env, t.RivalHost.Env), t.RivalHost.Uptime
	}
	program.Strangers = c.Approach.Strangers
	if c.Callers.AreVaried() {
		program = program.Varied(c.Callers.Variation)
	}
	if client == 0 {
		program.Variation.Draw = 0
	}
	if c.Callers.AreFirst() {
		program = program.Lacking(c.Callers.Lack)
	}
	if len(c.Approach.Presets) > 0 {
		program = program.Presetting(c.Approach.Presets)
	}
	if c.SkipsIDs {
		program = program.SkippingIDs(c.Counters, c.KeepsFirstID)
	}
	if c.Aftermath != nil && c.Aftermath.Endless {
		program.Idle = 0 // It may back off for longer.
	}
	return program
}
