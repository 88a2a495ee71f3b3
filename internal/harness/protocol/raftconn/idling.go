package raftconn

import (
	"locksim/internal/harness/protocol"
	"locksim/models/raft"
)

// idling is the protocol option with which etcd and Kubernetes stop their heartbeats while they are unused. Without it, no run lasts
// for the day that shows a lock to be permanent.
const idling = "idle-cluster"

// AllowIdling tells a node that it may do so, unless the run is a saved one without that option.
func (c *Conn) AllowIdling(n *raft.Node) {
	if protocol.Refines(c.Client, idling) {
		n.Replica().(interface{ AllowIdling() }).AllowIdling()
	}
}
