package raft

import (
	"time"

	"locksim/clock"
)

// Heartbeats keep a run from ever falling quiet, and make a day cost millions of events. A group whose replicas
// allow it therefore stops its timers while nothing depends on them, and starts them again when it is next used.
// A fault in between is noticed only then, which a slow failure detector would do too.

// idler is a [Replica] that can tell that it waits for no time to pass.
type idler interface{ Idle() bool }

// dormantAfter is how long a group goes on after its last use, so that what was under way can finish.
const dormantAfter = 5 * time.Second

// fallsDormant stops the timers of a healthy group that has nothing to do, and reports whether it has.
func (g *Group) fallsDormant(leader *Node) bool {
	if leader.server.World().Now()-g.used < dormantAfter {
		return false
	}
	for _, n := range g.nodes {
		if replica, mayIdle := n.replica.(idler); !mayIdle || !replica.Idle() || !n.keepsUpWith(leader) {
			return false
		}
	}
	for _, n := range g.nodes {
		n.timer.alarm.Cancel()
	}
	g.dormant = true
	return true
}

func (n *Node) keepsUpWith(leader *Node) bool {
	inTouch := n == leader || n.server.Now(clock.Monotonic)-n.timer.heard < n.group.config.Election
	return inTouch && !n.busy && n.leader == leader.id && n.term == leader.term && n.applied == leader.applied
}

// use notes that a node has something to do, and wakes its group.
func (n *Node) use() {
	g := n.group
	g.used = n.server.World().Now()
	if !g.dormant {
		return
	}
	g.dormant = false
	for _, member := range g.nodes {
		member.rest()
		member.arm()
	}
}
