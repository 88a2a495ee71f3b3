package consul

import (
	"slices"
	"time"

	"locksim/clock"
	"locksim/models/raft"
	"locksim/sim"
)

// The serfHealth check fails when gossip declares an agent dead. In a small cluster that takes a
// few probe intervals plus a suspicion timeout of 4 s (hashicorp/memberlist, DefaultLANConfig).
// On Consul 1.7.3 it took 6.7 to 7.3 s.
const (
	probeInterval = time.Second
	probesToFail  = 7
)

// probe makes the leader n invalidate a session once its agent has missed enough consecutive
// probes. Gossip also probes indirectly, so an agent is healthy while any server reaches it.
func (x *replica) probe(n *raft.Node, s *session, missed int) {
	if s == nil || s.agent == "" || !n.Leads() {
		return
	}
	s.health.Cancel()
	interval := probeInterval
	if missed == 0 && x.isQuiet(s) {
		interval = time.Minute
	}
	s.health = n.Server().After(clock.Monotonic, interval, func() {
		switch {
		case x.staysHealthy(s):
		case x.reachable(n.Server().World().Machine(s.agent)):
			x.probe(n, s, 0)
		case missed+1 < probesToFail:
			x.probe(n, s, missed+1)
		default:
			n.Propose(destroy{session: s.id, term: n.Term(), unhealthy: true}, nil)
		}
	})
}

func (x *replica) reachable(agent *sim.Machine) bool {
	return slices.ContainsFunc(x.lock.group.Nodes(), func(n *raft.Node) bool {
		return !n.Server().Down() && agent.ReachableFrom(n.Server().Machine())
	})
}
