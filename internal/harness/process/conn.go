package process

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

const (
	// tlsHandshake is the first byte that a TLS client sends.
	tlsHandshake = 0x16
	// refusalDelay is a round trip. Without it, a client that reconnects at once would keep time from passing.
	refusalDelay = 2 * time.Millisecond
)

// optionalDaemon matches the sockets of the system's daemons that keep no data of a program, and that a container lacks too.
// Behaviour cannot tell them from a store: a program may shrug off the failure of either.
var optionalDaemon = regexp.MustCompile(`^(/dev/log|(/var)?/run/(syslog|(uuidd|nscd|systemd/(journal|userdb))/[^/]+|systemd/notify))$`)

// conn is a connection whose protocol is chosen at its first write.
type conn struct {
	host *host
	// client is who the protocol reports to.
	client  protocol.Client
	address string
	to      protocol.Address
	socket  evidence.Socket
	// served is nil until a protocol or a listener of the process has taken the connection.
	served guest.Conn
	// refused means that nothing serves it, and down that the program can know that.
	refused, down bool
	// heldBack counts the replies that keep it from delivering anything.
	heldBack int
	// roundTrip is how long each reply is held back.
	roundTrip time.Duration
	// options is nil until the program sets one.
	options map[guest.SocketOption]int
}

func (h *host) Dial(address string) guest.Socket {
	if h.program.Setup {
		return h.dialForSetup(address)
	}
	if h.program.Check {
		return h.dial(address, inspector{&stagehand{host: h}})
	}
	return h.dial(address, h)
}

func (h *host) dial(address string, client protocol.Client) *conn {
	c := &conn{host: h, client: client, address: address, to: protocol.Address{Host: address}}
	h.sockets++
	c.socket = evidence.Socket{Number: h.sockets, Dialed: h.p.World().Now()}
	if name, port, err := net.SplitHostPort(address); err == nil { // Otherwise it is a Unix socket.
		c.to = protocol.Address{Host: name, Port: port}
	}
	if c.served = h.loopback(c.to); c.served != nil {
		return c
	}
	for _, p := range protocols {
		if greeter, speaksFirst := p.(protocol.Greeter); speaksFirst {
			if served := greeter.Greet(client, c.to); served != nil {
				c.served = served
				return c
			}
		}
	}
	if server, greets := greetingServers[usualPlace(c.to)]; greets {
		c.refuse(server, guest.Caller{})
	}
	return c
}

// refuse treats a server that is not simulated as one that is down.
func (c *conn) refuse(server otherServer, from guest.Caller) {
	c.refused, c.host.log.WantedServer = true, cmp.Or(c.host.log.WantedServer, usualPlaces[usualPlace(c.to)])
	need := guest.Need{What: "the connection to " + c.address + " (" + server.name + ")", Remedy: server.remedy, Name: c.address}
	if optionalDaemon.MatchString(c.address) {
		need.Kind, need.What = guest.Setting, "the system daemon at "+c.address
	}
	c.host.Lacks(need, from)
	c.host.after(refusalDelay, func() { c.down = true })
}

func (c *conn) connect(first []byte, from guest.Caller) {
	if c.served = c.host.loopback(c.to); c.served != nil { // Another thread may have been about to listen.
		return
	}
	if first[0] == tlsHandshake {
		c.refuse(otherServer{"TLS", "turn TLS off for the test"}, from)
		return
	}
	for _, p := range protocols {
		if served := p.Connect(c.client, c.to, first); served != nil {
			c.served = served
			c.applyOptions()
			return
		}
		if optional, ok := p.(protocol.Optional); ok && optional.Recognizes(c.to, first) {
			name, flag := optional.Server()
			c.refuse(otherServer{name, "use " + flag}, from)
			return
		}
	}
	c.refuse(cmp.Or(otherServers[c.to.Port], otherServer{name: "unknown protocol"}), from)
}

