package wasm

import (
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"

	"locksim/internal/harness/guest"
)

// signalPipe is a guest.Conn that yields one byte for each SIGTERM.
type signalPipe struct{ pending bool }

func (*signalPipe) Write([]byte, guest.Caller) error { return guest.ErrBrokenPipe }
func (s *signalPipe) Readable() bool                 { return s.pending }
func (*signalPipe) Close()                           {}

func (s *signalPipe) Read([]byte) (int, error) {
	if !s.pending {
		return 0, guest.ErrAgain
	}
	s.pending = false
	return 1, nil
}

func (p *process) openSignals(api.Memory, []uint64) uint32 {
	p.signals = &signalPipe{}
	return p.allocate(p.signals)
}

// deliverSignal passes a pending SIGTERM to the handler, or ends a process that has none.
func (p *process) deliverSignal() {
	if !p.host.TakeSignal() {
		return
	}
	if p.signals == nil {
		panic(sys.NewExitError(guest.Terminated))
	}
	p.signals.pending = true
}
