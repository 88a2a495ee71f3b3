package mysql

import (
	"cmp"
	"path"
	"regexp"

	"locksim/internal/fault"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/simulator/database"
	"locksim/sim"
)

// Protocol is MySQL's wire protocol. It serves the runs that have a database.MySQL.
type Protocol struct{}

// Env implements [protocol.Protocol].
func (Protocol) Env(w *sim.World) []string {
	s := Product.ServerOf(w)
	if s == nil {
		return nil
	}
	address, name := machine+":"+port, s.Instance().(*instance).home
	url := "mysql://" + user + ":" + user + "@" + address + "/" + name
	var env []string
	if database.Find(w, database.PostgresName) == nil {
		env = append(env, "DATABASE_URL="+url)
	}
	if s.HasPeers() {
		env = append(env, "MYSQL_URL="+url)
	}
	return append(env, "MYSQL_DSN="+user+":"+user+"@tcp("+address+")/"+name,
		"MYSQL_HOST="+machine, "MYSQL_PORT="+port, "MYSQL_DATABASE="+name, "MYSQL_USER="+user, "MYSQL_PASSWORD="+user)
}

// Connect implements [protocol.Protocol]. A client of MySQL never speaks first.
func (Protocol) Connect(protocol.Client, protocol.Address, []byte) protocol.Conn { return nil }

// Greet implements [protocol.Greeter].
func (Protocol) Greet(client protocol.Client, to protocol.Address) protocol.Conn {
	s := Product.ServerOf(client.Process().World())
	if s == nil || !usualPort.MatchString(to.Port) && to.Host != machine && !isUsualSocket(to) {
		return nil
	}
	c := &conn{Conn: s.Dial(client), client: client, address: to.Canonical(), statements: map[uint64]*wire.Statement{}}
	c.Answer(wire.Greeting(s.Instance().(*instance).observer.greeting, uint32(c.ID())).Bytes())
	return c
}

// usualPort matches MySQL's port, and those to which projects move it so as not to clash with a local server.
var usualPort = regexp.MustCompile(`^(330[2-9]|\d330[67]|3306[1-9])$`)

// isUsualSocket reports whether an address is where the C client library goes for "localhost".
func isUsualSocket(to protocol.Address) bool {
	name := path.Base(to.Host)
	return to.Port == "" && (name == "mysql.sock" || name == "mysqld.sock")
}

// conn is the client's end of a connection. Each packet that it is given is a call.
type conn struct {
	*sqldb.Conn
	client   protocol.Client
	loggedIn bool
	// address is what the program has dialed.
	address string
	// partial is the beginning of an incomplete packet.
	partial []byte
	// statements holds what the client has prepared, by ID. The server's end adds to it.
	statements map[uint64]*wire.Statement
	// prepared counts the open ones by their kind.
	prepared map[string]int
}

// command is the Detail of a call.
type command struct {
	// code is 0 for a login.
	code byte
	// sql is the statement that it prepares or executes.
	sql string
	// numbers holds a literal for each parameter: the first digits of a number, or else an empty string.
	numbers    []string
	address    string
	statements map[uint64]*wire.Statement
}

var purposes = map[byte]string{
	0: "connect", wire.Quit: sqldb.Disconnect, wire.InitDB: "use", wire.Query: "query", wire.Ping: "ping", wire.Prepare: "prepare",
	wire.Execute: "execute", wire.SendLongData: "send", wire.CloseStatement: "close", wire.ResetStatement: "reset",
	wire.SetOption: "set", wire.Fetch: "fetch", wire.ResetConnection: "reset",
}

func (c *conn) Write(data []byte, from guest.Caller) error {
	c.partial = append(c.partial, data...)
	for p, rest, ok := wire.Next(c.partial); ok; p, rest, ok = wire.Next(rest) {
		c.partial = rest
		call, served := c.describe(p, from)
		if !served {
			return guest.ErrBrokenPipe
		}
		// Only a statement can fail by injection, and only a query can time out.
		call.Rejected = c.Announce(call) && len(call.Tokens) > 0 && (call.RejectedAs != fault.Timeout || call.Tokens.Has("select", "table"))
		if err := c.Send(call, p.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// describe returns the call for a packet, and whether that can be served.
func (c *conn) describe(p wire.Packet, from guest.Caller) (call *sqldb.Call, served bool) {
	body, x := wire.Reader(p.Body), &command{address: c.address, statements: c.statements}
	if c.loggedIn {
		x.code = cmp.Or(byte(body.Int(1)), 0xff)
	} else if c.loggedIn = true; wire.ParseLogin(body).Capabilities&wire.SSL != 0 {
		return nil, behaviours.Check(declared.Use{Client: c.client}, "TLS in MySQL")
	}
	call = c.NewCall(purposes[x.code], from)
	switch call.Detail = x; x.code {
	case wire.Query:
		x.sql = string(body)
		addStatement(call, x.sql, nil)
		call.Ranked = dialect.Ranked(x.sql, nil)
	case wire.Prepare:
		x.sql = string(body)
		behaviours.CheckIf(c.countPrepared(x.sql, 1) >= leakedFrom, call.UseOfServer(), leakedStatement)
	case wire.CloseStatement:
		if s := c.statements[body.Int(4)]; s != nil {
			c.countPrepared(s.SQL, -1)
		}
	case wire.ResetConnection:
		clear(c.prepared)
	case wire.Execute:
		if s := c.statements[body.Int(4)]; s != nil {
			x.sql = s.SQL
			arguments := s.Arguments(body)
			x.numbers = onlyNumbers(s.Types, arguments)
			addStatement(call, s.SQL, displayed(arguments))
			call.Ranked = dialect.Ranked(s.SQL, x.numbers)
		}
	case wire.SendLongData:
		if s := c.statements[body.Int(4)]; s != nil {
			position := int(body.Int(2))
			s.Streamed[position] += string(body)
		}
	}
	if len(p.Body) == wire.MaxBody {
		return nil, behaviours.Check(call.Use(), "a packet of 16 MB in MySQL")
	}
	return call, admit(call, x)
}

// leakedFrom is how many statements of one kind count as a leak. A program may well have a few that differ in a constant.
const leakedFrom = 4

// countPrepared changes and returns the number of open statements that differ from one at most in their values.
func (c *conn) countPrepared(sql string, by int) int {
	if c.prepared == nil {
		c.prepared = map[string]int{}
	}
	kind := dialect.Split(sql).String()
	c.prepared[kind] += by
	return c.prepared[kind]
}

func addStatement(call *sqldb.Call, sql string, values []string) {
	filled := dialect.Fill(sql, values)
	call.Add(sql, filled)
	call.Zoned = dialect.SplitZoned(sql)
	call.Tries = call.Tokens.Has("get_lock", "is_free_lock", "is_used_lock") && dialect.TriesLock(filled)
}

func displayed(values []string) []string {
	for i, value := range values {
		values[i] = sqldb.Display(value)
	}
	return values
}

var digits = regexp.MustCompile(`\d+`)

// onlyNumbers returns the value of [command.numbers].
func onlyNumbers(types []wire.Type, arguments []string) []string {
	literals := make([]string, len(types))
	for i, t := range types {
		literals[i] = "''"
		if t.IsNumber() {
			literals[i] = cmp.Or(digits.FindString(arguments[i]), "0")
		}
	}
	return literals
}
