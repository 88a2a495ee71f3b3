package lockstep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"locksim/internal/harness/guest"
)

// Each message is one line of JSON. The interpreter reads from file descriptor 3
// and writes to 4. It gets a start, and then an answer to each of its requests.
// A native process has one socket for both, as descriptor 3.
// Times are in microseconds, and bytes in base64.
const (
	// stopLine ends a process. It can take the place of any answer.
	stopLine = `{"stop":true}`
	// keepLine asks a process of a script that [Script.Forks] to become a snapshot. It precedes an answer.
	keepLine = `{"keep":true}`
	// idleLine is the reply to either, from an interpreter that can take another start or a snapshot that can take another answer.
	idleLine = "idle"
)

// start begins a process.
type start struct {
	File  string   `json:"file"`
	Name  string   `json:"name"`
	PID   int      `json:"pid"`
	Args  []string `json:"args,omitempty"`
	Env   []string `json:"env"`
	Seed  []byte   `json:"seed"`
	Reuse bool     `json:"reuse"`
	// Now is that of an answer, until the first comes.
	Now int64 `json:"now,omitempty"`
	// Early is set after [Program.RefuseEarly].
	Early bool `json:"early,omitempty"`
	// OwnHashSeed is for the launcher. It is encoded so that the caches tell such processes apart.
	OwnHashSeed bool `json:"own_hash_seed,omitempty"`
	// Command is set for a subprocess, and Static is the path of its executable if the shim has to load that.
	Command *command `json:"command,omitempty"`
	Static  []byte   `json:"static,omitempty"`
}

// request is a system call of a process. [machine.serve] lists the operations.
type request struct {
	Op string
	// Conn is a number that the process has chosen when it dialed, listened or accepted.
	Conn  int
	Conns []int
	// Listener is the one to accept Conn from.
	Listener int
	Data     []byte
	Text     string
	// Timeout is negative for no limit.
	Timeout int64
	Code    int
	Crashed bool
	Options map[guest.SocketOption]int
	// Native means that what is unsupported or refused may run as a native program.
	Native bool
	// Remedy is the way around what is refused, and Server means that it is needed to reach one.
	Remedy string
	Server bool
	// Access is to the file at Text, and SinceRead the time since that was last read.
	Access    guest.FileAccess
	SinceRead int64
	// PID is that of a subprocess, which runs Command. Complete means that Data is all of its input.
	PID      int
	Command  *command
	Complete bool

	// The remaining fields describe the caller, as in [guest.Caller].

	Stack          []guest.Site
	Library        guest.Frames
	Thread, Parent uint64
	Reaction       bool
	// Step is the number of a step of the process, from 1, or 0 if unknown.
	Step int
	// NewSteps declares the next steps, each by the numbers of those that it follows.
	NewSteps [][]int
}

// String describes a request for an error message.
func (r *request) String() string {
	text := r.Op
	if detail := r.Text + string(r.Data); detail != "" {
		text += fmt.Sprintf(" %.120q", detail)
	} else if r.Timeout > 0 {
		text += " " + r.timeout().String()
	}
	return text + r.location()
}

func (r *request) location() string {
	if len(r.Stack) == 0 {
		return ""
	}
	return fmt.Sprintf(" at %s:%d", filepath.Base(r.Stack[0].File), r.Stack[0].Line)
}

func (r *request) timeout() time.Duration {
	const century = 100 * 365 * 24 * time.Hour
	return time.Duration(min(r.Timeout, century.Microseconds())) * time.Microsecond
}

// answer is the result of a request. It carries the wall time only on demand, so
// that processes that start at different times can share a cached dialogue.
type answer struct {
	// Now is the time since the start of the process, plus its [guest.Host.Uptime].
	Now  int64 `json:"now"`
	Wall int64 `json:"wall,omitempty"`
	// Suspended is the time that the machine has spent in suspension, on demand.
	Suspended int64  `json:"suspended,omitempty"`
	Data      []byte `json:"data,omitempty"`
	// Code is the exit status of a subprocess, whose output is in Data and Stderr.
	Code   int    `json:"code,omitempty"`
	Stderr []byte `json:"stderr,omitempty"`
	// Error is the name of an errno, or EOF.
	Error string `json:"error,omitempty"`
	// Ready holds the connections that can be read, and the listeners that can accept.
	Ready []int `json:"ready,omitempty"`
	// Signal reports SIGTERM.
	Signal bool `json:"signal,omitempty"`
	// Learn asks a process to list the code that it loads from now on, in the text of its waits.
	Learn bool `json:"learn,omitempty"`
	// Batch lets a process collect the writes that end a line and lack "lock: ", which every marker has. It prints
	// them, without a caller, once they have 64 KiB and before any other request. The permission ends with that.
	Batch bool `json:"batch,omitempty"`
}

