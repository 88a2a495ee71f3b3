// Package inject connects the faults that only user programs can have with the
// processes that run those programs.
package inject

import (
	"time"

	"locksim/internal/fault"
	"locksim/sim"
)

// Target is a running user program.
type Target interface {
	// Terminate delivers SIGTERM. From then on a signal without a handler ends the
	// process, unless it is to act as PID 1.
	Terminate(asPID1 bool)
	// Reject makes a server answer the program's next request with an error,
	// and every request that the program sends within duration. The mode chooses
	// another error than the usual one, where the protocol has that.
	Reject(server string, duration time.Duration, mode fault.Mode)
}

type targets struct{ byProcess map[string]Target }

// Register declares that a process runs a user program in the current run.
// The target is nil while the program is not running.
func Register(w *sim.World, process string, target Target) {
	all := sim.PerRun[targets](w)
	if all.byProcess == nil {
		all.byProcess = map[string]Target{}
	}
	all.byProcess[process] = target
}

// Lookup returns what Register was last given for a process.
func Lookup(w *sim.World, process string) (target Target, registered bool) {
	target, registered = sim.PerRun[targets](w).byProcess[process]
	return target, registered
}
