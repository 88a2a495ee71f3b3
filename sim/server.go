package sim

import (
	"fmt"
	"strings"
	"time"

	"locksim/clock"
	"locksim/history"
)

// Handler is what a server does. It handles one request at a time, to
// completion, at one instant; what it needs later it schedules with
// [Server.After] or [Machine.SetAlarm], or it keeps the request and replies to
// it later.
type Handler interface {
	Serve(s *Server, r Request)
}

// Server is a handler on a machine of its own.
type Server struct {
	m       *Machine
	handler Handler
	// Local servers are reached without the network: messages to and from them
	// take no time and cannot be lost. An ideal lock service is one.
	local      bool
	down       bool
	silent     bool // down, and nothing answers for it
	beforeStep func()
}

// Server puts up a server called name.
func (w *World) Server(name string, h Handler) *Server {
	m := w.machine(name)
	m.server = &Server{m: m, handler: h}
	return m.server
}

// LocalServer puts up a server that is reached without the network: messages to
// and from it take no time.
func (w *World) LocalServer(name string, h Handler) *Server {
	s := w.Server(name, h)
	s.local = true
	return s
}

// Local tells whether the server is reached without the network.
func (s *Server) Local() bool { return s.local }

func (m *Machine) local() bool { return m.server != nil && m.server.local }

// Name is the server's name.
func (s *Server) Name() string { return s.m.name }

// Machine is what the server runs on.
func (s *Server) Machine() *Machine { return s.m }

// Handler is what the server does.
func (s *Server) Handler() Handler { return s.handler }

// World is where s lives.
func (s *Server) World() *World { return s.m.w }

// Now is what clock k of the server shows.
func (s *Server) Now(k clock.Kind) time.Duration { return s.m.Read(k) }

// After lets f happen when d has passed on clock k of the server.
func (s *Server) After(k clock.Kind, d time.Duration, f func()) Alarm {
	return s.m.SetAlarm(k, later(s.Now(k), d), f)
}

// BeforeStep lets f happen each time just before the server's wall clock is set, while the
// server is at work. What it does by itself all the time need not be an event of its own then:
// f makes up for it.
func (s *Server) BeforeStep(f func()) { s.beforeStep = f }

// Record adds a fact about the server to the history: e.Who becomes its name. It panics
// where e is the doing of a client that Peer does not name: the client would be blamed.
func (s *Server) Record(e history.Event) {
	e.Who = s.m.name
	if e.Peer == "" && byClient(&e) {
		panic(fmt.Sprintf("server %s recorded %q of %q without Peer: want the client whose request did it", e.Who, strings.TrimSpace(e.Kind.String()+" "+e.Why), e.Lock))
	}
	s.m.w.Record(e)
}

// byClient tells whether e is what a client's request did.
func byClient(e *history.Event) bool {
	switch e.Kind {
	case history.Freed:
		return e.Why == history.FreedDeleted || e.Why == history.FreedOverwritten || e.Why == history.FreedOutdated
	case history.Prolonged, history.Strayed, history.Write, history.Effect:
		return true
	}
	return false
}

// Request is one message to a server. A handler may keep it and reply later.
type Request struct {
	// Body is what the client sent.
	Body any
	s    *Server
	from *Machine
	call Ticket
	era  int32
	conn *Conn
}

// From is the name of the process that sent the request.
func (r Request) From() string { return r.from.name }

// Reply answers the request. A server that has crashed since it came answers
// nothing, and whoever has stopped waiting hears nothing.
func (r Request) Reply(body any) {
	switch {
	case r.s.down, r.era != r.s.m.lives, r.conn != nil && r.conn.state == connClosed:
		return
	case r.call == (Ticket{}):
		if r.conn != nil {
			r.conn.Push(body)
		}
		return
	}
	r.s.m.w.transmit(r.s.m, event{kind: evReply, to: r.from, call: r.call, body: body})
}

// Forward sends body to another server; nobody waits for an answer. Replication
// is made of it.
func (s *Server) Forward(to *Server, body any) {
	s.m.w.transmit(s.m, event{kind: evRequest, to: to.m, body: body})
}

// PassOn lets another server answer the request. That one takes this server for who asked
// ([Request.From]), and its answer, or that its connection is refused or reset, comes back
// through this server. So who asked need not reach the other. What is lost between the two
// stays lost.
func (r Request) PassOn(to *Server) {
	w := r.s.m.w
	t := w.openCall(nil, to)
	w.calls[t.slot].asked = &r
	w.transmit(r.s.m, event{kind: evRequest, to: to.m, call: t, body: r.Body})
}

