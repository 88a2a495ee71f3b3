package consul

import (
	"slices"
	"time"

	"locksim/models/raft"
)

// The wire protocol for user programs keeps keys of its own, and shares the model's sessions through the methods
// in this file. Its sessions may have no TTL.

// ServePrograms lets the servers stop their timers while no session can expire.
func (l *lock) ServePrograms() { l.mayIdle = true }

// Service tells the wire protocol that it can use this node.
func (*replica) Service() string { return "consul" }

// Idle reports whether nothing on the server waits for a timer.
func (x *replica) Idle() bool {
	mayEnd := func(s *session) bool { return s.ttl > 0 || s.agent != "" && !x.staysHealthy(s) }
	return x.lock.mayIdle && !slices.ContainsFunc(x.sessions, mayEnd)
}

// staysHealthy reports whether nothing more can happen to the agent of a session, because the program beside it has ended.
func (x *replica) staysHealthy(s *session) bool {
	agent := x.lock.group.Nodes()[0].Server().World().Machine(s.agent)
	return x.lock.mayIdle && agent.Dead() && x.reachable(agent)
}

// CreateSession applies the creation of a session. Agent is the machine whose health it is tied to, or "".
func (x *replica) CreateSession(n *raft.Node, id string, ttl time.Duration, agent string) {
	x.sessions = append(x.sessions, &session{id: id, ttl: ttl, agent: agent})
	x.arm(n, id)
	x.probe(n, x.session(id), 0)
}

// RenewSession restarts the TTL of a session on the leader, and reports whether the session exists.
func (x *replica) RenewSession(n *raft.Node, id string) bool { return x.arm(n, id) }

// DestroySession applies a client's request to end a session.
func (x *replica) DestroySession(n *raft.Node, e raft.Entry, id, client string) {
	x.destroy(n, e, destroy{session: id, client: client})
}

// OnInvalidation sets the function that is called when a session ends without a request. Why is that of a Freed event.
func (x *replica) OnInvalidation(invalidated func(id, why string, e raft.Entry)) {
	x.invalidated = invalidated
}
