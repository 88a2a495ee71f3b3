// Package wire frames MongoDB's commands and replies.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/wiremessage"
)

const (
	// HeaderSize is the size of what begins every message: its length, its ID, the ID that it answers, and its opcode.
	HeaderSize = 16
	// MaxSize is the server's maxMessageSizeBytes.
	MaxSize = 48_000_000
	// opQuery is the opcode with which drivers still begin their handshake.
	opQuery wiremessage.OpCode = 2004
)

// ErrMalformed means that some bytes are no message.
var ErrMalformed = errors.New("a malformed message")

// Message is a command or a reply.
type Message struct {
	ID int32
	// Body includes the sequences of documents, and the database as "$db".
	Body bson.D
	// Legacy means that it is an OP_QUERY, and OneWay that it gets no reply.
	Legacy, OneWay bool
}

// Begins reports whether some bytes begin a driver's first message.
func Begins(data []byte) bool {
	length, _, responseTo, opcode, _, ok := wiremessage.ReadHeader(data)
	return ok && length > HeaderSize && length <= MaxSize && responseTo == 0 && (opcode == opQuery || opcode == wiremessage.OpMsg)
}

// Size returns that of the message that some bytes begin, or 0 if they are too few to tell.
func Size(data []byte) (int, error) {
	if len(data) < 4 {
		return 0, nil
	}
	size := binary.LittleEndian.Uint32(data)
	if size <= HeaderSize || size > MaxSize {
		return 0, ErrMalformed
	}
	return int(size), nil
}

// Parse decodes one whole message.
func Parse(data []byte) (m Message, err error) {
	_, id, _, opcode, rest, ok := wiremessage.ReadHeader(data)
	switch m.ID = id; {
	case !ok:
		err = ErrMalformed
	case opcode == opQuery:
		err = m.parseQuery(rest)
	case opcode == wiremessage.OpMsg:
		err = m.parseSections(rest)
	default:
		err = fmt.Errorf("the opcode %d", opcode)
	}
	if err == nil && len(m.Body) == 0 {
		err = ErrMalformed
	}
	return m, err
}

func decode(raw []byte) (doc bson.D, err error) {
	if bson.Unmarshal(raw, &doc) != nil {
		return nil, ErrMalformed
	}
	return doc, nil
}

func (m *Message) parseQuery(data []byte) (err error) {
	const flagsSize, limitsSize = 4, 8
	namespace, rest, found := strings.Cut(string(data[min(flagsSize, len(data)):]), "\x00")
	database, isCommand := strings.CutSuffix(namespace, ".$cmd")
	if !found || !isCommand || len(rest) < limitsSize {
		return ErrMalformed
	}
	raw, _, ok := wiremessage.ReadMsgSectionSingleDocument([]byte(rest[limitsSize:]))
	if !ok {
		return ErrMalformed
	}
	body, err := decode(raw)
	m.Legacy, m.Body = true, append(body, bson.E{Key: "$db", Value: database})
	return err
}

func (m *Message) parseSections(data []byte) error {
	const checksumSize = 4
	flags, data, ok := wiremessage.ReadMsgFlags(data)
	if flags&wiremessage.ChecksumPresent != 0 {
		data = data[:max(0, len(data)-checksumSize)]
	}
	if m.OneWay = flags&wiremessage.MoreToCome != 0; !ok {
		return ErrMalformed
	}
	for len(data) > 0 {
		var err error
		if wiremessage.SectionType(data[0]) == wiremessage.SingleDocument {
			data, err = m.parseBody(data[1:])
		} else {
			data, err = m.parseSequence(data[1:])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *Message) parseBody(data []byte) (rest []byte, err error) {
	raw, rest, ok := wiremessage.ReadMsgSectionSingleDocument(data)
	if !ok {
		return nil, ErrMalformed
	}
	body, err := decode(raw)
	m.Body = append(body, m.Body...) // Its first field names the command.
	return rest, err
}

func (m *Message) parseSequence(data []byte) (rest []byte, err error) {
	name, raws, rest, ok := wiremessage.ReadMsgSectionDocumentSequence(data)
	if !ok {
		return nil, ErrMalformed
	}
	docs := make(bson.A, len(raws))
	for i, raw := range raws {
		if docs[i], err = decode(raw); err != nil {
			return nil, err
		}
	}
	m.Body = append(m.Body, bson.E{Key: name, Value: docs})
	return rest, nil
}

// Encode returns a document as an OP_MSG, or as the reply to a legacy message.
func Encode(body bson.D, legacy bool) ([]byte, error) {
	raw, err := bson.Marshal(body)
	if err != nil {
		return nil, err
	}
	opcode, head := wiremessage.OpMsg, wiremessage.AppendMsgSectionType(wiremessage.AppendMsgFlags(nil, 0), wiremessage.SingleDocument)
	if legacy {
		opcode, head = wiremessage.OpReply, wiremessage.AppendReplyCursorID(wiremessage.AppendReplyFlags(nil, 0), 0)
		head = wiremessage.AppendReplyNumberReturned(wiremessage.AppendReplyStartingFrom(head, 0), 1)
	}
	return slices.Concat(wiremessage.AppendHeader(nil, int32(HeaderSize+len(head)+len(raw)), 0, 0, opcode), head, raw), nil
}

// SetResponseTo makes an encoded message the reply to the one with an ID.
func SetResponseTo(message []byte, id int32) { binary.LittleEndian.PutUint32(message[8:], uint32(id)) }
