package wasm

import (
	"fmt"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"

	"locksim/internal/harness/guest"
)

// The numbers of some signals, in WASI as on Linux.
const (
	sigHup  = 1
	sigInt  = 2
	sigKill = 9
	sigTerm = 15
)

// signalPipe is a guest.Conn that yields the number of each signal.
type signalPipe struct{ pending []byte }

func (*signalPipe) Write([]byte, guest.Caller) error { return guest.ErrBrokenPipe }
func (s *signalPipe) Readable() bool                 { return len(s.pending) > 0 }
func (*signalPipe) Close()                           {}

func (s *signalPipe) Read(buffer []byte) (int, error) {
	if !s.Readable() {
		return 0, guest.ErrAgain
	}
	n := copy(buffer, s.pending)
	s.pending = s.pending[n:]
	return n, nil
}

// expectSignals is called when the program installs its first handler. The goroutine that
// opens the pipe starts only later.
func (p *process) expectSignals(api.Memory, []uint64) uint32 {
	p.unique, p.handlesSignals = true, true
	return 0
}

func (p *process) openSignals(api.Memory, []uint64) uint32 {
	p.unique = true
	return p.allocate(&p.signals)
}

func (p *process) raise(_ api.Memory, a []uint64) uint32 {
	p.unique = true
	p.receive(byte(a[0]))
	return 0
}

// deliverSignal passes on a pending SIGTERM.
func (p *process) deliverSignal() {
	if p.host.TakeSignal() {
		p.receive(sigTerm)
	}
}

func (p *process) receive(signal byte) {
	if p.handlesSignals && signal != sigKill {
		p.signals.pending = append(p.signals.pending, signal)
	} else {
		p.actOn(signal)
	}
}

// actOn takes the default action of a signal. Go's runtime catches all but SIGKILL, and exits
// by itself when raising one again has no effect. So unlike an interpreter, a Go program does
// not survive SIGTERM as PID 1.
func (p *process) actOn(signal byte) {
	switch {
	case signal == sigKill && p.host.DiscardsSignals():
	case signal == sigHup, signal == sigInt, signal == sigKill, signal == sigTerm:
		panic(sys.NewExitError(128 + uint32(signal)))
	default:
		p.reportUnsupported(fmt.Sprintf("the signal %d without a handler", signal))
	}
}
