package wasm

import (
	"github.com/tetratelabs/wazero/api"

	"locksim/internal/harness/guest"
)

// socket is a connection that the program can also peek at.
type socket struct {
	guest.Socket
	// peeked has left the connection, but the program has not read it yet.
	peeked []byte
}

func (s *socket) Readable() bool { return len(s.peeked) > 0 || s.Socket.Readable() }

func (s *socket) Read(buffer []byte) (int, error) {
	if len(s.peeked) == 0 {
		return s.Socket.Read(buffer)
	}
	n := copy(buffer, s.peeked)
	s.peeked = s.peeked[n:]
	if n < len(buffer) && s.Socket.Readable() {
		// A failed connection repeats its error at the next call.
		if more, err := s.Socket.Read(buffer[n:]); err == nil {
			n += more
		}
	}
	return n, nil
}

// peek is recv(2) with MSG_PEEK.
func (p *process) peek(m api.Memory, a []uint64) uint32 {
	s, ok := p.descriptor(a[0]).(*socket)
	if !ok {
		return errBadFile
	}
	buffer := view(m, a[1], a[2])
	n, err := s.Read(buffer)
	s.peeked = append(append([]byte{}, buffer[:n]...), s.peeked...)
	m.WriteUint32Le(uint32(a[3]), uint32(n))
	return errno(err)
}
