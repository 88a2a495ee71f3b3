package wasm

import (
	"bytes"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero/api"

	"locksim/internal/harness/guest"
)

// symbolTable caches what a program's processes have reported about return
// addresses. With it the host walks a stack without running any guest code.
type symbolTable struct {
	userFiles map[string]bool
	frames    sync.Map // From a return address (uint64) to its frame.
}

type frame struct {
	// size is the size in bytes, without the return address. It is negative for
	// the outermost frame.
	size int32
	// lines holds the frame's lines in the user's files, inlined calls first.
	lines []guest.Site
}

// The overlay passes these for a request that another goroutine will write.
const (
	handoffHTTP = 1
	handoffRPC  = 2
	// handoffWrite is a write. A handoffWake may follow: the goroutine that has woken the writer through a
	// channel, and now waits for its answer.
	handoffWrite = 3
	handoffWake  = 4
)

// writerOf returns the user code on whose behalf data is written to a connection.
func (p *process) writerOf(conn guest.Conn, data []byte, from guest.Caller) guest.Caller {
	if bytes.HasPrefix(data, []byte("PRI * HTTP/2")) {
		p.rpcConns = append(p.rpcConns, conn)
	}
	if p.rpcCaller.Stack != nil && slices.Contains(p.rpcConns, conn) {
		return p.rpcCaller
	}
	if p.indirect && p.handoff.Stack != nil {
		from, p.handoff = p.handoff, guest.Caller{}
	} else if p.indirect && p.waker.Stack != nil {
		from = p.waker
	}
	return from
}

// noteCaller walks the stack of the running goroutine. If it meets an unknown
// return address, it stores it for the guest to describe and returns 1.
func (p *process) noteCaller(m api.Memory, a []uint64) uint32 {
	if !p.inMain { // A process that starts from a snapshot would not know this.
		return 0
	}
	pc, sp, top, handoff := a[0], a[1], a[2], a[5]
	caller := guest.Caller{Thread: a[3], Parent: a[4]}
	for sp < top {
		entry, known := p.program.symbols.frames.Load(pc)
		if !known {
			m.WriteUint64Le(uint32(a[6]), pc)
			return 1
		}
		f := entry.(frame)
		if f.size < 0 {
			break
		}
		caller.Stack = append(caller.Stack, f.lines...)
		pc, _ = m.ReadUint64Le(uint32(sp) + uint32(f.size))
		sp += uint64(f.size) + 8
	}
	switch handoff {
	case handoffWake:
		p.waker = caller
		return 0
	case handoffWrite:
		p.waker = guest.Caller{}
	}
	p.goroutines[caller.Thread] = caller
	p.indirect = caller.Stack == nil
	// A library's own goroutine acts for its nearest ancestor that runs user code.
	for caller.Stack == nil && caller.Parent != 0 {
		caller = p.goroutines[caller.Parent]
	}
	if p.caller = caller; handoff == handoffHTTP {
		p.handoff = caller
	} else if handoff == handoffRPC && !p.indirect {
		p.rpcCaller = caller
	}
	return 0
}

func (p *process) frameLine(m api.Memory, a []uint64) uint32 {
	if file := string(view(m, a[0], a[1])); p.program.symbols.userFiles[file] {
		p.lines = append(p.lines, guest.Site{File: file, Line: int(a[2])})
	}
	return 0
}

func (p *process) frameSize(_ api.Memory, a []uint64) uint32 {
	p.program.symbols.frames.Store(a[0], frame{int32(a[1]), p.lines})
	p.lines = nil
	return 0
}
