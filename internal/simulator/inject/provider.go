package inject

import "locksim/sim"

// Provider is a program that brings servers of its own, which a run has only once they are needed.
type Provider interface {
	// StartServer adds the server with that name, if the provider has one.
	StartServer(w *sim.World, name string)
}

type providers struct{ all []Provider }

// AddProvider lets the faults of the current run name the servers of a provider.
func AddProvider(w *sim.World, p Provider) {
	known := sim.PerRun[providers](w)
	known.all = append(known.all, p)
}

// Machine returns the machine that a fault names, which may be started for that, or nil.
func Machine(w *sim.World, name string) *sim.Machine {
	if w.Machine(name) == nil {
		for _, p := range sim.PerRun[providers](w).all {
			p.StartServer(w, name)
		}
	}
	return w.Machine(name)
}
