package zookeeper

import (
	"fmt"
	"io"
)

// statusCommand is the one four-letter command that a server answers unless 4lw.commands.whitelist allows more. Some clients send
// it before each handshake, to learn the version.
const statusCommand = "srvr"

// runCommand answers a four-letter command, and ends the connection as a real server does.
func (c *conn) runCommand(name string) {
	c.partial, c.isSpent = nil, true
	if !commands.Check(c.use(nil), name) {
		c.Close()
		return
	}
	c.enqueue(nil, func() {
		status := c.status()
		c.Reply(nil, func() { c.Inbox.Data, c.Inbox.Err = []byte(status), io.EOF })
		c.drop(nil)
	})
}

func (c *conn) status() string {
	mode := "follower"
	switch c.Node.Leader() {
	case nil:
		return "This ZooKeeper instance is not currently serving requests\n"
	case c.Node:
		mode = "leader"
	}
	return fmt.Sprintf("Zookeeper version: 3.8.0-locksim, built on 2022-02-25 08:49 UTC\n"+
		"Latency min/avg/max: 0/0.0/0\nReceived: 0\nSent: 0\nConnections: 0\nOutstanding: 0\nZxid: %#x\nMode: %s\nNode count: %d\n",
		c.ensemble.zxids.of(c.Node.Applied()), mode, len(c.member().tree))
}
