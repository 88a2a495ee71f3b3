package postgres

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/sim"
)

// Protocol is PostgreSQL's wire protocol. It serves the runs that have a database.Postgres.
type Protocol struct{}

const location = role + ":" + role + "@" + machine + ":5432/" + machine + "?sslmode=disable"

// LongURL sets DATABASE_URL with the only scheme that SQLAlchemy knows.
const LongURL = "DATABASE_URL=postgresql://" + location

// Env implements [protocol.Protocol].
func (Protocol) Env(w *sim.World) []string {
	s := Product.ServerOf(w)
	if s == nil {
		return nil
	}
	env := []string{
		"DATABASE_URL=postgres://" + location,
		"PGHOST=" + machine, "PGPORT=5432", "PGDATABASE=" + machine, "PGUSER=" + role, "PGPASSWORD=" + role, "PGSSLMODE=disable",
	}
	if s.HasPeers() {
		env = append(env, "POSTGRES_URL=postgresql://"+location)
	}
	return env
}

// Connect implements [protocol.Protocol].
func (Protocol) Connect(client protocol.Client, to protocol.Address, first []byte) protocol.Conn {
	s := Product.ServerOf(client.Process().World())
	header := wire.Reader(first)
	length, code := header.Int32(), header.Int32()
	greets := length == len(first) && (code>>16 == wire.Version3>>16 || wire.CancelRequest <= code && code <= wire.GSSENCRequest)
	if s == nil || !greets && to.Port != "5432" {
		return nil
	}
	return &conn{Conn: s.Dial(client), server: s, client: client, address: to.Canonical(),
		statements: map[string]*prepared{}, portals: map[string]*portal{}}
}

// conn is the client's end of a connection. It groups messages into calls.
type conn struct {
	*sqldb.Conn
	server *sqldb.Server
	client protocol.Client
	// address, user and database are what the program has asked for.
	address, user, database string
	// started means that the startup message has been sent.
	started bool
	// wantsTLS means that the client has asked for TLS before that, in vain.
	wantsTLS bool
	// partial is the beginning of an incomplete message.
	partial []byte
	// current is the call that is being written, and unsent its buffered messages.
	current *sqldb.Call
	unsent  []byte
	// opening is the type of its first message.
	opening byte
	// statements and portals hold what the client has prepared and bound, by name.
	statements  map[string]*prepared
	portals     map[string]*portal
	transaction transaction
	// lastParse is the last call that has prepared a statement.
	lastParse *sqldb.Call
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

// Close names the need of a client that hangs up because it gets no TLS.
func (c *conn) Close() {
	if c.wantsTLS && !c.started {
		behaviours.Check(declared.Use{Client: c.client, Need: guest.Need{Remedy: "set sslmode to prefer or disable for the test"}}, requiredTLS)
	}
	c.Conn.Close()
}

// greet handles a message before the session. Every user and database name
// leads to the one database.
func (c *conn) greet(m wire.Message, from guest.Caller) error {
	body := wire.Reader(m.Body)
	code := body.Int32()
	switch code {
	case wire.SSLRequest, wire.GSSENCRequest:
		c.wantsTLS = code == wire.SSLRequest
		c.Answer([]byte("N"))
		return nil
	case wire.CancelRequest:
		return c.Cancel(body.Int32())
	}
	parameters, user := c.loginParameters(body)
	c.started = true
	c.add(wire.Startup(code, parameters...), from)
	c.current.User = user
	check(c.current, slices.Concat(loginInputs(parameters), c.schemaInputs().always, c.schemaInputs().byName["login "+c.user])...)
	behaviours.CheckIf(c.server.HasCrashed(), c.current.Use(), earlyLogin)
	return c.finishCall()
}

// add adds a message to the current call.
func (c *conn) add(m wire.Message, from guest.Caller) {
	if c.current == nil {
		purposes := map[byte]string{0: "connect", wire.Terminate: sqldb.Disconnect}
		c.current, c.opening = c.NewCall(cmp.Or(purposes[m.Type], "prepare"), from), m.Type
	}
	c.unsent = append(c.unsent, m.Bytes()...)
	switch body := wire.Reader(m.Body); m.Type {
	case wire.Query:
		c.addStatement(statement{sql: body.Text()})
	case wire.Parse:
		name := body.Text()
		c.statements[name], c.lastParse = &prepared{sql: body.Text(), parameters: body.Types()}, c.current
	case wire.Bind:
		own, name := body.Text(), body.Text()
		c.portals[own] = &portal{prepared: c.statementNamed(name), in: body.Formats(), values: body.Values(), out: body.Formats()}
		c.checkBinding(name)
	case wire.Describe:
		c.describe(body)
	case wire.Execute:
		c.execute(c.portalNamed(body.Text()))
	case wire.FunctionCall:
		check(c.current, input{behaviours, fastPath})
	}
}

func (c *conn) finishCall() error {
	err := c.send(true)
	c.current = nil
	return err
}

// stagedCalls is the option with which a late reply is the last one of its call. asyncpg waits for the description of a new
// statement before it executes that, so to hold back the first would delay the statement itself.
const stagedCalls = "postgres-staged-calls"

// send sends the buffered messages. Complete means that they end their call.
func (c *conn) send(complete bool) error {
	data := c.unsent
	if !complete && !c.current.Sent.Happened() {
		c.current.Staged = protocol.Refines(c.client, stagedCalls)
	}
	if c.unsent = nil; c.Announce(c.current) {
		data = c.reject(data, complete)
	}
	return c.Send(c.current, data)
}

// reject returns messages that make the real server fail in place of data, so
// that the transaction is aborted as after any other error.
func (c *conn) reject(data []byte, complete bool) []byte {
	const invalid = "injected error"
	if c.opening == 0 || c.opening == wire.Terminate {
		return data
	}
	switch c.current.Rejected = true; {
	case complete && c.current.Tokens.EndsTransaction():
		return wire.New(wire.Query, "ROLLBACK").Bytes()
	case c.opening == wire.Query || c.opening == wire.FunctionCall:
		return wire.New(wire.Query, invalid).Bytes()
	}
	// After a failed Parse, the server skips all messages up to the Sync.
	return append(wire.New(wire.Parse, invalid, invalid, "\x00").Bytes(), data...)
}

// statement is SQL with the values of its parameters.
type statement struct {
	sql        string
	parameters []string
}

var placeholder = regexp.MustCompile(`\$\d+`)

func (s statement) String() string {
	return placeholder.ReplaceAllStringFunc(strings.Join(strings.Fields(s.sql), " "), func(name string) string {
		if n, err := strconv.Atoi(name[1:]); err == nil && 1 <= n && n <= len(s.parameters) {
			return sqldb.Display(s.parameters[n-1])
		}
		return name
	})
}
