package zookeeper

import (
	"time"

	"locksim/models/raft"
)

// The wire protocol for user programs keeps a tree of its own, and shares the model's sessions through the
// methods in this file.

// wireTree is that tree on one server.
type wireTree = interface {
	// Expire deletes the ephemeral nodes of a session.
	Expire(session int64, e raft.Entry)
	// Sweep proposes to delete the containers that have become empty.
	Sweep()
	// NeedsSweep reports whether there are any.
	NeedsSweep() bool
}

// ServePrograms lets the ensemble stop its timers while it has no session.
func (l *lock) ServePrograms() { *l.mayIdle = true }

// Service tells the wire protocol that it can use this node.
func (*server) Service() string { return "zookeeper" }

// Idle reports whether nothing on the server waits for a timer.
func (s *server) Idle() bool {
	return *s.mayIdle && len(s.tree.sessions) == 0 && len(s.tracker.asking) == 0 && (s.wire == nil || !s.wire.NeedsSweep())
}

// Attach sets the server's tree.
func (s *server) Attach(tree wireTree) { s.wire = tree }

// Connect opens a session, or resumes one. Admitted gets 0 if that has expired. Closed is called if the server
// refuses the connection, and when it ends it.
func (s *server) Connect(n *raft.Node, client string, session, zxid int64, timeout time.Duration,
	admitted func(session int64, timeout time.Duration), closed func()) {
	s.connect(n, client, connect{on: on{Session: session}, Timeout: timeout, Zxid: zxid, closed: closed}, func(r reply) {
		if r.Code == connectionLoss {
			closed()
			return
		}
		admitted(r.Session, r.Timeout)
	})
}

// Touch renews a session, and reports whether the server still serves it.
func (s *server) Touch(n *raft.Node, session int64) bool {
	return n.Leader() != nil && s.touch(n, session)
}

// HasSession reports whether a session has begun and not ended.
func (s *server) HasSession(session int64) bool { return s.tree.session(session) != nil }

// CloseSession applies a client's request to end its session.
func (s *server) CloseSession(session, zxid int64) {
	s.hangUp(session)
	s.tree.end(zxid, session)
}