func encode[Message start | answer](message Message) string {
	line, err := json.Marshal(message)
	if err != nil {
		panic(err) // Every value of these types has an encoding.
	}
	return string(line)
}

// machine serves the requests of one process.
type machine struct {
	host      guest.Host
	conns     map[int]guest.Socket
	listeners map[int]guest.Listener
	buffer    [16 << 10]byte
	// bootstrap is a temporary path, which printed stack traces must not show.
	bootstrap []byte
	lineage   guest.Lineage
	// steps holds the steps that the process has declared.
	steps        []*guest.Step
	subprocesses *subprocesses
	// born is the host's monotonic time at the start of the process. It is 0 unless that has replaced its master.
	born time.Duration
}

// forgetMaster prepares for a worker that starts as a new program. The master's connections stay open, but nobody serves its ports.
func (m *machine) forgetMaster() {
	for _, id := range slices.Sorted(maps.Keys(m.listeners)) {
		m.listeners[id].Close()
	}
	clear(m.listeners)
	clear(m.conns)
	m.subprocesses.abandon()
	m.steps, m.born = nil, m.host.Monotonic()
}

// caller adds a request's new steps to the lineage and returns who has made it.
// It reports false if the request names a step that was not declared.
func (m *machine) caller(r *request) (from guest.Caller, ok bool) {
	var after []*guest.Step
	for _, numbers := range r.NewSteps {
		after = after[:0]
		for _, n := range numbers {
			if !m.isDeclared(n) {
				return from, false
			}
			after = append(after, m.steps[n-1])
		}
		m.steps = append(m.steps, m.lineage.Add(after...))
	}
	from = guest.Caller{Stack: r.Stack, Library: r.Library, Thread: r.Thread, Parent: r.Parent, Reaction: r.Reaction}
	if m.isDeclared(r.Step) {
		from.Step = m.steps[r.Step-1]
	}
	return from, r.Step == 0 || from.Step != nil
}

func (m *machine) isDeclared(step int) bool { return 1 <= step && step <= len(m.steps) }

// serve returns the answer to a request, or else how the process has ended.
func (m *machine) serve(r *request) (a answer, exit *guest.Exit) {
	from, declared := m.caller(r)
	switch conn := m.conns[r.Conn]; {
	case !declared:
		return a, &guest.Exit{Err: fmt.Errorf("its interpreter named an unknown step in the request %v", r)}
	case r.Op == "wall":
		a.Wall = m.host.Wall().Microseconds()
	case r.Op == "suspended":
		a.Suspended = m.host.Suspended().Microseconds()
	case r.Op == "unhandled": // Code is the number of a signal whose default action is to terminate.
		if !m.host.DiscardsSignals() {
			return a, &guest.Exit{Code: 128 + r.Code, Signalled: true}
		}
	case r.Op == "wait":
		a = m.wait(r)
	case r.Op == "print":
		m.host.Print(m.withoutBootstrap(r.Data), from)
	case r.Op == "preload":
		a = m.preload()
	case r.Op == "dial":
		m.conns[r.Conn] = m.host.Dial(r.Text)
	case r.Op == "listen":
		m.listeners[r.Conn] = m.host.Listen(r.Text)
	case r.Op == "accept" && m.listeners[r.Listener] != nil:
		a = m.accept(r)
	case r.Op == "close" && m.listeners[r.Conn] != nil:
		m.listeners[r.Conn].Close()
		delete(m.listeners, r.Conn)
	case r.Op == "write" && conn != nil:
		a.Error = errorName(conn.Write(r.Data, from))
	case r.Op == "read" && conn != nil:
		n, err := conn.Read(m.buffer[:])
		a.Data, a.Error = m.buffer[:n], errorName(err)
		if err == nil && conn.Readable() {
			a.Ready = []int{r.Conn}
		}
	case r.Op == "setsockopt" && conn != nil:
		for _, option := range slices.Sorted(maps.Keys(r.Options)) {
			conn.SetOption(option, r.Options[option])
		}
	case r.Op == "close" && conn != nil:
		delete(m.conns, r.Conn)
		conn.Close()
	case r.Op == "worker":
		m.host.BecomeWorker()
	case m.subprocesses.serves(r):
		a = m.subprocesses.serve(r, from)
	case r.Op == "exit":
		m.subprocesses.abandon()
		return a, &guest.Exit{Code: r.Code, Crashed: r.Crashed}
	case r.Op == "refused": // The process gets an error, and goes on.
		need := guest.Need{Kind: guest.Tool, What: r.Text + r.location(), Remedy: r.Remedy}
		if r.Server {
			need.Kind = guest.Store
		}
		m.host.Lacks(need, from)
	case r.Op == "file":
		m.host.UsesFile(r.Text, r.Access, time.Duration(r.SinceRead)*time.Microsecond)
	case r.Op == "exhausted": // Text is the limit.
		return a, &guest.Exit{Err: fmt.Errorf("it uses more than %s of memory, the limit for a simulated process", r.Text)}
	case r.Op == "unsupported":
		return a, &guest.Exit{Err: fmt.Errorf("it uses %s%s, which is not simulated", r.Text, r.location())}
	default:
		return a, &guest.Exit{Err: fmt.Errorf("its interpreter sent an invalid request: %v", r)}
	}
	a.Now = (m.host.Uptime() + m.host.Monotonic() - m.born).Microseconds()
	return a, nil
}

