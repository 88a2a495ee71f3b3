package zookeeper

import "encoding/binary"

// Jute, ZooKeeper's encoding, has big-endian integers, and a length before each string, buffer and list.

// null is the length of a buffer that is absent.
const null = -1

// record is an encoded message.
type record []byte

func (r record) int32(v int32) record { return binary.BigEndian.AppendUint32(r, uint32(v)) }
func (r record) int64(v int64) record { return binary.BigEndian.AppendUint64(r, uint64(v)) }
func (r record) text(s string) record { return append(r.int32(int32(len(s))), s...) }

func (r record) flag(v bool) record {
	if v {
		return append(r, 1)
	}
	return append(r, 0)
}

func (r record) buffer(b []byte) record {
	if b == nil {
		return r.int32(null)
	}
	return r.text(string(b))
}

func (r record) texts(list []string) record {
	r = r.int32(int32(len(list)))
	for _, s := range list {
		r = r.text(s)
	}
	return r
}

// reader decodes a message. Past its end it returns zeros, and is malformed.
type reader struct {
	rest      []byte
	malformed bool
}

func (r *reader) take(n int) []byte {
	if n > len(r.rest) {
		r.rest, r.malformed = nil, true
		return make([]byte, min(n, 8))
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) int32() int32 { return int32(binary.BigEndian.Uint32(r.take(4))) }
func (r *reader) int64() int64 { return int64(binary.BigEndian.Uint64(r.take(8))) }
func (r *reader) flag() bool   { return r.take(1)[0] != 0 }
func (r *reader) text() string { return string(r.buffer()) }

func (r *reader) buffer() []byte {
	length := r.int32()
	if length < 0 {
		return nil
	}
	return append([]byte{}, r.take(int(length))...)
}

// each calls f for each item of a list.
func (r *reader) each(f func()) {
	for n := r.int32(); n > 0 && !r.malformed; n-- {
		f()
	}
}

func (r *reader) texts() (list []string) {
	r.each(func() { list = append(list, r.text()) })
	return list
}
