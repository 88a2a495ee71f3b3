package faults

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/simulator/inject"
	"locksim/sim"
)

// partition lets nothing pass from one side to the other, nor back unless it is one way;
// for 0 it is never healed.
func partition(a, b []string, oneWay bool, long time.Duration) strike {
	return func(x hit) {
		target, peer := strings.Join(a, ","), strings.Join(b, ",")
		x.fault(target, peer, "cut off")
		id := x.AddRule(x.line, func(m sim.Message) sim.Ruling {
			there := slices.Contains(a, m.From) && slices.Contains(b, m.To)
			back := slices.Contains(b, m.From) && slices.Contains(a, m.To)
			if there || back && !oneWay {
				return sim.Lose()
			}
			return sim.Pass()
		})
		if long > 0 {
			x.In(long, func() {
				x.heal(target, peer, "cut off")
				x.RemoveRule(id)
			})
		}
	}
}

// message strikes the next message from one machine to another. All that a process gets
// from a server are replies.
func message(from, to string, what sim.Ruling) strike {
	return func(x hit) {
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
}

// reset cuts the connections that a process has to a server, at both ends: the server
// knows at once, the process when it next uses one.
func reset(process, server string) strike {
	return func(x hit) {
		at := x.fault(process, server, "")
		why := "had no connection"
		broken := x.ResetConns(process, server)
		if program, _ := inject.Lookup(x.World, process); program != nil {
			broken += program.Reset(server)
		}
		if broken > 0 {
			why = "lost its connection"
		}
		x.explain(at, why)
	}
}
