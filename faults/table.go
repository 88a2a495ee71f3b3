package faults

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/fault"
	"locksim/sim"
)

// injector gives one kind of fault its meaning in a simulation.
type injector struct {
	// target and peer are what the machines must be that the action names. A kind without a peer has none.
	target, peer *need
	inject       func(hit)
}

var injectors = [...]injector{
	fault.KindPause:      {target: machine, inject: pause},
	fault.KindKill:       {target: process, inject: kill},
	fault.KindClockStep:  {target: machine, inject: stepClock},
	fault.KindClockRate:  {target: machine, inject: setRate},
	fault.KindRestart:    {target: restarter, inject: restart},
	fault.KindFailover:   {target: primary, peer: replica, inject: failover},
	fault.KindTakeover:   {target: divisible, peer: replica, inject: takeover},
	fault.KindFill:       {target: bounded, inject: fill},
	fault.KindDiskStall:  {target: disked, inject: stallDisk},
	fault.KindPartition:  {target: remote, peer: peer, inject: partition},
	fault.KindCut:        {target: remote, peer: peer, inject: partition},
	fault.KindDelay:      {target: remote, peer: peer, inject: func(x hit) { message(x, sim.Deliver(x.Duration)) }},
	fault.KindDrop:       {target: remote, peer: peer, inject: func(x hit) { message(x, sim.Lose()) }},
	fault.KindDuplicate:  {target: remote, peer: peer, inject: func(x hit) { message(x, sim.Twice(x.Duration)) }},
	fault.KindLoseReply:  {target: remoteServer, peer: process, inject: func(x hit) { message(x, sim.Lose()) }},
	fault.KindReset:      {target: process, peer: connected, inject: reset},
	fault.KindSigterm:    {target: userProgram, inject: sigterm},
	fault.KindErrorReply: {target: remoteServer, peer: userProgram, inject: errorReply},
}

// Usage lists all faults, a line each: how a schedule writes it, and what it does.
func Usage() string {
	var b strings.Builder
	for _, kind := range fault.Kinds() {
		fmt.Fprintf(&b, "%-48s  %s\n", kind.Usage(), kind.Effect())
	}
	return b.String()
}

// fits reports whether w has the machines that the injector needs.
func (in injector) fits(w *sim.World) bool {
	return slices.ContainsFunc(in.target.in(w, nil), func(m *sim.Machine) bool {
		return in.peer == nil || len(in.peer.in(w, []*sim.Machine{m})) > 0
	})
}