// passBack hands the answer to a request that was passed on to who asked.
func (m *Machine) passBack(e *event, asked *Request) {
	if m.frozen > 0 {
		m.due = append(m.due, *e)
		return
	}
	m.w.closeCall(e.call.slot)
	body := e.body
	if f, ok := body.(failure); ok {
		body = failure{fmt.Errorf("%s: %w", e.from.name, f.err)}
	}
	asked.Reply(body)
}

// Reaches tells whether the network lets anything pass from the server to another.
func (s *Server) Reaches(to *Server) bool { return s.m.w.reaches(s.m, to.m) }

// Whisper sends body to another server, as Forward does, but the history says
// nothing of it, nor of its loss. It is for what the servers of a group tell each
// other all the time, such as heartbeats: they would bury everything else. What
// comes of it (a leader is elected) is a fact to be recorded.
func (s *Server) Whisper(to *Server, body any) {
	s.m.w.whisper(s.m, event{kind: evRequest, to: to.m, body: body})
}

func (m *Machine) request(e *event) {
	if f, ok := e.body.(*frame); ok && f.piece > 0 {
		m.written(e, f)
		return
	}
	s := m.server
	var c *call // nil when nobody waits for the answer any more
	if e.call != (Ticket{}) && m.w.calls[e.call.slot].gen == e.call.gen {
		c = &m.w.calls[e.call.slot]
	}
	if s.down {
		if s.silent || e.call == (Ticket{}) {
			m.missed(e)
			return
		}
		err := ErrRefused
		if c != nil && (c.begun || c.conn != nil && c.conn.state != connNew) { // a copy of it came before the crash, or its connection did
			err = ErrReset
		}
		m.fail(e, err)
		return
	}
	// A request that was under way during a crash is lost with its connection, even
	// when the server is back by now.
	if e.era != m.lives {
		m.missed(e)
		return
	}
	if m.frozen > 0 {
		m.due = append(m.due, *e)
		return
	}
	if c != nil {
		c.begun = true
	}
	r := Request{Body: e.body, s: s, from: e.from, call: e.call, era: e.era}
	if f, ok := e.body.(*frame); ok {
		r.Body, r.conn = f.body, f.conn
		if !r.conn.accept() {
			m.fail(e, ErrReset)
			return
		}
	}
	s.serve(r)
}

func (s *Server) serve(r Request) {
	if o, ok := r.Body.(*Observed); ok {
		r.Body = o.Body
		s.handler.Serve(s, r)
		o.Served()
		return
	}
	s.handler.Serve(s, r)
}

// Observed wraps the body of a request, so that code outside the simulation
// learns when the server has handled it. The server sees only Body.
type Observed struct {
	Body   interface{ Label() string }
	Served func()
}

// Label is that of the body.
func (o *Observed) Label() string { return o.Body.Label() }

// missed records that a request has reached nobody, since the server was down, or has been since it
// was sent. Of whispers there is no record.
func (m *Machine) missed(e *event) {
	if e.left < 0 {
		return
	}
	sent := m.w.history.Events[e.left]
	m.w.Record(history.Event{Kind: history.Drop, Verb: sent.Verb, Who: sent.Who, Peer: sent.Peer, Value: sent.Value, Why: "down"})
}

// fail is the answer of the server's kernel to a request that its process never
// sees.
func (m *Machine) fail(e *event, err error) {
	m.w.transmit(m, event{kind: evReply, to: e.from, call: e.call, body: failure{err}})
}

// Crash stops the server. With silent, nothing answers in its place, as after a
// loss of power; otherwise its machine resets every open connection and refuses
// new ones, as when only the process was killed.
func (s *Server) Crash(silent bool) {
	s.down, s.silent = true, silent
	s.m.crash()
	s.m.w.watchConns()
	if silent {
		return
	}
	w := s.m.w
	for _, m := range w.machines {
		for _, c := range m.conns {
			if c.server == s && c.stream.reader != nil {
				c.Close()
			}
		}
	}
	for i := range w.calls {
		c := &w.calls[i]
		if c.open && !c.done && c.to == s {
			w.transmit(s.m, event{kind: evReply, to: c.from(), call: Ticket{uint32(i), c.gen}, body: failure{ErrReset}})
		}
	}
}

// Start brings a crashed server back.
func (s *Server) Start() { s.down, s.silent = false, false }

// Lives is how often the server has crashed. A connection to it from an earlier life is
// broken, which a client learns with the next thing that it sends on it.
func (s *Server) Lives() int { return int(s.m.lives) }

// Down tells whether the server has crashed and is not back.
func (s *Server) Down() bool { return s.down }
