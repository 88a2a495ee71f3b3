package faults

import (
	"slices"

	"locksim/internal/fault"
	"locksim/internal/simulator/inject"
	"locksim/sim"
)

var userProgram = &need{"process that runs a program", func(m *sim.Machine, _ []*sim.Machine) bool { return runsProgram(m) }}

func runsProgram(m *sim.Machine) bool {
	_, registered := inject.Lookup(m.World(), m.Name())
	return registered
}

// hasConnections reports whether the clients can have a connection to m. A user
// program has connections to every server that it uses.
func hasConnections(m *sim.Machine, clients []*sim.Machine) bool {
	return serves[sim.ConnHandler](m, nil) || m.Server() != nil && slices.ContainsFunc(clients, runsProgram)
}

// onProgram injects a fault into a running program, or records that there was none.
func onProgram(x hit, process, peer, effect string, apply func(inject.Target)) {
	target, _ := inject.Lookup(x.World, process)
	if target == nil {
		x.fault(process, peer, "was not running")
		return
	}
	x.fault(process, peer, effect)
	apply(target)
}

func sigterm(x hit) {
	onProgram(x, x.Target, "", "got SIGTERM", func(t inject.Target) { t.Terminate(x.Mode == fault.AsPID1) })
}

func errorReply(x hit) {
	server, process := x.Target, x.Peer
	onProgram(x, process, server, "got error replies from "+server, func(t inject.Target) {
		t.Reject(server, x.Duration, x.Mode)
	})
}
