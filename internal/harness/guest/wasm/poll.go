package wasm

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// pollable is a connection or a listener.
type pollable interface {
	Readable() bool
	Close()
}

// subscription is one event that a program waits for, as WASI (preview 1) writes it down.
type subscription []byte

const (
	subscriptionSize = 48
	eventSize        = 32
)

// The kinds of events.
const (
	instant = iota
	readable
	writable
)

func (s subscription) kind() byte   { return s[8] }
func (s subscription) conn() uint64 { return uint64(binary.LittleEndian.Uint32(s[16:])) }

// wait is how long to wait for an instant: in whole milliseconds, as Go waits on Linux.
func (s subscription) wait() time.Duration {
	const ms = time.Millisecond
	return (time.Duration(binary.LittleEndian.Uint64(s[24:])) + ms - 1) / ms * ms
}

// poll waits until one of some events has happened: there is an answer on a connection, or it is
// late enough.
func (p *process) poll(m api.Memory, a []uint64) uint32 {
	text, _ := m.Read(uint32(a[0]), subscriptionSize*uint32(a[2]))
	deadline := time.Duration(-1)
	var list []subscription
	for s := range slices.Chunk(text, subscriptionSize) {
		list = append(list, s)
		if subscription(s).kind() == instant {
			deadline = p.host.Monotonic() + subscription(s).wait()
		}
	}
	anything := func() bool {
		return slices.ContainsFunc(list, func(s subscription) bool { return s.kind() != instant && p.ready(s) })
	}
	p.unique = true
	for {
		p.deliverSignal()
		left := time.Duration(-1) // no instant: for ever
		if deadline >= 0 {
			left = max(0, deadline-p.host.Monotonic())
		}
		happened := uint32(0)
		for _, s := range list {
			if s.kind() == instant && left == 0 || s.kind() != instant && p.ready(s) {
				s.event(m, uint32(a[1])+eventSize*happened)
				happened++
			}
		}
		if happened > 0 {
			m.WriteUint32Le(uint32(a[3]), happened)
			return 0
		}
		p.host.Wait(anything, left)
	}
}

// ready tells whether a program can go on with a connection. It can always write.
func (p *process) ready(s subscription) bool {
	c, ok := p.descriptor(s.conn()).(pollable)
	return s.kind() == writable || !ok || c.Readable()
}

// event writes down that it has happened, without an error.
func (s subscription) event(m api.Memory, at uint32) {
	m.WriteUint64Le(at, binary.LittleEndian.Uint64(s)) // what the program calls it
	m.WriteUint64Le(at+8, uint64(s.kind())<<16)
	m.WriteUint64Le(at+16, 1) // bytes, at least
	m.WriteUint64Le(at+24, 0)
}
