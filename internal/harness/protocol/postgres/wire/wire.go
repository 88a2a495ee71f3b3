// Package wire frames the messages of PostgreSQL's protocol, version 3.
package wire

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strings"
)

// The types of the client's messages.
const (
	Bind         = 'B'
	Close        = 'C'
	CopyData     = 'd'
	CopyDone     = 'c'
	Describe     = 'D'
	Execute      = 'E'
	Flush        = 'H'
	FunctionCall = 'F'
	Parse        = 'P'
	Query        = 'Q'
	Sync         = 'S'
	Terminate    = 'X'
)

// The types of the server's messages.
const (
	BackendKeyData       = 'K'
	CloseComplete        = '3'
	CommandComplete      = 'C'
	CopyInResponse       = 'G'
	DataRow              = 'D'
	ErrorResponse        = 'E'
	NoData               = 'n'
	NoticeResponse       = 'N'
	Notification         = 'A'
	ParameterDescription = 't'
	ParameterStatus      = 'S'
	ParseComplete        = '1'
	ReadyForQuery        = 'Z'
	RowDescription       = 'T'
)

// The codes that the first message of a connection begins with.
const (
	Version3      = 3 << 16
	CancelRequest = 80877102
	SSLRequest    = 80877103
	GSSENCRequest = 80877104
)

// The fields of an error or a notice.
const (
	FieldCode       = 'C'
	FieldConstraint = 'n'
	FieldContext    = 'W'
	FieldMessage    = 'M'
	FieldPosition   = 'P'
)

// Message is one message. The first message of a connection has the Type 0.
type Message struct {
	Type byte
	Body []byte
}

// New returns a message whose body is null-terminated strings.
func New(kind byte, texts ...string) Message {
	return Message{kind, []byte(strings.Join(texts, "\x00") + "\x00")}
}

// Startup returns the message that opens a session with pairs of names and values.
func Startup(version int, parameters ...string) Message {
	body := binary.BigEndian.AppendUint32(nil, uint32(version))
	return Message{Body: append(body, strings.Join(parameters, "\x00")+"\x00\x00"...)}
}

// Bytes encodes the message.
func (m Message) Bytes() (data []byte) {
	if m.Type != 0 {
		data = append(data, m.Type)
	}
	return append(binary.BigEndian.AppendUint32(data, uint32(4+len(m.Body))), m.Body...)
}

// invalidType replaces the type 0 within a session, where the message would otherwise be passed on without its first byte.
// The server refuses both alike.
const invalidType = 0xff

// Next splits off the first message of data, if that is complete.
func Next(data []byte) (m Message, rest []byte, ok bool) {
	if len(data) > 0 {
		if m, rest, ok = NextUntyped(data[1:]); ok {
			return Message{cmp.Or(data[0], invalidType), m.Body}, rest, true
		}
	}
	return Message{}, data, false
}

// NextUntyped is [Next] for the first message of a connection.
func NextUntyped(data []byte) (m Message, rest []byte, ok bool) {
	r := Reader(data)
	length := r.Int32()
	if length < 4 || length > len(data) {
		return Message{}, data, false
	}
	return Message{Body: data[4:length:length]}, data[length:], true
}

// Field returns a field of an error or a notice, or "".
func (m Message) Field(code byte) string {
	for field := range bytes.SplitSeq(m.Body, []byte{0}) {
		if len(field) > 0 && field[0] == code {
			return string(field[1:])
		}
	}
	return ""
}

// Reader consumes a body. Past the end it returns zero values, because it is
// the server's job to refuse a malformed message.
type Reader []byte

// Take reads up to n bytes.
func (r *Reader) Take(n int) []byte {
	taken := (*r)[:min(max(n, 0), len(*r))]
	*r = (*r)[len(taken):]
	return taken
}

// Count reads an unsigned 16-bit integer.
func (r *Reader) Count() int {
	if data := r.Take(2); len(data) == 2 {
		return int(binary.BigEndian.Uint16(data))
	}
	return 0
}

// Int32 reads a signed 32-bit integer.
func (r *Reader) Int32() int {
	if data := r.Take(4); len(data) == 4 {
		return int(int32(binary.BigEndian.Uint32(data)))
	}
	return 0
}

// Text reads a null-terminated string.
func (r *Reader) Text() string {
	text, rest, _ := bytes.Cut(*r, []byte{0})
	*r = rest
	return string(text)
}

const null = "NULL"

// Values reads the columns of a row or the parameters of a Bind. Null is "NULL".
func (r *Reader) Values() []string {
	values := make([]string, r.Count())
	for i := range values {
		if length := r.Int32(); length < 0 {
			values[i] = null
		} else {
			values[i] = string(r.Take(length))
		}
	}
	return values
}
