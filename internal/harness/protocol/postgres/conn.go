package postgres

import (
	"errors"
	"io"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/sim"
)

// Protocol is PostgreSQL's wire protocol. It serves the runs that have a database.Postgres.
type Protocol struct{}

// Env implements [protocol.Protocol].
func (Protocol) Env(w *sim.World) []string {
	if serverOf(w) == nil {
		return nil
	}
	return []string{
		"DATABASE_URL=postgres://" + role + ":" + role + "@" + machine + ":5432/" + machine + "?sslmode=disable",
		"PGHOST=" + machine, "PGPORT=5432", "PGDATABASE=" + machine, "PGUSER=" + role, "PGPASSWORD=" + role, "PGSSLMODE=disable",
	}
}

// Connect implements [protocol.Protocol].
func (Protocol) Connect(client protocol.Client, to protocol.Address, first []byte) protocol.Conn {
	s := serverOf(client.Process().World())
	header := wire.Reader(first)
	length, code := header.Int32(), header.Int32()
	greets := length == len(first) && (code>>16 == wire.Version3>>16 || wire.CancelRequest <= code && code <= wire.GSSENCRequest)
	if s == nil || !greets && to.Port != "5432" {
		return nil
	}
	return &conn{client: client, server: s, stream: client.Process().Dial(s.node), opened: s.now(),
		statements: map[string]string{}, portals: map[string]statement{}}
}

// input is a part of a call on its way to the server.
type input struct {
	call *call
	data []byte
}

func (in input) Label() string { return in.call.verb() }

// cancellation asks the server to cancel the statement of the session with that number.
type cancellation int

func (cancellation) Label() string { return "CANCEL" }

// output is what the server sends.
type output struct {
	data []byte
	// completed is the call whose reply ends here, or nil.
	completed *call
	closed    bool
}

// conn is the client's end of a connection. It groups messages into calls.
type conn struct {
	client protocol.Client
	server *server
	stream *sim.Conn
	opened evidence.Moment
	inbox  protocol.Inbox
	// started means that the startup message has been sent.
	started bool
	// partial is the beginning of an incomplete message.
	partial []byte
	// current is the call that is being written, and unsent its buffered messages.
	current *call
	unsent  []byte
	// pending holds the calls whose replies the program has not read.
	pending []*call
	// statements and portals hold what the client has prepared and bound, by name.
	statements map[string]string
	portals    map[string]statement
}

func (c *conn) Write(data []byte, from guest.Caller) error {
	c.partial = append(c.partial, data...)
	for !c.started {
		m, rest, ok := wire.NextUntyped(c.partial)
		if c.partial = rest; !ok {
			return nil
		}
		if err := c.greet(m, from); err != nil {
			return err
		}
	}
	flush := false
	for m, rest, ok := wire.Next(c.partial); ok; m, rest, ok = wire.Next(rest) {
		c.partial = rest
		c.add(m, from)
		switch m.Type {
		case wire.Flush:
			flush = true
		case wire.Query, wire.Sync, wire.FunctionCall, wire.Terminate:
			if err := c.finishCall(); err != nil {
				return err
			}
		}
	}
	if flush && c.current != nil {
		return c.send(false)
	}
	return nil
}

// greet handles a message before the session. Every user and database name
// leads to the one database.
func (c *conn) greet(m wire.Message, from guest.Caller) error {
	body := wire.Reader(m.Body)
	code := body.Int32()
	switch code {
	case wire.SSLRequest, wire.GSSENCRequest:
		c.inbox.Data = append(c.inbox.Data, 'N')
		return nil
	case wire.CancelRequest:
		return c.transmit(cancellation(body.Int32()))
	}
	parameters := []string{"user", role, "database", machine}
	for name := body.Text(); name != ""; name = body.Text() {
		if value := body.Text(); name != "user" && name != "database" {
			parameters = append(parameters, name, value)
		}
	}
	c.started = true
	c.add(wire.Startup(code, parameters...), from)
	return c.finishCall()
}

// add adds a message to the current call.
func (c *conn) add(m wire.Message, from guest.Caller) {
	if c.current == nil {
		c.current = newCall(c.client, m.Type, from, c.opened)
	}
	c.unsent = append(c.unsent, m.Bytes()...)
	switch body := wire.Reader(m.Body); m.Type {
	case wire.Query:
		c.current.add(statement{sql: body.Text()})
	case wire.Parse:
		name := body.Text()
		c.statements[name] = body.Text()
	case wire.Bind:
		portal, name := body.Text(), body.Text()
		body.Take(2 * body.Count()) // These are the formats of the parameters.
		c.portals[portal] = statement{c.statements[name], body.Values()}
	case wire.Execute:
		c.current.add(c.portals[body.Text()])
	}
}

func (c *conn) finishCall() error {
	err := c.send(true)
	c.current = nil
	return err
}

// send sends the buffered messages. Complete means that they end their call.
func (c *conn) send(complete bool) error {
	call, data := c.current, c.unsent
	c.unsent = nil
	if !call.Sent.Happened() {
		call.Keys = slices.Clone(c.server.lockKeys[call.identity])
		c.pending = append(c.pending, call)
		if c.client.Sending(call.Request) {
			data = call.reject(data, complete)
		}
	}
	return c.transmit(input{call, data})
}

func (c *conn) transmit(piece any) error {
	if c.client.Process().Write(c.stream, piece) == nil {
		return nil
	}
	if c.abandon(); c.closedByServer() && c.inbox.Err == nil {
		return nil
	}
	return guest.ErrBrokenPipe
}

// closedByServer reports whether the server's kernel has closed the connection.
// Unlike after a reset, a write then succeeds and a read finds the end of the
// stream. Drivers decide by this whether to reconnect silently.
func (c *conn) closedByServer() bool {
	x := c.server.sessionOf(c.stream)
	return x != nil && x.killed
}

func (c *conn) Stream() *sim.Conn { return c.stream }

func (c *conn) Readable() bool { return c.inbox.Ready() || c.stream.Readable() }

func (c *conn) Read(buffer []byte) (int, error) {
	for !c.inbox.Ready() && c.stream.Readable() {
		c.receive()
	}
	return c.inbox.Read(buffer)
}

func (c *conn) receive() {
	piece, err := c.client.Process().Read(c.stream)
	if err != nil {
		if c.inbox.Err = protocol.ReadError(err); errors.Is(err, sim.ErrReset) && c.closedByServer() {
			c.inbox.Err = io.EOF
		}
		c.abandon()
		return
	}
	out := piece.(output)
	c.inbox.Data = out.data
	if len(c.pending) > 0 && c.pending[0] == out.completed {
		c.pending = c.pending[1:]
		c.client.Received(out.completed.Request)
	}
	if out.closed {
		c.inbox.Err = io.EOF
		c.abandon()
	}
}

func (c *conn) abandon() {
	for _, call := range c.pending {
		c.client.Abandoned(call.Request)
	}
	c.pending = nil
}

func (c *conn) Close() {
	c.client.Process().Hangup(c.stream)
	c.abandon()
}
