package wire

import (
	"errors"
	"strings"
)

// Fields holds the arguments of a method or the properties of a message: each a string, an int, a bool or a [Table].
// The accessors return the zero value for one that is absent.
type Fields map[string]any

// Text returns a string.
func (f Fields) Text(name string) string { return get[string](f, name) }

// Int returns an integer.
func (f Fields) Int(name string) int { return get[int](f, name) }

// Is returns a bit.
func (f Fields) Is(name string) bool { return get[bool](f, name) }

// Table returns a table.
func (f Fields) Table(name string) Table { return get[Table](f, name) }

func get[T any](f Fields, name string) T {
	value, _ := f[name].(T)
	return value
}

func appendInt(out []byte, n, width int) []byte {
	for i := width - 1; i >= 0; i-- {
		out = append(out, byte(n>>(8*i)))
	}
	return out
}

// maxShort is the length of the longest short string.
const maxShort = 255

func appendShort(out []byte, text string) []byte {
	text = text[:min(len(text), maxShort)] // An error may quote two names of that length.
	return append(appendInt(out, len(text), 1), text...)
}

func appendLong(out []byte, text string) []byte { return append(appendInt(out, len(text), 4), text...) }

func appendFields(out []byte, layout string, f Fields) []byte {
	bit := 0 // Adjacent bits share an octet, and no method has more than eight.
	for field := range strings.FieldsSeq(layout) {
		name, kind, _ := strings.Cut(field, ":")
		if kind != "b" {
			out, bit = appendField(out, kind, name, f), 0
			continue
		}
		if bit == 0 {
			out = append(out, 0)
		}
		if f.Is(name) {
			out[len(out)-1] |= 1 << bit
		}
		bit++
	}
	return out
}

func appendField(out []byte, kind, name string, f Fields) []byte {
	switch kind {
	case "s":
		return appendShort(out, f.Text(name))
	case "S":
		return appendLong(out, f.Text(name))
	case "t":
		return appendLong(out, f.Table(name).Value().Raw)
	}
	return appendInt(out, f.Int(name), int(kind[0]-'0'))
}

const firstPropertyFlag = 1 << 15

func appendProperties(out []byte, f Fields) []byte {
	flags, values := 0, []byte(nil)
	for i, field := range propertyFields {
		name, kind, _ := strings.Cut(field, ":")
		if f[name] != nil {
			flags, values = flags|firstPropertyFlag>>i, appendField(values, kind, name, f)
		}
	}
	return append(appendInt(out, flags, 2), values...)
}

// reader reads a payload. After an error it returns zero values.
type reader struct {
	data []byte
	err  error
}

func (r *reader) take(n int) string {
	if n > len(r.data) {
		r.data, r.err = nil, errors.New("a frame that is too short for its fields")
		return ""
	}
	taken := string(r.data[:n])
	r.data = r.data[n:]
	return taken
}

func (r *reader) int(width int) (n int) {
	for _, b := range []byte(r.take(width)) {
		n = n<<8 | int(b)
	}
	return n
}

func (r *reader) field(kind string) any {
	switch kind {
	case "s":
		return r.take(r.int(1))
	case "S":
		return r.take(r.int(4))
	case "t":
		inner := &reader{data: []byte(r.take(r.int(4)))}
		table := inner.table()
		r.err = errors.Join(r.err, inner.err)
		return table
	}
	return r.int(int(kind[0] - '0'))
}

func (r *reader) fields(layout string) Fields {
	f, bit, octet := Fields{}, 0, 0
	for field := range strings.FieldsSeq(layout) {
		name, kind, _ := strings.Cut(field, ":")
		if kind != "b" {
			f[name], bit = r.field(kind), 0
			continue
		}
		if bit == 0 {
			octet = r.int(1)
		}
		f[name] = octet>>bit&1 == 1
		bit++
	}
	delete(f, "_")
	return f
}

func (r *reader) properties() Fields {
	f, flags := Fields{}, r.int(2)
	for i, field := range propertyFields {
		if flags&(firstPropertyFlag>>i) != 0 {
			name, kind, _ := strings.Cut(field, ":")
			f[name] = r.field(kind)
		}
	}
	return f
}
