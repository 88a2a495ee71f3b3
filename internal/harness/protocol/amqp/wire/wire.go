// Package wire encodes the frames of AMQP 0-9-1. The maintained Go clients keep their codecs private.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// Greeting is what a client sends first.
const Greeting = "AMQP\x00\x00\x09\x01"

// Heartbeat is a whole heartbeat frame.
const Heartbeat = "\x08\x00\x00\x00\x00\x00\x00\xce"

// MaxFrame is the size of the largest frame that RabbitMQ takes by default.
const MaxFrame = 131072

const (
	methodFrame, headerFrame, bodyFrame, heartbeatFrame = 1, 2, 3, 8

	frameEnd = 0xce
	// A frame has a type, a channel and a size before its payload, and frameEnd after it.
	framePrefix, frameOverhead = 7, 8
	basicClass                 = 60
)

// Command is a method, with its content if it has any.
type Command struct {
	Channel int
	// Name is the method's name in the specification, such as "basic.publish".
	Name string
	Fields
	Properties Fields
	Body       string
}

// Encode returns the frames of a command, of which none with a body is larger than maxFrame.
func (c Command) Encode(maxFrame int) []byte {
	m := methods[slices.IndexFunc(methods, func(m method) bool { return m.name == c.Name })]
	class, id := ID(c.Name)
	payload := appendInt(appendInt(nil, class, 2), id, 2)
	out := appendFrame(nil, methodFrame, c.Channel, appendFields(payload, m.fields, c.Fields))
	if !hasContent(c.Name) {
		return out
	}
	header := appendInt(appendInt(appendInt(nil, basicClass, 2), 0, 2), len(c.Body), 8)
	out = appendFrame(out, headerFrame, c.Channel, appendProperties(header, c.Properties))
	for part := range slices.Chunk([]byte(c.Body), maxFrame-frameOverhead) {
		out = appendFrame(out, bodyFrame, c.Channel, part)
	}
	return out
}

func appendFrame(out []byte, kind byte, channel int, payload []byte) []byte {
	out = appendInt(appendInt(append(out, kind), channel, 2), len(payload), 4)
	return append(append(out, payload...), frameEnd)
}

// Decoder turns the bytes of one direction, after the greeting, into commands. The zero value is ready.
type Decoder struct {
	unread []byte
	// incomplete holds each channel's command whose content is still to come.
	incomplete map[int]*assembly
	// Heartbeats counts the heartbeat frames so far.
	Heartbeats int
}

type assembly struct {
	Command
	hasHeader bool
	size      int
	body      []byte
}

// Decode returns the commands that some more bytes complete. After an error the decoder is of no use.
func (d *Decoder) Decode(data []byte) (commands []Command, err error) {
	d.unread = append(d.unread, data...)
	for len(d.unread) >= framePrefix {
		kind, channel, size := d.unread[0], int(binary.BigEndian.Uint16(d.unread[1:])), int(binary.BigEndian.Uint32(d.unread[3:]))
		if size > MaxFrame {
			return nil, fmt.Errorf("a frame of %d bytes", size)
		}
		if len(d.unread) < size+frameOverhead {
			break
		}
		if d.unread[framePrefix+size] != frameEnd {
			return nil, errors.New("a frame without its end")
		}
		payload := &reader{data: d.unread[framePrefix : framePrefix+size]}
		d.unread = d.unread[size+frameOverhead:]
		complete, err := d.add(kind, channel, payload)
		if err := errors.Join(err, payload.err); err != nil {
			return nil, err
		}
		if complete != nil {
			commands = append(commands, *complete)
		}
	}
	return commands, nil
}

// add takes one frame, and returns the command that it completes, or nil.
func (d *Decoder) add(kind byte, channel int, payload *reader) (*Command, error) {
	a := d.incomplete[channel]
	switch {
	case kind == heartbeatFrame:
		d.Heartbeats++
		return nil, nil
	case kind == methodFrame && a == nil:
		c := payload.method(channel)
		if !hasContent(c.Name) {
			return &c, nil
		}
		if d.incomplete == nil {
			d.incomplete = map[int]*assembly{}
		}
		d.incomplete[channel] = &assembly{Command: c}
		return nil, nil
	case kind == headerFrame && a != nil && !a.hasHeader:
		payload.take(4) // the class, and a weight that is always 0
		a.hasHeader, a.size = true, payload.int(8)
		a.Properties = payload.properties()
	case kind == bodyFrame && a != nil && a.hasHeader && len(a.body)+len(payload.data) <= a.size:
		a.body = append(a.body, payload.data...)
	default:
		return nil, fmt.Errorf("an unexpected frame of type %d", kind)
	}
	if len(a.body) != a.size {
		return nil, nil
	}
	delete(d.incomplete, channel)
	a.Body = string(a.body)
	return &a.Command, nil
}
