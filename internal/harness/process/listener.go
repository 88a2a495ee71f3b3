package process

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"locksim/clock"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
)

// loopbackDelay is how long bytes take from a process to its own listener.
const loopbackDelay = 30 * time.Microsecond

// listener is a port or Unix socket of a process.
type listener struct {
	// name is the port, or the path of a Unix socket.
	name    string
	backlog []guest.Socket
	closed  bool
}

// Listen implements [guest.Host]. A machine has one address, so only the port counts.
func (h *host) Listen(address string) guest.Listener {
	if !h.record.Listened.Happened() {
		h.record.Listened = h.now()
		if delay := h.untilDue(OnListen); delay > 0 {
			h.p.Sleep(delay)
		}
	}
	h.idleness.listened, h.idleness.beat = h.Monotonic(), h.PeekWall()
	l := &listener{name: address}
	if _, port, err := net.SplitHostPort(address); err == nil {
		l.name = port
	}
	if h.listeners = append(h.listeners, l); !slices.Contains(h.record.Listeners, l.name) {
		h.record.Listeners = append(h.record.Listeners, l.name)
	}
	h.joinServices()
	h.visitors.noteListener()
	return l
}

func (l *listener) Readable() bool { return len(l.backlog) > 0 }

func (l *listener) Accept() guest.Socket {
	if len(l.backlog) == 0 {
		return nil
	}
	first := l.backlog[0]
	l.backlog = l.backlog[1:]
	return first
}

func (l *listener) Close() {
	for _, waiting := range l.backlog {
		waiting.Close()
	}
	l.backlog, l.closed = nil, true
}

// listenerAt returns the open listener with a name, or the first of all for "". It may be nil.
func (h *host) listenerAt(name string) *listener {
	for _, l := range h.listeners {
		if !l.closed && (l.name == name || name == "") {
			return l
		}
	}
	return nil
}

// after lets something happen on the machine, and then wakes the process.
func (h *host) after(delay time.Duration, happen func()) {
	m := h.p.Machine()
	m.SetAlarm(clock.Monotonic, m.Read(clock.Monotonic)+delay, func() {
		if !h.record.Ended.Happened() {
			happen()
			h.p.Interrupt()
		}
	})
}

// ownListener returns the name of the listener that an address of the process's own machine refers to.
func (h *host) ownListener(to protocol.Address) (name string, found bool) {
	if to.Port == "" {
		return to.Host, slices.Contains(h.record.Listeners, to.Host)
	}
	ip, err := netip.ParseAddr(to.Host)
	local := err == nil && (ip.IsLoopback() || ip.IsUnspecified()) || to.Host == "" || to.Host == "localhost" || to.Host == h.hostname
	return to.Port, local && slices.Contains(h.record.Listeners, to.Port)
}

// loopback connects the process to its own listener. It returns nil for any other address.
func (h *host) loopback(to protocol.Address) guest.Conn {
	name, found := h.ownListener(to)
	if !found {
		return nil
	}
	near, far := &pipe{host: h}, &pipe{host: h}
	near.peer, far.peer, h.record.Visited = far, near, true
	h.after(loopbackDelay, func() {
		if l := h.listenerAt(name); l != nil {
			l.backlog = append(l.backlog, far)
		} else {
			near.inbox.Err = guest.ErrRefused
		}
	})
	return near
}

// pipe is one end of a connection within a process.
type pipe struct {
	host  *host
	peer  *pipe
	inbox protocol.Inbox
}

func (p *pipe) Write(data []byte, _ guest.Caller) error {
	data = slices.Clone(data)
	p.host.after(loopbackDelay, func() { p.peer.inbox.Data = append(p.peer.inbox.Data, data...) })
	return nil
}

func (p *pipe) Readable() bool                    { return p.inbox.Ready() }
func (p *pipe) Read(buffer []byte) (int, error)   { return p.inbox.Read(buffer) }
func (p *pipe) Close()                            { p.host.after(loopbackDelay, func() { p.peer.inbox.Err = io.EOF }) }
func (p *pipe) SetOption(guest.SocketOption, int) {}
