package zookeeper

import (
	"cmp"
	"encoding/binary"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/raftconn"
	"locksim/models/raft"
)

const (
	// maxMessage is jute.maxbuffer. The server closes the connection over a longer one.
	maxMessage = 1<<20 - 1
	// password is that of every session.
	password = "locksim-password"
)

type conn struct {
	*raftconn.Conn
	ensemble *ensemble
	// partial is the beginning of an incomplete message, and caller wrote its first byte.
	partial []byte
	caller  guest.Caller
	// greeted means that the client has sent its handshake.
	greeted bool
	// isSpent means that it has sent a four-letter command instead, after which the server reads nothing.
	isSpent bool
	// unsortsQueues means that it has the option unsortedQueues.
	unsortsQueues bool
	// hasLongIDs means that it has the option longIDs.
	hasLongIDs bool

	// The remaining fields belong to the server's end.

	// session is the model's number of the session, or 0 before the handshake.
	session int64
	// queue holds the requests that have arrived. The server takes them in order, and is at the first.
	queue   []func()
	watches []watch
}

func (c *conn) member() *member { return c.ensemble.member(c.Node, c.Now) }

func (c *conn) Write(data []byte, from guest.Caller) error {
	if c.isSpent {
		return nil
	}
	if len(c.partial) == 0 {
		c.caller = from
	}
	c.partial = append(c.partial, data...)
	for len(c.partial) >= 4 && c.Inbox.Err == nil {
		length := binary.BigEndian.Uint32(c.partial)
		switch {
		case length > maxMessage && !c.greeted:
			c.runCommand(string(c.partial[:4]))
		case length > maxMessage:
			c.Close()
		case len(c.partial) < 4+int(length):
			return nil
		default:
			message := &reader{rest: c.partial[4 : 4+length]}
			c.partial = c.partial[4+length:]
			c.dispatch(message)
			c.caller = from
		}
	}
	return nil
}

func (c *conn) dispatch(message *reader) {
	if !c.greeted {
		c.greeted = true
		c.greet(message)
		return
	}
	xid := message.int32()
	op := decode(opcode(message.int32()), message)
	switch {
	case message.malformed:
		c.Refuse("a malformed request to ZooKeeper")
	case !operations.Check(c.use(nil), op.code.name()):
		c.enqueue(nil, func() { c.answer(nil, xid, op, result{code: errUnimplemented}) })
	default:
		r, from := c.ensemble.describe(c, op), c.caller
		c.ensemble.noteWithdrawal(c, op)
		c.checkOptions(r, op)
		c.enqueue(r, func() { c.serve(r, xid, op, from) })
	}
}

// enqueue sends a request, which is nil for one that leaves no evidence. Serve runs on the node in its turn.
// A server that cannot serve has no error to send, so an injected one ends the connection.
func (c *conn) enqueue(r *evidence.Request, serve func()) {
	if r != nil && c.Begin(r) {
		serve = func() { c.drop(r) }
	}
	c.Send("request", func() {
		if c.queue = append(c.queue, serve); len(c.queue) == 1 {
			serve()
		}
	})
}

// proceed turns to the next request. Those of a client that has gone away are still executed.
func (c *conn) proceed() {
	if len(c.queue) == 0 {
		return
	}
	if c.queue = c.queue[1:]; len(c.queue) > 0 {
		c.queue[0]()
	}
}

// drop ends the connection at the server, instead of executing a request.
func (c *conn) drop(r *evidence.Request) {
	if r != nil && !r.Executed.Happened() {
		r.Reply, r.Failed = "connection loss", true
		c.Client.Executed(r)
	}
	c.queue = nil
	c.Stream().Close()
}

