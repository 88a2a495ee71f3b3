package guest

import "time"

// Forking is implemented by a [Runtime] that may be able to resume a process from a snapshot of an earlier one.
type Forking interface {
	// Forks reports whether it can. Runs in which a process boots alike then pay for that boot once.
	Forks() bool
}

// Reuse says how much of the work of earlier processes a runtime may take over for a new one.
type Reuse uint8

const (
	// ReuseProven leaves it to the runtime, which first checks that the program repeats itself.
	ReuseProven Reuse = iota
	// ReuseBoot is for a process that boots at the same time in most runs. It needs no inferred clock,
	// and its first boot is trusted, because the test repeats that once with [ReuseNothing].
	ReuseBoot
	// ReuseNothing boots the process again, and fails it if it differs from an earlier one with the same inputs.
	ReuseNothing
)

// Reusing is implemented by a [Host] that may want another policy than [ReuseProven].
type Reusing interface {
	Reuse() Reuse
}

// Rebooting is implemented by a [Runtime] that may have to load a program again for each process.
type Rebooting interface {
	// BootIsCostly reports whether it has to, and the first process has loaded so much code that a [Forking] runtime is faster.
	BootIsCostly() bool
}

// Preloading is implemented by a [Host] that can tell a process which code it will need after it has begun to listen.
// A snapshot then has that code loaded. Only the runtime knows the format of a list.
type Preloading interface {
	// Preload returns the list to load, or else whether to report one.
	Preload() (list string, learn bool)
	// Loaded takes the next part of that report.
	Loaded(part string)
}

// Timing is implemented by a [Host] that wants to know how much real time its process takes.
type Timing interface {
	Computed(real time.Duration)
}
