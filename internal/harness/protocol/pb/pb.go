// Package pb reads and writes protocol buffers by field number, so that the
// simulated servers need none of their clients' generated code.
package pb

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Message is an encoded message. Its methods never modify it. The getters ignore
// whatever follows a malformed field, which [Message.Valid] detects.
type Message string

// Number is the number of a field.
type Number = protowire.Number

// scan visits each field with its encoded value, and reports whether all are well formed.
func (m Message) scan(visit func(Number, protowire.Type, []byte)) bool {
	for rest := []byte(m); len(rest) > 0; {
		number, kind, size := protowire.ConsumeField(rest)
		if size < 0 {
			return false
		}
		_, _, tagSize := protowire.ConsumeTag(rest)
		visit(number, kind, rest[tagSize:size])
		rest = rest[size:]
	}
	return true
}

// Valid reports whether the message's own fields are well formed.
func (m Message) Valid() bool { return m.scan(func(Number, protowire.Type, []byte) {}) }

// Ints returns a repeated integer field, packed or not.
func (m Message) Ints(field Number) (values []int64) {
	m.scan(func(number Number, kind protowire.Type, data []byte) {
		if number != field {
			return
		}
		if kind == protowire.BytesType {
			data, _ = protowire.ConsumeBytes(data)
		}
		for value, size := protowire.ConsumeVarint(data); size > 0; value, size = protowire.ConsumeVarint(data) {
			values, data = append(values, int64(value)), data[size:]
		}
	})
	return values
}

// Children returns a repeated message field.
func (m Message) Children(field Number) (children []Message) {
	m.scan(func(number Number, kind protowire.Type, data []byte) {
		if number == field && kind == protowire.BytesType {
			content, _ := protowire.ConsumeBytes(data)
			children = append(children, Message(content))
		}
	})
	return children
}

func last[T any](values []T) (value T) {
	if len(values) > 0 {
		value = values[len(values)-1]
	}
	return value
}

// Int returns an integer or enum field.
func (m Message) Int(field Number) int64 { return last(m.Ints(field)) }

// Bool returns a boolean field.
func (m Message) Bool(field Number) bool { return m.Int(field) != 0 }

// Child returns a message field.
func (m Message) Child(field Number) Message { return last(m.Children(field)) }

// Text returns a string or bytes field.
func (m Message) Text(field Number) string { return string(m.Child(field)) }

// Has reports whether a message field is present, even if it is empty.
func (m Message) Has(field Number) bool { return len(m.Children(field)) > 0 }

// Without returns the message without some fields.
func (m Message) Without(fields ...Number) Message {
	var kept []byte
	m.scan(func(number Number, kind protowire.Type, data []byte) {
		if !slices.Contains(fields, number) {
			kept = append(protowire.AppendTag(kept, number, kind), data...)
		}
	})
	return Message(kept)
}

// Int encodes an integer field, unless it is 0. Fields are joined with +.
func Int(field Number, value int64) Message {
	if value == 0 {
		return ""
	}
	return Message(protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), uint64(value)))
}

// Bool encodes a boolean field, unless it is false.
func Bool(field Number, value bool) Message { return Int(field, int64(protowire.EncodeBool(value))) }

// Child encodes a message field.
func Child(field Number, child Message) Message {
	return Message(protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), string(child)))
}

// Text encodes a string or bytes field, unless it is empty.
func Text(field Number, text string) Message {
	if text == "" {
		return ""
	}
	return Child(field, Message(text))
}