func (c *conn) Write(data []byte, from guest.Caller) error {
	if len(data) == 0 {
		return nil
	}
	if c.served == nil && !c.refused {
		c.connect(data, from)
	}
	if c.refused { // The next read reports it.
		return nil
	}
	c.host.writing = c
	return c.served.Write(data, from)
}

func (c *conn) Readable() bool {
	return c.down || c.served != nil && c.heldBack == 0 && c.served.Readable()
}

func (c *conn) Read(buffer []byte) (int, error) {
	switch {
	case c.down:
		return 0, guest.ErrRefused
	case c.served == nil || c.heldBack > 0:
		return 0, guest.ErrAgain
	}
	return c.served.Read(buffer)
}

func (c *conn) Close() {
	if c.served != nil {
		c.served.Close()
	}
}

// rejection says which requests a server answers with an injected error.
type rejection struct {
	next  bool
	until time.Duration
	mode  fault.Mode
	// shape is that of the first request to fail.
	shape string
}

// hits reports whether a request gets the error.
func (x *rejection) hits(r *evidence.Request) bool {
	if x.next {
		x.next, x.shape = false, r.Shape
		return true
	}
	return r.Sent.At < x.until && !r.Undemanding && (x.mode != fault.Alike || r.Shape == x.shape)
}

func (h *host) Reject(server string, duration time.Duration, mode fault.Mode) {
	h.rejections[server] = rejection{next: true, until: h.p.World().Now() + duration, mode: mode}
}

func (h *host) RejectsAs(server string) fault.Mode { return h.rejections[server].mode }

func (h *host) Process() *sim.Process   { return h.p }
func (h *host) Log() *evidence.Log      { return h.log }
func (h *host) Option(name string) bool { return slices.Contains(h.program.Protocol, name) }
func (h *host) Options() []string       { return h.program.Protocol }
func (h *host) IsLock(key string) bool  { return h.locks.isLockKey(key) }

func (h *host) CommandLine() []string { return append([]string{h.program.Path}, h.program.Args...) }

func (h *host) Role() protocol.Role {
	switch {
	case h.program.Setup:
		return protocol.Preparer
	case h.program.Check:
		return protocol.Checker
	}
	return protocol.Subject
}

func (h *host) Sending(r *evidence.Request) (rejected bool) {
	h.stopAtSecondTick(r)
	h.delaySending(r)
	h.p.Begin("request")
	r.Client = h.Name()
	h.locks.attributeResend(r)
	writing := h.writing
	h.feed(r)
	h.writing = writing
	if writing != nil {
		r.Socket = writing.socket
	}
	if h.program.Idle > 0 {
		h.idleness.inFlight = append(h.idleness.inFlight, r)
	}
	h.locks.sending(r)
	h.holdBack(r)
	if !h.locks.preludes[r] {
		h.log.Requests = append(h.log.Requests, r)
	}
	rule := h.rejections[r.Server]
	r.Injected = rule.hits(r)
	h.rejections[r.Server] = rule
	return r.Injected
}

func (h *host) Executed(r *evidence.Request) {
	r.Executed = h.now()
	h.holdBackStaged(r)
	h.locks.executed(r)
	h.noteFeeding(r)
	h.Committed(r)
}

func (h *host) Committed(r *evidence.Request) {
	h.recordData(r)
	declared.CheckUndo(h.p.World(), r, h.locks.isLockKey)
	declared.CheckLateWrite(h.p.World(), h, r)
}

func (h *host) Received(r *evidence.Request) {
	h.awaitHoldBack(r)
	h.p.Begin("reply")
	h.replies++
	r.ReplyNumber, r.Received = h.replies, h.now()
	h.locks.received(r)
	h.p.End("reply")
	if h.program.Idle > 0 && (h.program.IsWork(r) && !h.onlyPolls(r) || r.TakesJob(h.program.Jobs)) {
		h.noteWork()
	}
	h.noteReply(r)
}

func (h *host) Abandoned(r *evidence.Request) { r.Abandoned = h.now() }
