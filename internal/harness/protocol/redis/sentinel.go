package redis

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/harness/guest"
	"locksim/sim"
)

const switchChannel = "+switch-master"

// sentinel is the state of a connection that a program uses as one to Sentinel.
// Sentinels have no machines of their own: the current primary answers for them.
// After a failover such a connection announces the new primary and breaks, so
// that the client reconnects without waiting for a timeout.
type sentinel struct{ used, subscribed, resp3 bool }

// monitored is the name under which the programs of a run ask for their primary.
type monitored struct{ name string }

func (c *conn) observeSentinel(args []string) {
	switch name := strings.ToUpper(args[0]); {
	case name == "HELLO" && len(args) > 1:
		c.sentinel.resp3 = args[1] == "3"
	case name == "SUBSCRIBE" && slices.Contains(args, switchChannel):
		c.sentinel.used, c.sentinel.subscribed = true, true
	case name == "SENTINEL":
		if c.sentinel.used = true; len(args) > 2 {
			sim.PerRun[monitored](c.client.Process().World()).name = args[2]
		}
	}
}

func (c *conn) missedFailover() bool {
	return c.sentinel.used && c.inbox.Err == nil && c.stream.Server() != c.endpoint.Server()
}

func (c *conn) followFailover() {
	if !c.missedFailover() {
		return
	}
	if c.sentinel.subscribed {
		name := sim.PerRun[monitored](c.client.Process().World()).name
		change := fmt.Sprintf("%s %s 6379 %s 6379", name, c.stream.Server().Name(), c.endpoint.Server().Name())
		c.inbox.Data = append(c.inbox.Data, resp.Push(c.sentinel.resp3, resp.Strings("message", switchChannel, change))...)
	}
	c.inbox.Err = guest.ErrReset
	c.Close()
}
