package amqp

import (
	"io"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// greeting stands for the bytes before the first frame, as if they were a method.
const greeting = "connection.greet"

// call is a command of a client's on its way through the broker.
type call struct {
	wire.Command
	request *evidence.Request
	// rejected means that a fault makes the broker fail it.
	rejected bool
	// oneWay means that the client expects no answer.
	oneWay bool
}

// input is one write of a client. It has no calls if it is a heartbeat, or a part of a large message.
type input struct {
	client protocol.Client
	calls  []*call
	// fails means that a fault makes the broker end the connection.
	fails bool
}

func (in input) Label() string {
	if len(in.calls) == 0 {
		return "heartbeat"
	}
	return in.calls[0].Name
}

// output is what the broker sends.
type output struct {
	name string
	data []byte
	// answers is the request that it completes, or nil.
	answers *evidence.Request
	// delivery is the record of a message that it pushes to a consumer, or nil.
	delivery *evidence.Request
	// last means that the broker closes the socket after it.
	last bool
}

func (out output) Label() string { return out.name }

// conn is the client's end of a connection.
type conn struct {
	client  protocol.Client
	stream  *sim.Conn
	inbox   protocol.Inbox
	decoder wire.Decoder
	greeted bool
	// confirming is the set of the channels on which a publish is answered.
	confirming map[int]bool
	// pending holds the requests whose answers the program has not read.
	pending []*evidence.Request
}

func (c *conn) Write(data []byte, from guest.Caller) error {
	var commands []wire.Command
	if !c.greeted {
		c.greeted, commands, data = true, []wire.Command{{Name: greeting}}, data[len(wire.Greeting):]
	}
	decoded, err := c.decoder.Decode(data)
	if err != nil {
		c.client.Log().AddUnsupported("malformed AMQP (" + err.Error() + ")")
		c.Close()
		c.inbox.Err = guest.ErrReset
		return guest.ErrBrokenPipe
	}
	in := input{client: c.client}
	for _, command := range append(commands, decoded...) {
		c.follow(command)
		x := &call{Command: command, request: describe(command, from), oneWay: c.isOneWay(command)}
		if isPublish(x.request) && !x.oneWay && c.client.Role() == protocol.Subject {
			behaviours.CheckIf(slices.ContainsFunc(c.pending, isPublish), declared.Use{Client: c.client, Service: machine}, joinedConfirms)
		}
		c.pending = append(c.pending, x.request)
		x.rejected = c.client.Sending(x.request)
		in.calls = append(in.calls, x)
	}
	if c.client.Process().Write(c.stream, in) != nil {
		c.abandon()
		return guest.ErrBrokenPipe
	}
	for _, x := range in.calls {
		if x.oneWay { // The program learns no more than that its write has returned.
			c.complete(x.request)
		}
	}
	return nil
}

func isPublish(r *evidence.Request) bool { return strings.HasPrefix(r.Text, "basic.publish") }

// follow notes the settings that matter at this end.
func (c *conn) follow(command wire.Command) {
	switch command.Name {
	case "confirm.select", "channel.open":
		c.confirming[command.Channel] = command.Name == "confirm.select"
	case "connection.tune-ok":
		c.client.SendsHeartbeats(time.Duration(command.Int("heartbeat")) * time.Second)
	}
}

func (c *conn) isOneWay(command wire.Command) bool {
	switch command.Name {
	case "basic.publish":
		return !c.confirming[command.Channel]
	case "basic.ack", "basic.nack", "basic.reject", "basic.cancel-ok", "connection.tune-ok", "connection.close-ok", "channel.close-ok":
		return true
	}
	return command.Is("no-wait")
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
		c.inbox.Err = protocol.ReadError(err)
		c.abandon()
		return
	}
	out := piece.(output)
	c.inbox.Data = out.data
	c.complete(out.answers)
	if out.delivery != nil {
		c.take(out.delivery)
	}
	if out.last {
		c.inbox.Err = io.EOF
		c.abandon()
	}
}

// take reports a delivery. Nobody has asked for it, so it is a request that is answered at once, when the program reads it.
func (c *conn) take(r *evidence.Request) {
	rejected := c.client.Sending(r)
	c.client.Executed(r)
	c.client.Received(r)
	if rejected && c.client.Process().Write(c.stream, input{client: c.client, fails: true}) != nil {
		c.abandon()
	}
}

func (c *conn) complete(r *evidence.Request) {
	if i := slices.Index(c.pending, r); i >= 0 {
		c.pending = slices.Delete(c.pending, i, i+1)
		c.client.Received(r)
	}
}

func (c *conn) abandon() {
	for _, r := range c.pending {
		if !r.Abandoned.Happened() {
			c.client.Abandoned(r)
		}
	}
	c.pending = nil
}

func (c *conn) Close() {
	c.client.Process().Hangup(c.stream)
	c.abandon()
}
