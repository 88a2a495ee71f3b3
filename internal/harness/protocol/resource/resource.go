// Package resource connects user programs to the simulated store that a lock
// protects. It speaks HTTP, for every host, and a few Redis commands.
package resource

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/httpwire"
	"locksim/models"
	"locksim/models/redis"
	"locksim/sim"
)

// defaultStore is the resource that serves the HTTP hosts that name no machine.
const defaultStore = "doc"

// internalError is an injected 500 in a timeline.
const internalError = "error 500"

// injectedStatuses holds the status for each kind of injected error but the usual 503.
var injectedStatuses = map[fault.Mode]int{fault.Internal: http.StatusInternalServerError, fault.Denied: http.StatusForbidden}

var httpRequest = regexp.MustCompile(`^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (/|http)`)

// Protocol is the protocol of resources.
type Protocol struct{}

// Env implements [protocol.Protocol].
func (Protocol) Env(*sim.World) []string { return nil }

// Connect implements [protocol.Protocol].
func (Protocol) Connect(client protocol.Client, to protocol.Address, first []byte) protocol.Conn {
	w := client.Process().World()
	c := &conn{client: client, server: store(w, to.Host), host: to.Host, port: to.Port, state: stateOf(w)}
	switch {
	case c.server != nil && to.Port == "6379":
		c.parse = c.parseRESP
	case httpRequest.Match(first):
		if c.parse = c.parseHTTP; c.server == nil {
			c.server = store(w, defaultStore)
		}
	}
	if c.server == nil || c.parse == nil {
		return nil
	}
	c.stream = client.Process().Dial(c.server)
	return c
}

// store returns the server with a name, unless there is none or it speaks another protocol.
func store(w *sim.World, name string) *sim.Server {
	m := w.Machine(name)
	if m == nil || m.Server() == nil {
		return nil
	}
	if _, isRedis := m.Server().Handler().(*redis.Node); isRedis {
		return nil
	}
	if _, onDemand := m.Server().Handler().(protocol.OnDemandServer); onDemand {
		return nil
	}
	return m.Server()
}

// state is what all connections of a run share.
type state struct {
	// versions holds the version of each object that each client has read and not yet written.
	versions map[reader]version
	// readWith is the set of the arguments of reads.
	readWith map[argument]bool
	// written is the set of the families of the paths of writes.
	written map[string]bool
	// metadata holds the headers that come with each object.
	metadata map[string]http.Header
	// lastDate is the latest Last-Modified under [protocol.DistinctDates].
	lastDate time.Duration
	// plain is the set of the objects that were last written without the API of S3.
	plain map[string]bool
	// redisKeys holds the key that each host is asked for, and idempotent the request of each idempotency key.
	redisKeys, idempotent declared.Scopes
	// ports holds the port through which each object was first used.
	ports declared.Scopes
	// lastPorts holds those of its latest read and write.
	lastPorts map[access]string
	// endpoints holds the host through which each object of S3 was first used.
	endpoints declared.Scopes
	// unwrittenReads holds each client's reads at each host, since its last write there, of paths that no copy writes.
	unwrittenReads map[reader][]*evidence.Request
	// lastRejected holds each client's last write that has got an injected error.
	lastRejected map[string]*call
	// keyedAt holds when each idempotency key was first sent, by anyone and by each client.
	keyedAt map[reader]time.Duration
	// failedPosts holds the last POST of each client to each object, if that got an injected error.
	failedPosts map[reader]*call
	// lastKeyed holds the last request with each idempotency key.
	lastKeyed map[string]*evidence.Request
	objects   map[string]*objectLog
	// keyOwners holds the last sender of each idempotency key.
	keyOwners map[string]credentials
	// receipts counts those of each client.
	receipts map[string]int
	// digests holds the digest for each object and opaque tag.
	digests map[string]string
}

func stateOf(w *sim.World) *state {
	s := sim.PerRun[state](w)
	if s.versions == nil {
		*s = state{versions: map[reader]version{}, readWith: map[argument]bool{}, metadata: map[string]http.Header{},
			plain:   map[string]bool{},
			written: map[string]bool{}, keyedAt: map[reader]time.Duration{}, lastPorts: map[access]string{}, failedPosts: map[reader]*call{},
			lastKeyed: map[string]*evidence.Request{}, objects: map[string]*objectLog{},
			unwrittenReads: map[reader][]*evidence.Request{}, lastRejected: map[string]*call{},
			receipts: map[string]int{}, digests: map[string]string{}, keyOwners: map[string]credentials{}}
	}
	return s
}

type reader struct{ client, object string }

type access struct {
	object   string
	readOnly bool
}

type version struct {
	number         int64
	hold           *evidence.Hold
	mayBeTruncated bool
}

