package wire

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Table is a field table. It is encoded in the order of its names, as RabbitMQ sorts the tables that it changes.
type Table map[string]Value

// Value is a value in a table. It stays encoded, so that a message passes through with the types that its sender chose.
type Value struct {
	// Type is the letter from RabbitMQ's errata to the specification, or 0 for no value.
	Type byte
	// Raw lacks the length that precedes a value of variable size.
	Raw string
}

// widths holds the sizes of the types that have a fixed one.
var widths = map[byte]int{'V': 0, 't': 1, 'b': 1, 'B': 1, 's': 2, 'u': 2, 'I': 4, 'i': 4, 'f': 4, 'D': 5, 'l': 8, 'L': 8, 'd': 8, 'T': 8}

// True is the boolean.
var True = Value{'t', "\x01"}

// Text returns a long string.
func Text(text string) Value { return Value{'S', text} }

// Long returns a 64-bit integer.
func Long(n int) Value { return Value{'l', string(appendInt(nil, n, 8))} }

// Timestamp returns the whole seconds of a Unix time.
func Timestamp(unix time.Duration) Value { return Value{'T', Long(int(unix / time.Second)).Raw} }

// Array returns a list.
func Array(items ...Value) Value {
	var raw []byte
	for _, item := range items {
		raw = item.appendTo(raw)
	}
	return Value{'A', string(raw)}
}

// Value returns the table as a value in another.
func (t Table) Value() Value {
	var raw []byte
	for _, name := range slices.Sorted(maps.Keys(t)) {
		raw = t[name].appendTo(appendShort(raw, name))
	}
	return Value{'F', string(raw)}
}

func (v Value) appendTo(out []byte) []byte {
	if _, fixed := widths[v.Type]; fixed {
		return append(append(out, v.Type), v.Raw...)
	}
	return appendLong(append(out, v.Type), v.Raw)
}

// Int returns the value if it is an integer of any width.
func (v Value) Int() (n int, ok bool) {
	if strings.IndexByte("bBsuIilL", v.Type) < 0 {
		return 0, false
	}
	n = (&reader{data: []byte(v.Raw)}).int(len(v.Raw))
	if unused := 64 - 8*len(v.Raw); strings.IndexByte("bsI", v.Type) >= 0 {
		n = n << unused >> unused // These have a sign.
	}
	return n, true
}

// Table returns the value's entries, or nil if it is no well-formed table.
func (v Value) Table() Table {
	r := &reader{data: []byte(v.Raw)}
	if table := r.table(); v.Type == 'F' && r.err == nil {
		return table
	}
	return nil
}

// Items returns the value's items, or nil if it is no well-formed array.
func (v Value) Items() (items []Value) {
	r := &reader{data: []byte(v.Raw)}
	for len(r.data) > 0 {
		items = append(items, r.value())
	}
	if v.Type != 'A' || r.err != nil {
		return nil
	}
	return items
}

func (r *reader) table() Table {
	table := Table{}
	for len(r.data) > 0 {
		name := r.take(r.int(1))
		table[name] = r.value()
	}
	return table
}

func (r *reader) value() Value {
	kind := byte(r.int(1))
	if width, fixed := widths[kind]; fixed {
		return Value{kind, r.take(width)}
	}
	if strings.IndexByte("SxAF", kind) < 0 {
		r.data, r.err = nil, fmt.Errorf("a table with a value of type %q", kind)
	}
	return Value{kind, r.take(r.int(4))}
}
