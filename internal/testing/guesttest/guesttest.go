// Package guesttest is a runtime for tests. Its programs are Go functions with
// one thread, which need no build.
package guesttest

import (
	"crypto/sha256"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"locksim/internal/base/resp"
	"locksim/internal/harness/guest"
)

// Failed is the reply to a request that got an error, or no reply.
const Failed = "(failed)"

// Program is a guest.Runtime.
type Program func(*Process)

// Run implements guest.Runtime.
func (f Program) Run(host guest.Host) (exit guest.Exit) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case guest.Exit:
			exit = r
		default:
			panic(r)
		}
	}()
	f(&Process{Host: host, Timeout: 3 * time.Second, conns: map[string]guest.Conn{}})
	return exit
}

// Sum implements guest.Runtime.
func (Program) Sum() (sum [sha256.Size]byte) { return sum }

// Close implements guest.Runtime.
func (Program) Close() error { return nil }

// Process is what a program works with.
type Process struct {
	guest.Host
	// Timeout is how long it waits for a reply.
	Timeout time.Duration
	// Anonymous leaves the call sites out, as for a library that acts on its own.
	Anonymous bool
	// Background makes its calls those of another thread.
	Background bool
	// Line is where an interpreter is in its script, or 0. It is added to the call sites.
	Line int
	// AfterResponse is called once when the current HTTP request has been answered, unless it is nil.
	AfterResponse func()
	conns         map[string]guest.Conn
}

// caller returns the frames of the program: those in test files and in package recipe.
func (p *Process) caller() guest.Caller {
	from := guest.Caller{Thread: 1}
	if p.Background {
		from.Thread++
	}
	if p.Line > 0 {
		from.Stack = []guest.Site{{File: "script", Line: p.Line}}
	}
	if !p.Anonymous {
		var s stack
		s.depth = runtime.Callers(3, s.pcs[:])
		from.Stack = append(from.Stack, s.sites()...)
	}
	return from
}

type stack struct {
	pcs   [8]uintptr
	depth int
}

// decodedStacks holds the sites of each stack. Decoding one for each request would take a tenth of a test's time.
var decodedStacks sync.Map

func (s stack) sites() (sites []guest.Site) {
	if known, found := decodedStacks.Load(s); found {
		return known.([]guest.Site)
	}
	frames := runtime.CallersFrames(slices.Clone(s.pcs[:s.depth]))
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		if strings.HasSuffix(frame.File, "_test.go") || path.Base(path.Dir(frame.File)) == "recipe" {
			sites = append(sites, guest.Site{File: frame.File, Line: frame.Line})
		}
	}
	decodedStacks.Store(s, sites)
	return sites
}

// Caller returns the lines of the program that are running, for a client that writes to a connection itself.
func (p *Process) Caller() guest.Caller { return p.caller() }

// Log prints a line.
func (p *Process) Log(line string) { p.Print([]byte(line+"\n"), p.caller()) }

// Exit ends the process.
func (p *Process) Exit(exit guest.Exit) { panic(exit) }

// Sleep waits.
func (p *Process) Sleep(d time.Duration) { p.wait(func() bool { return false }, d) }

func (p *Process) wait(ready func() bool, d time.Duration) {
	for deadline := p.Monotonic() + d; ; d = deadline - p.Monotonic() {
		if p.Wait(ready, d); p.TakeSignal() { // Like a Go program, it ends even as PID 1.
			p.Exit(guest.Exit{Code: guest.Terminated})
		}
		if ready() || d >= 0 && p.Monotonic() >= deadline {
			return
		}
	}
}

// Exchange sends bytes to an address and returns those that come back, or [Failed].
func (p *Process) Exchange(address, request string) string {
	conn := p.conns[address]
	if conn == nil {
		conn = p.Dial(address)
		p.conns[address] = conn
	}
	if conn.Write([]byte(request), p.caller()) == nil {
		p.wait(conn.Readable, p.Timeout)
		buffer := make([]byte, 1024)
		if n, err := conn.Read(buffer); err == nil {
			return string(buffer[:n])
		}
	}
	conn.Close()
	delete(p.conns, address)
	return Failed
}

// RedisAt sends a command to a server. It returns the reply's last line
// without its type, "nil", or [Failed].
func (p *Process) RedisAt(server string, args ...any) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = fmt.Sprint(arg)
	}
	lines := strings.Fields(p.Exchange(server+":6379", resp.Strings(words...)))
	switch {
	case lines[0][0] == '-':
		return Failed
	case lines[0] == "$-1" || lines[0] == "*-1":
		return "nil"
	}
	return strings.TrimLeft(lines[len(lines)-1], "+:")
}

// Redis is RedisAt for r1.
func (p *Process) Redis(args ...any) string { return p.RedisAt("r1", args...) }

// Post writes to an HTTP host, with header lines that end in "\r\n".
func (p *Process) Post(host string, headers ...string) string {
	return p.Exchange(host+":80", "POST / HTTP/1.1\r\nHost: "+host+"\r\n"+strings.Join(headers, "")+"Content-Length: 2\r\n\r\n"+p.Name()[:2])
}