// call is one parsed request.
type call struct {
	text string
	// http is nil for a Redis command. The next seven fields are about it.
	http           *http.Request
	idempotencyKey string
	// api is the result of [opaqueAPI].
	api string
	// closes means that the connection ends after the response.
	closes bool
	// metadata is that of the object when it was read.
	metadata http.Header
	// isOpaque means that the ETag in its reply is no digest.
	isOpaque bool
	// repeats is that of its [objectLog] when it is served.
	repeats int
	// keyStatus is the result of [conn.keyStatus] for a read.
	keyStatus int
	// receipt is nil unless the call is for S3, and its copy has [exactReplies].
	receipt *receipt
	// write.Object is the object, or empty for a call that needs no server.
	write    models.WriteRequest
	readOnly bool
	redisKey string
	// hasOptions means that it is a SET with more than a key and a value.
	hasOptions bool
	// format turns a models.Object or models.Written into the reply. It is given
	// nil for an injected error, and for a call that needs no server.
	format func(answer any) string

	// request is nil for a call that needs no server.
	request *evidence.Request
}

// anyVersion in If-Match requires only that the object exists (RFC 9110, 13.1.1).
const anyVersion = "*"

// condition names the header that guards a write, since one line often creates an object with one and updates it with another.
func (x *call) condition() string {
	switch {
	case x.write.IfNoneMatch:
		return " If-None-Match"
	case x.write.IfMatch != "":
		return " If-Match"
	}
	return ""
}

type conn struct {
	client protocol.Client
	server *sim.Server
	stream *sim.Conn
	host   string
	port   string
	state  *state
	// parse takes the next complete call from partial, or returns nil.
	parse   func() *call
	partial []byte
	// requests takes over partial on a connection that speaks HTTP.
	requests httpwire.Reader
	// caller wrote the first byte of partial.
	caller  guest.Caller
	pending []*call
	inbox   protocol.Inbox
	// previous is its last HTTP request, or nil.
	previous *evidence.Request
}

func (c *conn) Write(data []byte, from guest.Caller) error {
	if c.inbox.Err == io.EOF {
		return guest.ErrBrokenPipe
	}
	if len(c.partial) == 0 {
		c.caller = from
	}
	c.partial = append(c.partial, data...)
	for next := c.parse(); next != nil; next = c.parse() {
		if c.pending = append(c.pending, next); next.write.Object != "" {
			c.send(next)
		}
	}
	if c.inbox.Err != nil {
		return guest.ErrBrokenPipe
	}
	return nil
}

// describe returns a call with the beginning of its query, unless that is only a signature.
func (x *call) describe() string {
	if x.http == nil || x.http.URL.RawQuery == "" || x.write.Strict {
		return x.text
	}
	return fmt.Sprintf("%s?%.60s", x.text, x.http.URL.RawQuery)
}

func (c *conn) send(x *call) {
	p, name, object := c.client.Process(), c.server.Name(), x.write.Object
	r := &evidence.Request{Server: name, Service: name, Text: x.describe(), Fence: x.write.Token,
		Shape: evidence.Family(x.text) + x.condition(), Caller: c.caller}
	if c.hasClaims(x) {
		r.Keys = []string{keyOf(object)}
		if x.readOnly { // An acquire, a renewal and a release all begin with the same GET.
			r.Shape += " " + r.Origin()
		}
	}
	if x.condition() != "" {
		r.Excerpt = r.Text + x.condition()
	}
	x.request = r
	c.checkInput(x)
	c.translateTag(x)
	c.learnNames(x)
	rejected := c.client.Sending(r)
	c.checkUnwritten(x)
	c.checkRetry(x, rejected)
	c.checkSequence(x, rejected)
	if rejected {
		// The error takes a round trip, like any other reply.
		c.transmit(&sim.Observed{Body: models.ReadRequest{Object: object}, Served: func() { c.client.Executed(r) }})
		r.Reply, r.Failed = "error 503", true
		if status, ok := injectedStatuses[c.client.RejectsAs(name)]; ok && x.http != nil {
			r.Reply, x.format = fmt.Sprint("error ", status), func(any) string { return x.httpResponse(refusal{status}) }
		}
		return
	}
	step, message := "read", &sim.Observed{Body: models.ReadRequest{Object: object, Token: x.write.Token}}
	if !x.readOnly {
		step, message.Body = "write", c.attribute(x)
	}
	message.Served = func() { c.served(x) }
	p.Begin(step)
	c.transmit(message)
	p.End(step)
}

func (c *conn) transmit(message *sim.Observed) {
	if c.client.Process().Write(c.stream, message) != nil {
		c.inbox.Err = guest.ErrReset
	}
}

// attribute adds the grant and the version that a write is based on.
func (c *conn) attribute(x *call) models.WriteRequest {
	write, r := x.write, x.request
	write.Mark, write.Base = r.Client, -1
	if !c.isData(x) {
		return write
	}
	if hold := c.client.Writer(r); hold != nil {
		if write.Grant = hold.Grant; len(hold.Claims) > 0 {
			write.Mark = hold.Claims[0].Value
		}
	}
	// What was read under an earlier hold belongs to an earlier job.
	id := reader{r.Client, write.Object}
	if read, ok := c.state.versions[id]; ok && x.api == "" && (read.hold == nil || r.Hold == nil || read.hold == r.Hold) {
		write.Base = read.number
	}
	delete(c.state.versions, id)
	return write
}

// keyOf keeps an object apart from a lock key with the same name.
func keyOf(object string) string { return "http://" + object }

