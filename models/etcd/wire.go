package etcd

import (
	"time"

	"locksim/models/raft"
)

// The wire protocol for user programs has a key store of its own, and uses the
// model's leases through the methods in this file.

// Service tells the wire protocol that it can use this node.
func (*replica) Service() string { return "etcd" }

// GrantLease applies the grant of a lease, and returns its TTL.
func (x *replica) GrantLease(n *raft.Node, id, seconds int64) time.Duration {
	return x.grant(n, id, seconds).ttl
}

// HasLease reports whether a lease is granted and not yet revoked.
func (x *replica) HasLease(id int64) bool { return x.lessor.find(id) != nil }

// RevokeLease applies a client's revocation of a lease.
func (x *replica) RevokeLease(id int64) { x.revoke(id) }

// RenewLease passes a keepalive to the leader. If that answers, reply gets the
// TTL in seconds, or 0 for a lease that is gone.
func (x *replica) RenewLease(n *raft.Node, id int64, reply func(seconds int64)) {
	x.renew(n, keepAlive{id}, func(answer any) { reply(answer.(keptAlive).seconds) })
}

// OnExpiry sets the function that is called when the node applies the expiry of a lease.
func (x *replica) OnExpiry(expired func(id int64, e raft.Entry)) { x.expired = expired }

// AllowIdling lets the node do without timers while it has no lease.
func (x *lessor) AllowIdling() { x.mayIdle = true }

// Idle reports whether it may now.
func (x *lessor) Idle() bool { return x.mayIdle && len(x.leases) == 0 }
