package faults

import (
	"slices"

	"locksim/internal/fault"
	"locksim/sim"
)

// partition lets nothing pass from one side to the other, nor back unless it is one way;
// for 0 it is never healed.
func partition(x hit) {
	target, peer, a, b := x.Target, x.Peer, x.Targets(), x.Peers()
	x.fault(target, peer, "cut off")
	id := x.AddRule(x.line, func(m sim.Message) sim.Ruling {
		there := slices.Contains(a, m.From) && slices.Contains(b, m.To)
		back := slices.Contains(b, m.From) && slices.Contains(a, m.To)
		if there || back && x.Kind == fault.KindPartition {
			return sim.Lose()
		}
		return sim.Pass()
	})
	if x.Duration > 0 {
		x.In(x.Duration, func() {
			x.heal(target, peer, "cut off")
			x.RemoveRule(id)
		})
	}
}

// message strikes the next message from one machine to another. All that a process gets
// from a server are replies.
func message(x hit, what sim.Ruling) {
	from, to := x.Target, x.Peer
	x.fault(from, to, "")
	id := 0
	id = x.AddRule(x.line, func(m sim.Message) sim.Ruling {
		if m.From != from || m.To != to || m.Kernel {
			return sim.Pass()
		}
		x.RemoveRule(id)
		return what
	})
}

// reset cuts the connections that a process has to a server, at both ends: the server
// knows at once, the process when it next uses one.
func reset(x hit) {
	process, server := x.Target, x.Peer
	at := x.fault(process, server, "")
	resetAll, why := x.ResetConns, "lost its connection"
	if x.Mode == fault.ClientEnd {
		resetAll, why = x.ResetClientEnds, "lost its end of the connection"
	}
	if resetAll(process, server) == 0 {
		why = "had no connection"
	}
	x.explain(at, why)
}
