package kubernetes

import (
	"time"

	"locksim/history"
	"locksim/models/keyed"
	"locksim/models/raft"
	"locksim/sim"
)

// lease is a Lease object.
type lease struct {
	// version is its resourceVersion; 0 for an object that does not exist.
	version int64
	// holder is the holderIdentity, "" for nobody.
	holder string
	// renewed is its renewTime: what the wall clock of the last leader showed.
	renewed time.Duration
}

// What a client asks; the answer to each is a lease, the object as it is then.
type (
	get struct{ key string }
	// update replaces the object if it still has that version; 0 creates it. It has
	// been done if the object has the writer's name and a later version.
	update struct {
		lease
		key, client string
	}
)

func (get) Label() string { return "get" }
func (u update) Label() string {
	return map[bool]string{true: "create", false: "update"}[u.version == 0]
}

// replied is the answer to an update.
type replied struct {
	lease lease
	done  bool // false: a conflict
}

// replica is the objects, on one server.
type replica struct {
	leases  keyed.List[lease]
	mayIdle bool
}

// AllowIdling lets the server do without heartbeats while it is unused.
func (x *replica) AllowIdling() { x.mayIdle = true }

// Idle reports whether it may. No Lease needs a timer, since only clients expire them.
func (x *replica) Idle() bool { return x.mayIdle }

// Service tells the wire protocol that it can use this node.
func (*replica) Service() string { return "kubernetes" }

// Serve handles what a client asks, on any server. A read is linearizable.
func (x *replica) Serve(n *raft.Node, r sim.Request) {
	switch q := r.Body.(type) {
	case get:
		n.Read(func() { r.Reply(*x.leases.Of(q.key)) })
	case update:
		n.Propose(q, r.Reply)
	}
}

// Apply replaces an object, if it still is as the writer has seen it.
func (x *replica) Apply(n *raft.Node, e raft.Entry) any {
	c := e.Command.(update)
	l := x.leases.Of(c.key)
	if l.version != c.version {
		return replied{lease: *l}
	}
	if l.holder != "" && l.holder != c.holder && e.First {
		freed := history.Event{Kind: history.Freed, Lock: c.key, Value: l.holder, Why: history.FreedOverwritten, Peer: c.client}
		if c.holder == "" {
			freed.Why = history.FreedDeleted
		}
		n.Server().Record(freed)
	}
	*l = c.lease
	l.version = e.Index
	return replied{*l, true}
}