// mayBatchAfter reports whether the lines that follow a request can do without their callers.
func (m *machine) mayBatchAfter(r *request) bool {
	host, ok := m.host.(guest.Skimming)
	return ok && host.OnlyMarkersMatter() && r.Op == "print" && bytes.HasSuffix(r.Data, []byte("\n"))
}

func (m *machine) withoutBootstrap(output []byte) []byte {
	if len(m.bootstrap) == 0 {
		return output
	}
	return bytes.ReplaceAll(output, m.bootstrap, []byte("<locksim>"))
}

// onlyDisplays reports whether the data of a request reaches nobody but the user.
func (m *machine) onlyDisplays(r *request) bool {
	visit, isVisit := m.conns[r.Conn].(guest.Visit)
	return r.Op == "print" || r.Op == "write" && isVisit && visit.OnlyDisplays(r.Data)
}

func (m *machine) readable(id int) bool {
	if conn := m.conns[id]; conn != nil {
		return conn.Readable()
	}
	return m.listeners[id] != nil && m.listeners[id].Readable()
}

func (m *machine) accept(r *request) (a answer) {
	conn := m.listeners[r.Listener].Accept()
	if conn == nil {
		return answer{Error: errorName(guest.ErrAgain)}
	}
	m.conns[r.Conn] = conn
	a.Ready = slices.DeleteFunc([]int{r.Listener, r.Conn}, func(id int) bool { return !m.readable(id) })
	return a
}

func (m *machine) preload() answer {
	host, ok := m.host.(guest.Preloading)
	if !ok {
		return answer{}
	}
	list, learn := host.Preload()
	return answer{Data: []byte(list), Learn: learn}
}

func (m *machine) wait(r *request) (a answer) {
	if host, ok := m.host.(guest.Preloading); ok && r.Text != "" {
		host.Loaded(r.Text)
	}
	ready := func() bool { return slices.ContainsFunc(r.Conns, m.readable) }
	if r.Timeout != 0 && !ready() {
		m.host.Wait(ready, r.timeout())
	}
	for _, id := range r.Conns {
		if m.readable(id) {
			a.Ready = append(a.Ready, id)
		}
	}
	a.Signal = m.host.TakeSignal()
	return a
}

func errorName(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, io.EOF):
		return "EOF"
	case errors.Is(err, guest.ErrAgain):
		return "EAGAIN"
	case errors.Is(err, guest.ErrRefused):
		return "ECONNREFUSED"
	case errors.Is(err, guest.ErrTimedOut):
		return "ETIMEDOUT"
	case errors.Is(err, guest.ErrBrokenPipe):
		return "EPIPE"
	}
	return "ECONNRESET"
}
