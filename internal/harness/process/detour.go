package process

import "locksim/sim"

// A timeout fires in the copy whose request has set it. With [Options.Detour], a caller's earlier requests
// go to another copy than its later ones, as they may behind a load balancer.

// services holds the processes of a run that have listened, by name.
type services map[string]*host

func (h *host) joinServices() {
	all := sim.PerRun[services](h.p.World())
	if *all == nil {
		*all = services{}
	}
	(*all)[h.Name()] = h
}

// server returns the process for a visitor's next request, or nil if that is not ready yet.
func (v *visitor) server() *host {
	h := v.host
	if v.probing || h.p.World().Now() >= h.program.DetourUntil {
		return h
	}
	other := (*sim.PerRun[services](h.p.World()))[h.program.Detour]
	if other == nil || other.Monotonic() < other.idleness.listened+WarmUp*3/4 { // Its own probe comes first.
		return nil
	}
	return other
}
