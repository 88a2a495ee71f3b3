package sim

import "time"

// Timeouts are the socket options by which a client's kernel detects a dead connection.
// The zero value turns both mechanisms off.
type Timeouts struct {
	// Idle is the silence before the first keepalive probe (TCP_KEEPIDLE), or 0 for no probes.
	Idle time.Duration
	// Interval is the time between unanswered probes (TCP_KEEPINTVL). It must be positive if Idle is.
	Interval time.Duration
	// Probes is how many may go unanswered (TCP_KEEPCNT).
	Probes int
	// User is how long data or probes may go unanswered (TCP_USER_TIMEOUT). Unless it is 0,
	// it replaces both Probes and the limit on retransmissions.
	User time.Duration
}

// keepalive is the state of a client's probes. They are simulated only while they would fail,
// so that a healthy idle connection schedules no events and a run can come to rest.
type keepalive struct {
	// heard is when the client last had a sign of life from the server.
	heard time.Duration
	// unanswered counts the probes since then.
	unanswered int
	armed      bool
}

// SetTimeouts sets the options of the client's end. When one of them ends the
// connection, [Process.Read] fails with ErrTimeout.
func (c *Conn) SetTimeouts(t Timeouts) {
	c.timeouts = t
	c.hear()
	c.watch()
}

func (c *Conn) hear() { c.keepalive.heard, c.keepalive.unanswered = c.client.w.Now(), 0 }

// watchConns starts the probes that a new fault makes fail.
func (w *World) watchConns() {
	for _, m := range w.machines {
		for _, c := range m.conns {
			c.watch()
		}
	}
}

func (c *Conn) watch() {
	k, idle, w := &c.keepalive, c.timeouts.Idle, c.client.w
	if idle == 0 || k.armed || c.cut || c.serverReachable() && !c.lostByServer() {
		return
	}
	k.heard += (w.Now() - k.heard) / idle * idle // Every earlier probe was answered.
	k.armed = true
	w.At(k.heard+idle, c.probe)
}

func (c *Conn) serverReachable() bool { return !c.server.silent && c.server.m.ReachableFrom(c.client) }

// lostByServer reports whether the server's kernel would answer with a reset.
func (c *Conn) lostByServer() bool { return c.state != connNew && !c.Open() }

func (c *Conn) probe() {
	k, t, w := &c.keepalive, c.timeouts, c.client.w
	silence := w.Now() - k.heard
	switch {
	case c.cut || t.Idle == 0:
		k.armed = false
	case silence < t.Idle:
		w.At(k.heard+t.Idle, c.probe)
	case len(c.stream.up.lost) > 0 || c.client.asleep > 0: // A kernel that retransmits sends no probes.
		w.In(t.Idle, c.probe)
	case k.unanswered > 0 && t.User > 0 && silence >= t.User, t.User == 0 && k.unanswered >= t.Probes:
		c.giveUp(c.client)
	case !c.serverReachable():
		k.unanswered++
		w.In(t.Interval, c.probe)
	case c.lostByServer():
		c.client.closed(c)
	default:
		k.armed = false
		c.hear()
	}
}
