package etcd

import (
	"errors"
	"time"

	"locksim/clock"
	"locksim/models/raft"
	"locksim/sim"
)

// sendKeepAlive sends one keepalive on the client's stream. The stream stays on its node until it
// fails, and silence alone is no failure (client/v3/lease.go: recvKeepAliveLoop). since is when
// the stream's first unanswered keepalive was sent.
func (s *session) sendKeepAlive(p *sim.Process, since time.Duration) (keptAlive, error) {
	c, at := s.client, s.client.at
	node := c.nodes[at]
	life := node.Lives()
	answer, err := sim.Call[keptAlive](p, node, keepAlive{s.lease}, sendEvery)
	switch {
	case err == nil:
		c.stay(at, life)
	case !errors.Is(err, sim.ErrTimeout) || s.streamFailed(p, node, since):
		c.leave(at)
	}
	return answer, err
}

// streamFailed reports whether a stream that has been silent since a reading of the client's clock
// has ended with an error by now.
func (s *session) streamFailed(p *sim.Process, node *sim.Server, since time.Duration) bool {
	silence := p.Machine().Read(clock.Monotonic) - since
	if m := node.Machine(); !node.Down() && m.Pauses() == 0 && m.ReachableFrom(p.Machine()) {
		// A running node ends the stream after three election timeouts without a leader (v3rpc/interceptor.go:
		// monitorLeader), or when a keepalive that it has passed on times out.
		return node.Handler().(*raft.Node).Leaderless() >= 3*s.lock.Election || silence >= 5*time.Second+2*s.lock.Election
	}
	if s.lock.DialKeepAlive == 0 {
		return false
	}
	// gRPC pings an idle connection, and this one was idle for a third of the TTL already.
	untilPing := max(0, s.lock.DialKeepAlive-s.ttl/3)
	return silence >= untilPing+s.lock.DialKeepAliveTimeout
}
