package guest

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
