// Package zookeeper serves ZooKeeper's client protocol to user programs, on the Raft group and the sessions of
// the ZooKeeper model.
//
// A request passes through conn.go (order and consensus), operation.go (encoding) and tree.go (znodes). The
// ledger in claims.go then reports what it meant for the locks.
package zookeeper

import (
	"bytes"
	"strings"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/raftconn"
	"locksim/sim"
)

const (
	service    = "zookeeper"
	clientPort = "2181"
)

// Protocol is the client protocol of ZooKeeper 3.8.
type Protocol struct{}

// Env implements [protocol.Protocol].
func (Protocol) Env(w *sim.World) []string {
	var hosts []string
	for _, n := range raftconn.Nodes(w, service) {
		hosts = append(hosts, n.Name()+":"+clientPort)
	}
	if hosts == nil {
		return nil
	}
	return []string{"ZOOKEEPER_HOSTS=" + strings.Join(hosts, ",")}
}

// Server implements [protocol.Optional].
func (Protocol) Server() (name, flag string) { return "ZooKeeper", "--zookeeper" }

// Recognizes implements [protocol.Optional]. A handshake begins with its length, which depends on whether the
// client knows of read-only servers, and with the protocol's version.
func (Protocol) Recognizes(to protocol.Address, first []byte) bool {
	begins := func(length int32) bool { return bytes.HasPrefix(first, record(nil).int32(length).int32(0)) }
	return to.Port == clientPort || begins(44) || begins(45) || bytes.HasPrefix(first, []byte(statusCommand))
}

// Connect implements [protocol.Protocol].
func (p Protocol) Connect(client protocol.Client, to protocol.Address, first []byte) protocol.Conn {
	w := client.Process().World()
	nodes := raftconn.Nodes(w, service)
	if len(nodes) == 0 || !p.Recognizes(to, first) {
		return nil
	}
	c := &conn{Conn: raftconn.Dial(client, nodes, to), ensemble: sim.PerRun[ensemble](w)}
	if protocol.Refines(client, leadersStamps) {
		c.ensemble.zxids.beginEpoch(protocol.Skipped(client))
	}
	protocol.Refines(client, valueLocks)
	c.unsortsQueues = protocol.Refines(client, unsortedQueues)
	c.hasLongIDs = protocol.Refines(client, longIDs)
	return c
}
