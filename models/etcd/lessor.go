package etcd

import (
	"slices"
	"time"

	"locksim/clock"
	"locksim/models/raft"
	"locksim/sim"
)

// checkEvery is how often a leader looks for leases that are over (lessor.go:
// runLoop).
const checkEvery = 500 * time.Millisecond

// lookAgain is when a leader that keeps a queue looks again at a lease that is due in
// it (lessor.go of 3.4: defaultExpiredleaseRetryInterval).
const lookAgain = 3 * time.Second

// lease is a lease as one node knows it.
type lease struct {
	id  int64
	ttl time.Duration
	// Of the leader alone: expiry is when the lease is over, on the clock by which it
	// counts, and revoking that it has proposed to revoke it.
	expiry   time.Duration
	revoking bool
	// due is when the leader looks at the lease next, on its wall clock, if it keeps
	// them in a queue.
	due time.Duration
	// waiting are the keepalives that came when it was over and not yet revoked.
	waiting []func(answer any)
}

// lessor is a node's leases.
type lessor struct {
	config raft.Config
	counts Counts
	leases []*lease // in the order of their grants
	// doubtful: the leader has stood still since it began to lead, and has not been told
	// since that it still leads.
	doubtful bool
	due      time.Duration // when it looks next
	alarm    sim.Alarm
	// resting means that the leader has no alarm until the next grant, which takes mayIdle.
	mayIdle, resting bool
}

// still is for how long a leader may have stood still without doubting that it leads:
// three heartbeats (v3_server.go: isActive).
const still = 3 * raft.Heartbeat

// LeastTTL is the least TTL of a lease in a group with that configuration, whose
// defaults have been filled in: 1.5 election timeouts, rounded up to whole seconds.
// It is 2s at etcd's default timeout of 1s, and 1s at 500ms.
func LeastTTL(c raft.Config) time.Duration {
	return (c.Election*3/2 + time.Second - 1).Truncate(time.Second)
}

func (x *lessor) find(id int64) *lease {
	if i := slices.IndexFunc(x.leases, func(l *lease) bool { return l.id == id }); i >= 0 {
		return x.leases[i]
	}
	return nil
}

// grant adds a lease of at least that many seconds.
func (x *lessor) grant(n *raft.Node, id, seconds int64) *lease {
	l := &lease{id: id, ttl: max(time.Duration(seconds)*time.Second, LeastTTL(x.config))}
	x.begin(n, l, l.ttl)
	x.leases = append(x.leases, l)
	if x.resting {
		x.wait(n)
	}
	return l
}

// now is what the clock shows by which leases are counted.
func (x *lessor) now(n *raft.Node) time.Duration {
	if x.counts == WallClock {
		return n.Server().Now(clock.Wall)
	}
	return n.Server().Now(clock.Monotonic)
}

// begin lets a lease last that long from now on.
func (x *lessor) begin(n *raft.Node, l *lease, d time.Duration) {
	l.expiry = x.now(n) + d
	l.due = n.Server().Now(clock.Wall) + d
}

// over tells whether a leader that looks at its leases sees that l is over.
func (x *lessor) over(n *raft.Node, l *lease) bool {
	if x.counts == WallQueue {
		wall := n.Server().Now(clock.Wall)
		if wall < l.due {
			return false
		}
		l.due = wall + lookAgain
	}
	return x.now(n) >= l.expiry
}

// revoke takes a lease away and tells who waits for that.
func (x *lessor) revoke(id int64) {
	if l := x.find(id); l != nil {
		for _, reply := range l.waiting {
			reply(keptAlive{})
		}
	}
	x.leases = slices.DeleteFunc(x.leases, func(l *lease) bool { return l.id == id })
}

// Lead gives every lease its whole TTL, and an election timeout more. It is a method of
// raft.Leader.
func (x *lessor) Lead(n *raft.Node) {
	x.doubtful = false
	for _, l := range x.leases {
		x.begin(n, l, l.ttl+x.config.Election)
		l.revoking = false
	}
	x.wait(n)
}

// Follow ends the counting. Who waits for a revocation hears nothing, and asks again. It
// is a method of raft.Leader.
func (x *lessor) Follow(*raft.Node) {
	x.alarm.Cancel()
	x.resting = false
	for _, l := range x.leases {
		l.waiting = nil
	}
}

// wait sets the alarm for the next look: at multiples of checkEvery of the node's
// monotonic clock.
func (x *lessor) wait(n *raft.Node) {
	x.resting = x.Idle()
	if x.resting {
		return
	}
	x.due = n.Server().Now(clock.Monotonic).Truncate(checkEvery) + checkEvery
	x.alarm = n.Server().Machine().SetAlarm(clock.Monotonic, x.due, func() { x.check(n) })
}

// check proposes to revoke what is over, as far as this leader knows. One that has a
// successor may have missed keepalives (server.go: revokeExpiredLeases).
func (x *lessor) check(n *raft.Node) {
	if n.Server().Now(clock.Monotonic)-x.due > still {
		x.doubtful = true
		n.Read(func() { x.doubtful = false })
	}
	for _, l := range slices.Clone(x.leases) { // what is proposed may be done at once
		if !l.revoking && x.over(n, l) {
			l.revoking = true
			x.sure(n, func() {
				if n.Leads() {
					n.Propose(revokeLease{lease: l.id}, nil)
				}
			})
		}
	}
	x.wait(n)
}

// sure goes on at once on a leader that can tell by itself that it still leads. One that
// has stood still, or whose disk keeps it from hearing of a successor, first hears from a
// majority.
func (x *lessor) sure(n *raft.Node, then func()) {
	if x.doubtful || n.Stuck() > still {
		n.Read(then)
		return
	}
	then()
}

// keepAlive prolongs a lease, on a leader.
func (x *lessor) keepAlive(n *raft.Node, id int64, reply func(any)) {
	switch l := x.find(id); {
	case !n.Leads(): // not any more: it hears nothing, and asks again
	case l == nil:
		reply(keptAlive{})
	case x.now(n) >= l.expiry:
		l.waiting = append(l.waiting, reply)
	default:
		x.begin(n, l, l.ttl)
		reply(keptAlive{int64(l.ttl / time.Second)})
	}
}
