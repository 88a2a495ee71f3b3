package sim

import (
	"fmt"
	"time"

	"locksim/clock"
)

// stream is what the kernels at both ends keep of a connection that carries bytes, in pieces. As
// with TCP the other end gets each piece once, in the order in which they were written, and none
// as long as an earlier one is missing. One that is lost is sent again.
type stream struct {
	reader   *Process // at the client's end
	up, down half     // to the server, and back
	came     []event  // what the client has not read
	over     bool     // the client knows that no more will come
	// graceful means that the client closed the connection itself. As in TCP,
	// the server then receives all earlier pieces before it sees the close,
	// which waits in earlyClose if it overtook one.
	graceful   bool
	earlyClose *event
	// abandoned means that the client's kernel has given up without telling the
	// server, and timedOut that the process still had the connection open then.
	abandoned, timedOut bool
}

// half is one direction of a stream.
type half struct {
	sent  int32           // pieces
	taken int32           // pieces that the other end has got
	early map[int32]event // pieces that came before one that is still missing
	backlog
}

// take takes in a piece at the other end, and gives f what is complete up to there. A second copy
// of what was taken is never due again.
func (h *half) take(e *event, f func(event)) {
	if h.early == nil {
		h.early = map[int32]event{}
	}
	h.early[e.body.(*frame).piece] = *e
	for next, ok := h.early[h.taken+1]; ok; next, ok = h.early[h.taken+1] {
		h.taken++
		h.rto = 0
		delete(h.early, h.taken)
		f(next)
	}
}

// Write sends the next piece of the bytes that p writes on c, and returns without waiting. Where
// p's kernel knows that the connection is closed, it is ErrClosed, and nothing was sent. It is a
// step, "send".
func (p *Process) Write(c *Conn, piece any) error {
	if p.gone() {
		return nil
	}
	p.count()
	p.Step("send")
	if c.cut {
		return fmt.Errorf("%s: %w", c.server.Name(), ErrClosed)
	}
	c.stream.reader = p
	c.stream.up.sent++
	p.w.transmit(p.m, event{kind: evRequest, to: c.server.m, body: &frame{conn: c, body: piece, piece: c.stream.up.sent}})
	return nil
}

// Push sends the client the next piece, which may be an answer or not.
func (c *Conn) Push(piece any) {
	m := c.server.m
	if c.state != connOpen || c.era != m.lives {
		return
	}
	c.stream.down.sent++
	m.w.transmit(m, event{kind: evReply, to: c.client, body: &frame{conn: c, body: piece, piece: c.stream.down.sent}})
}

// written takes in a piece at the server's end.
func (m *Machine) written(e *event, f *frame) {
	switch c, s := f.conn, m.server; {
	case s.silent:
		m.w.retransmit(*e)
	case s.down, !c.accept():
		m.w.reset(m, c.client, c)
	case m.frozen > 0:
		m.due = append(m.due, *e)
	default:
		c.hear()
		c.stream.up.take(e, func(e event) {
			s.serve(Request{Body: e.body.(*frame).body, s: s, from: c.client, era: m.lives, conn: c})
		})
		if c.stream.earlyClose != nil {
			m.disconnected(c.stream.earlyClose)
		}
	}
}

// pushed takes in a piece at the client's end, or that there will be none (number 0). It returns
// the process that is to be resumed.
func (m *Machine) pushed(e *event, f *frame) *Process {
	s := &f.conn.stream
	if f.piece > 0 && s.abandoned {
		s.graceful = false // The missing pieces will never come.
		m.w.reset(m, f.conn.server.m, f.conn)
	}
	switch {
	case s.over, s.reader.held(e):
		return nil
	case f.piece == 0:
		s.over = true
	default:
		f.conn.hear()
		s.down.take(e, func(e event) { s.came = append(s.came, e) })
	}
	if s.reader.polls() {
		return s.reader
	}
	return nil
}

// Readable tells whether there is something to read on c, or the news that nothing will come.
func (c *Conn) Readable() bool { return c.ReadableAfter(0) }

// ReadableAfter tells whether c would still be readable without its next n pieces.
func (c *Conn) ReadableAfter(n int) bool { return len(c.stream.came) > n || c.stream.over }

// Read takes the next piece that the server has sent on c, which is [Conn.Readable]. Where nothing
// comes any more it is ErrReset, ErrTimeout if p's kernel has given up, or ErrRefused if the
// connection never stood. It is a step, "receive".
func (p *Process) Read(c *Conn) (any, error) {
	if p.gone() {
		return nil, ErrReset
	}
	p.Step("receive")
	if len(c.stream.came) == 0 {
		err := ErrReset
		if c.stream.timedOut {
			err = ErrTimeout
		} else if c.state == connNew && !c.stream.graceful { // What a graceful end has sent may still arrive.
			err = ErrRefused
		}
		return nil, fmt.Errorf("%s: %w", c.server.Name(), err)
	}
	e := c.stream.came[0]
	c.stream.came = c.stream.came[1:]
	p.reads(e.left)
	return e.body.(*frame).body, nil
}

// Poll waits until ready says so, which is asked whenever something has come for p; but no longer
// than timeout on p's monotonic clock. A negative timeout never is over. It is a step, "sleep".
func (p *Process) Poll(ready func() bool, timeout time.Duration) {
	if p.gone() {
		return
	}
	p.Step("sleep")
	if ready() {
		return
	}
	if timeout >= 0 {
		p.arm(clock.Monotonic, later(p.m.Read(clock.Monotonic), timeout))
	}
	p.ready = ready
	p.park()
	p.awake()
	p.ready = nil
}

// polls tells whether p is in Poll, and what it waits for is there.
func (p *Process) polls() bool { return p.state == stateWaiting && p.ready != nil && p.ready() }

// Answered tells whether the reply to t is there, or the news that there will be none: then
// [Process.Await] does not wait.
func (p *Process) Answered(t Ticket) bool {
	p.one[0] = t
	return p.replied(p.one[:]) >= 0
}

// Interrupt ends p's current [Process.Poll], if there is one, as a signal ends a
// system call. Unlike the other methods it may be called from outside p's body.
func (p *Process) Interrupt() {
	if p.state == stateWaiting && p.ready != nil {
		p.w.schedule(p.w.Now(), event{kind: evSignal, p: p, gen: p.gen})
	}
}

// Abort ends the run with an error that names p and the reason. It is for code
// that the simulation cannot go on running.
func (p *Process) Abort(reason string) { p.w.fail(p, reason) }

// Open reports whether the server's end of the connection is open.
func (c *Conn) Open() bool { return c.state == connOpen && c.era == c.server.m.lives }
