// Package amqptest is an AMQP client for tests, over a real or a simulated connection.
package amqptest

import (
	"errors"
	"io"
	"time"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/testing/guesttest"
)

// Ended is the name of what a client receives once its connection has ended, or has been silent for too long.
const Ended = "(ended)"

// Client is one connection.
type Client struct {
	conn io.ReadWriter
	// Channel is the one that it sends on.
	Channel int
	wire.Decoder
	// Handshake holds the server's answers while the connection was opened.
	Handshake []wire.Command
	// Err is why the connection has ended.
	Err    error
	unread []wire.Command
}

// Open opens a connection, and channel 1. A heartbeat of 0 seconds turns them off; the client never sends any.
func Open(conn io.ReadWriter, heartbeat int) *Client {
	c := &Client{conn: conn}
	c.Write([]byte(wire.Greeting))
	properties := wire.Table{"capabilities": wire.Table{"consumer_cancel_notify": wire.True}.Value()}
	login := wire.Fields{"properties": properties, "mechanism": "PLAIN", "response": "\x00guest\x00guest", "locale": "en_US"}
	c.Handshake = append(c.Handshake, c.Receive(), c.Call("connection.start-ok", login))
	c.Send("connection.tune-ok", wire.Fields{"channel-max": 2047, "frame-max": wire.MaxFrame, "heartbeat": heartbeat})
	c.Handshake = append(c.Handshake, c.Call("connection.open", wire.Fields{"vhost": "/"}))
	c.Channel = 1
	c.Handshake = append(c.Handshake, c.Call("channel.open", nil))
	return c
}

// Dial is Open for a simulated process.
func Dial(p *guesttest.Process, heartbeat int) *Client {
	return Open(simulated{p, p.Dial("broker:5672")}, heartbeat)
}

// simulated is a connection whose reads wait for ever, and whose writes have call sites.
type simulated struct {
	p    *guesttest.Process
	conn guest.Conn
}

func (s simulated) Write(data []byte) (int, error) {
	return len(data), s.conn.Write(data, s.p.Caller())
}

func (s simulated) Read(buffer []byte) (int, error) {
	for {
		if n, err := s.conn.Read(buffer); !errors.Is(err, guest.ErrAgain) {
			return n, err
		}
		if s.p.Wait(s.conn.Readable, -time.Second); s.p.TakeSignal() {
			s.p.Exit(guest.Exit{Code: guest.Terminated})
		}
	}
}

// Close closes a simulated connection.
func (c *Client) Close() { c.conn.(simulated).conn.Close() }

// Readable reports whether a simulated connection has data or has ended.
func (c *Client) Readable() bool { return c.conn.(simulated).conn.Readable() }

// Write sends bytes, unless the connection has ended.
func (c *Client) Write(data []byte) {
	if c.Err == nil {
		_, c.Err = c.conn.Write(data)
	}
}

// Send sends a method.
func (c *Client) Send(name string, fields wire.Fields) {
	c.Write(wire.Command{Channel: c.Channel, Name: name, Fields: fields}.Encode(wire.MaxFrame))
}

// Call sends a method, and returns the next command that arrives.
func (c *Client) Call(name string, fields wire.Fields) wire.Command {
	c.Send(name, fields)
	return c.Receive()
}

// Publish sends a message in two writes, as clients do that write each frame by itself.
func (c *Client) Publish(fields, properties wire.Fields, body string) {
	message := wire.Command{Channel: c.Channel, Name: "basic.publish", Fields: fields, Properties: properties, Body: body}
	data := message.Encode(wire.MaxFrame)
	c.Write(data[:len(data)/2])
	c.Write(data[len(data)/2:])
}

// Receive returns the next command, or one that is named [Ended].
func (c *Client) Receive() wire.Command {
	buffer := make([]byte, 4096)
	for len(c.unread) == 0 {
		if c.Err != nil {
			return wire.Command{Name: Ended}
		}
		n, readErr := c.conn.Read(buffer)
		commands, err := c.Decode(buffer[:n])
		c.unread, c.Err = commands, errors.Join(readErr, err)
	}
	next := c.unread[0]
	c.unread = c.unread[1:]
	return next
}
