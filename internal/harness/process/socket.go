package process

import (
	"cmp"
	"time"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/sim"
)

// SetOption implements [guest.Socket].
func (c *conn) SetOption(option guest.SocketOption, value int) {
	if c.options == nil {
		c.options = map[guest.SocketOption]int{}
	}
	c.options[option] = max(value, 0)
	c.applyOptions()
}

// applyOptions passes the options to the simulated kernel, with the defaults of Linux.
func (c *conn) applyOptions() {
	served, remote := c.served.(protocol.Conn)
	if !remote || c.options == nil {
		return
	}
	timeouts := sim.Timeouts{User: time.Duration(c.options[guest.UserTimeout]) * time.Millisecond}
	if c.options[guest.KeepAlive] != 0 {
		timeouts.Idle = time.Duration(cmp.Or(c.options[guest.KeepIdle], 7200)) * time.Second
		timeouts.Interval = time.Duration(cmp.Or(c.options[guest.KeepInterval], 75)) * time.Second
		timeouts.Probes = cmp.Or(c.options[guest.KeepCount], 9)
	}
	served.Stream().SetTimeouts(timeouts)
}