// served runs on the server, after it has handled a call.
func (c *conn) served(x *call) {
	r, object := x.request, x.write.Object
	effect := evidence.Effect{Kind: evidence.Read, Key: keyOf(object), Blind: !x.readOnly, Recorded: true}
	if x.http != nil {
		effect.Field, effect.API = x.http.URL.Path, x.api
	}
	written := c.lastWrite()
	switch {
	case x.readOnly:
		r.Reply, x.metadata = "OK", c.state.metadata[object]
		x.isOpaque, x.repeats, x.keyStatus = c.isOpaque(x), c.logOf(x).repeats, c.keyStatus(x)
		if x.keyStatus != 0 {
			r.Reply = "refused"
		}
		r.SignedRead, r.Missed = x.write.Strict, c.logOf(x).value == nil
		c.logOf(x).missed[r.Client] = r.SignedRead && r.Missed
		if r.Missed {
			r.Items, effect.Absent = "not found", c.hasClaims(x)
		}
		c.checkMissing(x)
		if c.state.plain[object] || x.metadata == nil && !x.write.Strict { // The first run may find no object yet.
			x.metadata = c.headersOfPlainRead(x.metadata)
		}
	case written != nil && written.Outcome != history.OK:
		r.Reply = "refused"
		behaviours.CheckIf(x.write.Strict && x.condition() != "", declared.Use{Client: c.client, Request: r}, conflictInS3)
		c.checkMissing(x)
	default:
		r.Reply = "OK"
		if x.isUnchecked(written) {
			r.Reply += " (only --store if-match checks" + x.condition() + ")"
		}
		effect.Kind, effect.Data = evidence.Write, c.isData(x)
		effect.Value, effect.IdempotencyKey = x.write.Value, x.idempotencyKey
		effect.Appends, effect.Deletes = x.http != nil && x.http.Method == http.MethodPost, x.write.Delete
		effect.Conditional = x.write.IfMatch != "" && x.write.IfMatch != anyVersion || x.write.IfNoneMatch
		effect.Declared = effect.Data && object == c.server.Name()
		if x.http != nil && c.client.Role() == protocol.Subject {
			c.logOf(x).written = x
		}
		c.state.plain[object], r.Uploads = !x.write.Strict, x.write.Strict && !x.write.Delete
		c.noteTag(x)
		c.noteSwap(x)
		if x.write.Strict {
			c.storeMetadata(x)
		} else {
			c.state.metadata[object] = c.plainMetadata(x)
		}
	}
	c.completeReceipt(x)
	r.Effects = []evidence.Effect{effect}
	if effect.Kind == evidence.Write {
		c.recordChange(x, effect.Conditional && !x.isUnchecked(written))
	}
	c.client.Executed(r)
}

// isUnchecked reports whether the store has ignored the condition of a write, given the result of [conn.lastWrite].
func (x *call) isUnchecked(written *history.Event) bool {
	return x.condition() != "" && written != nil && written.Why == "" && !x.write.Strict
}

// lastWrite returns the write that the server has just recorded, or nil. A store with a gap records it later.
func (c *conn) lastWrite() *history.Event {
	w := c.server.World()
	events := w.History().Events
	for i := len(events) - 1; i >= 0 && events[i].Because == w.Because(); i-- {
		if events[i].Kind == history.Write {
			return &events[i]
		}
	}
	return nil
}

// answered reports whether the next reply, or the end of the connection, has arrived.
func (c *conn) answered() bool { return c.answersLocally() || c.stream.Readable() }

func (c *conn) answersLocally() bool { return len(c.pending) > 0 && c.pending[0].request == nil }

func (c *conn) Stream() *sim.Conn { return c.stream }

func (c *conn) Readable() bool { return c.inbox.Ready() || c.answered() }

func (c *conn) Read(buffer []byte) (int, error) {
	if !c.inbox.Ready() && c.answered() {
		c.receive()
	}
	return c.inbox.Read(buffer)
}

func (c *conn) receive() {
	var answer any
	if !c.answersLocally() {
		var err error
		if answer, err = c.client.Process().Read(c.stream); err != nil {
			c.inbox.Err = protocol.ReadError(err)
			return
		}
	}
	x := c.pending[0]
	if x.request != nil {
		if c.client.Received(x.request); x.request.Failed {
			answer = nil
		}
	}
	if object, ok := answer.(models.Object); ok && x.keyStatus == 0 {
		hasBody := x.http != nil && x.http.Method == http.MethodGet
		read := version{object.Version, x.request.Hold, hasBody && mayBeTruncated(object.Value)}
		c.state.versions[reader{x.request.Client, x.write.Object}] = read
	}
	c.pending, c.inbox.Data = c.pending[1:], []byte(x.format(answer))
	if x.closes { // The client may read up to the end (RFC 9112, 9.6).
		c.Close()
		c.inbox.Err = io.EOF
	}
}

func (c *conn) Close() {
	c.client.Process().Hangup(c.stream)
	for _, x := range c.pending {
		if x.request != nil {
			c.client.Abandoned(x.request)
		}
	}
	c.pending, c.inbox.Err = nil, guest.ErrReset
}
