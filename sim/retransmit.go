package sim

import (
	"time"

	"locksim/internal/base/tcp"
)

// backlog is what one end of a connection has to send again. One timer serves all of it.
type backlog struct {
	// lost holds pieces and the close, in the order of their loss. The timer runs while it is not empty.
	lost []event
	// rto is the latest wait. It is 0 until a loss, and again when the peer has made progress.
	rto time.Duration
	// since is the time of the first loss. It is valid while rto is not 0.
	since time.Duration
}

// retransmit schedules a lost event to be sent again, if it belongs to a stream or ends a connection.
func (w *World) retransmit(e event) {
	c, _ := e.body.(*Conn)
	if f, ok := e.body.(*frame); ok && f.piece > 0 {
		c = f.conn
	}
	if c == nil {
		return
	}
	b := c.backlogOf(e.from)
	if b.lost = append(b.lost, e); len(b.lost) > 1 {
		return
	}
	switch {
	case b.rto > 0:
		b.rto = min(2*b.rto, tcp.MaxRTO)
	case c.state == connNew:
		b.rto, b.since = tcp.InitialRTO, w.Now()
	default:
		b.rto, b.since = tcp.MinRTO, w.Now()
	}
	wait := b.rto
	if e.from == c.client && c.timeouts.User > 0 {
		wait = min(wait, b.since+c.timeouts.User-w.Now())
	}
	w.In(wait, func() { c.retry(e.from) })
}

func (c *Conn) backlogOf(end *Machine) *backlog {
	if end == c.client {
		return &c.stream.up.backlog
	}
	return &c.stream.down.backlog
}

// retry sends the backlog of one end again, or gives the connection up.
func (c *Conn) retry(end *Machine) {
	w, b := end.w, c.backlogOf(end)
	lost := b.lost
	b.lost = nil
	if c.forgottenBy(end) {
		return
	}
	if b.rto > 0 && w.Now()-b.since >= c.retryLimit(end) {
		c.giveUp(end)
		return
	}
	for _, e := range lost {
		if e.kind == evClosed {
			w.whisper(end, e)
		} else {
			w.transmit(end, e)
		}
	}
}

// forgottenBy reports whether the kernel at one end has nothing left to send. The kernel of a
// server whose process has crashed still delivers its close.
func (c *Conn) forgottenBy(end *Machine) bool {
	if end == c.client {
		return c.stream.abandoned
	}
	return c.server.silent || c.era != end.lives && c.state != connClosed
}

func (c *Conn) retryLimit(end *Machine) time.Duration {
	switch {
	case end == c.client && c.timeouts.User > 0:
		return c.timeouts.User
	case end == c.client && c.cut, end != c.client && c.state == connClosed:
		return tcp.OrphanLimit
	}
	return tcp.OpenLimit
}

// giveUp ends a connection at one end. The peer learns of it only when it next sends or probes.
func (c *Conn) giveUp(end *Machine) {
	w := end.w
	if end != c.client {
		c.stream.graceful = false // The server no longer waits for missing pieces.
		w.schedule(w.Now(), event{kind: evClosed, to: end, from: end, body: c})
		return
	}
	if c.stream.abandoned = true; !c.cut {
		c.stream.timedOut = true
		end.closed(c)
	}
}