// greet opens or resumes a session.
func (c *conn) greet(message *reader) {
	_, zxid, timeout := message.int32(), message.int64(), time.Duration(message.int32())*time.Millisecond
	id, proof := message.int64(), message.text()
	if message.malformed { // A client that is closed while it reconnects may send its close first.
		behaviours.Check(c.everywhere(), earlyRequest)
		c.Close()
		return
	}
	if len(message.rest) > 0 && message.flag() { // Old clients send no such flag.
		options.Check(c.everywhere(), "read-only mode")
	}
	r, session := &evidence.Request{Text: "open session", Caller: c.caller, Handshake: true}, int64(0)
	if id != 0 {
		if session = c.ensemble.ids.session(id); proof != password || session <= 0 {
			session = -1 // No such session exists.
		}
		r.Text, r.Keys, r.Caller = "resume session", c.ensemble.sessions[session].Locks(), c.ensemble.onBehalfOf(session)
	}
	r.Shape = r.Text
	admitted := func(granted int64, timeout time.Duration) {
		c.session = granted
		if id == 0 && granted != 0 && c.hasLongIDs {
			c.giveLongID()
		}
		c.ensemble.recordHandshake(c, r, session, timeout)
		c.Client.Executed(r)
		proof := password
		if granted == 0 {
			proof = string(make([]byte, len(password)))
		}
		c.send(r, record(nil).int32(0).int32(int32(timeout.Milliseconds())).int64(c.ensemble.ids.of(granted)).text(proof).flag(false))
		if granted == 0 {
			c.drop(nil)
			return
		}
		c.member().conns = append(c.member().conns, c)
		c.checkConnections()
		if c.Stream().Open() {
			c.ensemble.owners[granted] = c
		}
		c.proceed()
	}
	seen := zxid % epoch
	c.enqueue(r, func() { c.member().Connect(c.Node, r.Client, session, seen, timeout, admitted, func() { c.drop(r) }) })
}

func (c *conn) serve(r *evidence.Request, xid int32, op operation, from guest.Caller) {
	m := c.member()
	// A write that arrives after its session has moved on is refused ("SessionMovedException" in the Programmer's Guide).
	hasMoved := op.code.isReplicated() && cmp.Or(c.ensemble.owners[c.session], c) != c
	if hasMoved || !m.Touch(c.Node, c.session) {
		c.drop(r)
		return
	}
	if !op.code.isReplicated() {
		outcome := c.read(m.tree, op, from)
		c.record(m, r, op, outcome, nil)
		c.answer(r, xid, op, outcome)
		return
	}
	stamper := c.Node
	if c.Client.Option(leadersStamps) {
		stamper = cmp.Or(c.Node.Leader(), c.Node)
	}
	now := (protocol.Epoch + stamper.Server().Now(clock.Wall)).Milliseconds()
	c.Node.Propose(raftconn.Command(func(n *raft.Node, e raft.Entry) any {
		each := c.ensemble.member(n, c.Now)
		if e.First && op.mayDrawToken() && c.Client.Option(protocol.LongerVersions) {
			c.ensemble.zxids.lengthenFor(c.session)
		}
		t := transaction{tree: each.tree, zxid: c.ensemble.zxids.of(e.Index), time: now,
			session: c.session, id: c.ensemble.ids.of(c.session), firstNumber: protocol.FirstNumber(c.Client)}
		outcome := result{code: errSessionExpired}
		if each.HasSession(c.session) {
			outcome = t.apply(op)
		}
		if e.First {
			c.ensemble.writes[t.zxid] = r
			c.record(each, r, op, outcome, t.changes)
		}
		each.notify(t.changes) // A client sees the events of its own write before the reply.
		if each == m {
			c.view().noteReply(r, op.code, t.zxid)
			c.answer(r, xid, op, outcome)
		}
		if op.code == opClose {
			each.CloseSession(c.session, e.Index)
		}
		return nil
	}), nil)
}

func (c *conn) record(m *member, r *evidence.Request, op operation, outcome result, changes []change) {
	if r != nil {
		r.Reply = op.summarize(outcome)
		c.checkPermissions(r, m.tree, op)
		c.checkFreshness(r, m.tree, op)
		c.checkLock(r, op)
		c.checkContainers(r, m.tree, op, outcome)
		c.checkFence(r, m.tree, op)
		c.checkOrder(r, m.tree, op, changes)
		c.noteStamps(r, op, outcome)
		c.checkValues(r, changes)
		c.checkBacklog(r, m.tree, op, changes)
		c.ensemble.record(c, m, r, op, outcome, changes)
		c.Client.Executed(r)
	}
}

func (c *conn) answer(r *evidence.Request, xid int32, op operation, outcome result) {
	reply := record(nil).int32(xid).int64(c.ensemble.zxids.of(c.Node.Applied())).int32(int32(outcome.code))
	if outcome.code == ok {
		reply = append(reply, op.encode(outcome)...)
	}
	c.send(r, reply)
	c.proceed()
}

func (c *conn) send(r *evidence.Request, message record) { c.Reply(r, func() { c.deliver(message) }) }

func (c *conn) deliver(message record) { c.Inbox.Data = record(c.Inbox.Data).text(string(message)) }
