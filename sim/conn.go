package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrClosed is the error of a call on a connection that the process's own kernel
// knew to be closed: nothing was sent.
var ErrClosed = errors.New("connection closed")

// Conn is a connection of a process to a server, as TCP makes one. It stands until
// an end closes it, the process at an end is gone, or a fault resets it.
//
// The kernels of the two machines keep it, not the code that uses it. So a process
// that is stopped keeps its connections, and each end learns of the other's end by
// itself: the server's handler is told ([ConnHandler]), the process notices when
// it next uses the connection.
//
// Opening one takes no time of its own: the first request does it.
type Conn struct {
	client *Machine
	server *Server
	state  connState // of the server's end
	era    int32     // how often the server had crashed when it accepted
	cut    bool      // the kernel at the client's end knows that it is closed
	stream stream

	timeouts  Timeouts
	keepalive keepalive
}

type connState uint8

const (
	connNew connState = iota
	connOpen
	connClosed
)

// ConnHandler is a handler that keeps something for each connection, and is told
// when one of them has ended. A crash ends them all; of that it is not told.
type ConnHandler interface {
	Handler
	Disconnected(s *Server, c *Conn)
}

// frame is a request on a connection.
type frame struct {
	conn  *Conn
	body  any
	piece int32 // its number, from 1, among the pieces of one direction of a stream; 0 for no piece
}

// Label is that of what it carries.
func (f *frame) Label() string {
	if n, ok := f.body.(named); ok {
		return n.Label()
	}
	return ""
}

// Dial makes a connection of p's to a server.
func (p *Process) Dial(to *Server) *Conn {
	c := &Conn{client: p.m, server: to}
	if !p.gone() {
		p.m.conns = append(p.m.conns, c)
	}
	return c
}

// Hangup closes a connection of p's. The server is told a hop later, or by a
// retransmission if a partition ends within 51 s.
func (p *Process) Hangup(c *Conn) {
	if !p.gone() {
		p.m.hangUp(c)
	}
}

// CallOn is [Call] on a connection. Where p's kernel knows that the connection is
// closed, it is ErrClosed at once, and nothing was sent; where the server has
// closed it and p's kernel has not heard of that, ErrReset.
func CallOn[R any](p *Process, c *Conn, body any, timeout time.Duration) (R, error) {
	var none R
	if c.cut && !p.gone() {
		return none, fmt.Errorf("%s: %w", c.server.Name(), ErrClosed)
	}
	t := p.Send(c.server, &frame{conn: c, body: body})
	if t != (Ticket{}) {
		p.w.calls[t.slot].conn = c
	}
	reply, err := p.Await(t, timeout)
	if err != nil {
		return none, fmt.Errorf("%s: %w", c.server.Name(), err)
	}
	return answerOf[R](p, c.server, reply), nil
}

// Conn is the connection that the request came on; nil for none.
func (r Request) Conn() *Conn { return r.conn }

// Client is the name of the process at the other end.
func (c *Conn) Client() string { return c.client.name }

// Server is the server that it leads to.
func (c *Conn) Server() *Server { return c.server }

// Close closes the connection at the server's end. The kernel at the other end is
// told as by [Process.Hangup].
func (c *Conn) Close() {
	if c.state != connOpen {
		return
	}
	c.state = connClosed
	c.server.m.w.whisper(c.server.m, event{kind: evClosed, to: c.client, body: c})
	c.watch()
}

// reset answers a piece for a connection that the kernel of from does not know. Unlike a close,
// it is sent only once.
func (w *World) reset(from, to *Machine, c *Conn) {
	e := event{kind: evClosed, to: to, body: c, left: -1}
	if at, verdict, _ := w.route(from, &e); verdict.kind != drop && !w.over {
		w.carry(at, verdict, e, w.cause)
	}
}

// Alive tells whether the kernel at the client's end answers a probe (TCP keepalive): that
// the connection stands. It does so for a process that is stopped, as by a garbage
// collection or a signal; not where the machine is suspended or cut off. A probe and its
// answer take no time.
func (c *Conn) Alive() bool {
	return c.client.ReachableFrom(c.server.m) && !c.cut && !c.client.Dead()
}

// ReachableFrom reports whether the machine would answer a probe from another one: it is not
// suspended, and no partition separates the two. The state of its process does not matter.
func (m *Machine) ReachableFrom(other *Machine) bool {
	return m.asleep == 0 && m.w.reaches(other, m) && m.w.reaches(m, other)
}

// reaches tells whether a rule keeps the kernel of a machine from another's.
func (w *World) reaches(from, to *Machine) bool {
	verdict, _ := w.rule(from, &event{kind: evClosed, to: to})
	return verdict.kind != drop
}

// ResetConns resets the connections of a process to a server: at both ends at
// once, what is under way on them is lost. It returns how many there were.
func (w *World) ResetConns(process, server string) int {
	m := w.Machine(process)
	conns := m.connsTo(server)
	for _, c := range conns {
		m.closed(c)
		w.schedule(w.Now(), event{kind: evClosed, to: c.server.m, from: m, body: c})
	}
	return len(conns)
}

// ResetClientEnds is [World.ResetConns] at the process's end only, as by a proxy. The server
// still gets what [Process.Write] has sent, and then sees the connection close.
func (w *World) ResetClientEnds(process, server string) int {
	m := w.Machine(process)
	conns := m.connsTo(server)
	for _, c := range conns {
		m.hangUp(c)
	}
	return len(conns)
}

func (m *Machine) connsTo(server string) []*Conn {
	return slices.DeleteFunc(slices.Clone(m.conns), func(c *Conn) bool { return c.server.m.name != server || c.cut })
}

// accept lets a request in on the connection, if that stands.
func (c *Conn) accept() bool {
	lives := c.server.m.lives
	if c.state == connNew {
		c.state, c.era = connOpen, lives
	}
	return c.state == connOpen && c.era == lives
}

// hangUp closes a connection at the end of m, a client.
func (m *Machine) hangUp(c *Conn) {
	if c.cut {
		return
	}
	c.stream.graceful = true
	m.closed(c)
	m.w.whisper(m, event{kind: evClosed, to: c.server.m, body: c})
}

// closed takes in at a client's end that a connection is closed: who waits for an
// answer on it gets none.
func (m *Machine) closed(c *Conn) {
	c.cut = true
	m.conns = slices.DeleteFunc(m.conns, func(x *Conn) bool { return x == c })
	if c.stream.reader != nil {
		m.w.schedule(m.w.Now(), event{kind: evReply, to: m, body: &frame{conn: c}})
	}
	for i := range m.w.calls {
		if x := &m.w.calls[i]; x.open && !x.done && x.conn == c {
			m.w.schedule(m.w.Now(), event{kind: evReply, to: m, call: Ticket{uint32(i), x.gen}, body: failure{ErrReset}})
		}
	}
}

// disconnected takes in, at either end, that the other has closed a connection.
func (m *Machine) disconnected(e *event) {
	c := e.body.(*Conn)
	switch {
	case m == c.client:
		if !c.cut { // the kernel's work: it needs no running process
			m.closed(c)
		}
	case m.frozen > 0:
		m.due = append(m.due, *e)
	case c.stream.graceful && c.stream.up.taken < c.stream.up.sent:
		c.stream.earlyClose = new(*e)
	default:
		stood := c.state == connOpen && c.era == m.lives && !m.server.down
		c.state = connClosed
		c.watch()
		if h, ok := m.server.handler.(ConnHandler); ok && stood {
			h.Disconnected(m.server, c)
		}
	}
}
