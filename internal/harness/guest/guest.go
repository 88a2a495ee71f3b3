// Package guest is the contract between a language runtime and the simulation.
//
// A [Runtime] runs one process of a user's program on a [Host], which provides
// virtual clocks, seeded randomness and simulated connections. A runtime knows
// nothing of locks or protocols: it yields bytes, log lines, call sites and an
// exit.
package guest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Runtime is a program that is ready to run. It is safe for concurrent use.
type Runtime interface {
	// Run runs one process to its end. The host's methods panic when the process
	// is killed or the run ends; Run must clean up and let that panic pass.
	Run(Host) Exit
	// Sum identifies the program's code.
	Sum() [sha256.Size]byte
	// Close frees the runtime. No process may be running.
	Close() error
}

// Limited is implemented by a [Runtime] whose processes need so much memory that
// only a few simulations should run at once.
type Limited interface {
	MaxParallel() int
}

// Inferring is implemented by a [Runtime] that may infer what a process does from copies with other clocks.
type Inferring interface {
	// UseTrueClocks makes every process run with its own clock, until the result is called.
	UseTrueClocks() (undo func())
}

// Impatient is implemented by a [Runtime] that fails all later processes once one has looped for ever, since each loop costs real time.
type Impatient interface {
	// ForgiveLoops lets processes run again, whatever others do from then on.
	ForgiveLoops()
}

// Restricted is implemented by a [Runtime] that can refuse code which the native runtime would run.
type Restricted interface {
	// RefusedCode names what a process has been refused, or is "".
	RefusedCode() string
	// RefuseEarly stops later processes as soon as they load a library that they would be stopped for using.
	RefuseEarly()
}

// Hashing is implemented by a [Runtime] whose interpreter may be told how to hash strings.
type Hashing interface {
	// SetsHashSeed reports whether it heeds [OwnHashSeed].
	SetsHashSeed() bool
}

// OwnHashSeed is the option with which each process hashes strings in its own way, as in production. The saved runs of
// earlier releases lack it.
const OwnHashSeed = "own-hash-seed"

// Configured is implemented by a [Host] whose program has options.
type Configured interface {
	Option(name string) bool
}

// Partial is implemented by a [Runtime] that may run other code than Linux would.
type Partial interface {
	// Stubbed lists the packages that run without the socket code that they have on Linux.
	Stubbed() []string
}

// Host is the simulated machine of one process. Its methods must be called on
// the goroutine that called [Runtime.Run].
type Host interface {
	// Name is the name of the process and of its machine, such as "c1".
	Name() string
	// PID is the process ID. As in containers, it is the same for every copy of a program, except in a run that varies it.
	PID() int
	// Args returns the arguments, without the program's name.
	Args() []string
	// Env returns the whole environment as NAME=value, each name once.
	Env() []string
	// Monotonic returns the time since the process started.
	Monotonic() time.Duration
	// Uptime is what the program's own readings of that clock begin with. It is 0, except in a run that varies it.
	Uptime() time.Duration
	// Suspended returns for how long the machine has been suspended, which Monotonic does not count.
	Suspended() time.Duration
	// Wall returns the time since the Unix epoch. Reading it is a step of the
	// simulation, at which a fault can be injected.
	Wall() time.Duration
	// PeekWall is Wall without the step.
	PeekWall() time.Duration
	// Random fills b from the seeded stream of the process.
	Random(b []byte)
	// Dial opens a TCP connection to host:port. That takes no time and cannot
	// fail: an unreachable server shows on the first write or read.
	Dial(address string) Socket
	// Listen opens a listener at host:port, or at the path of a Unix socket. The runtime chooses
	// a port if the program does not. It takes no time and cannot fail.
	Listen(address string) Listener
	// Wait lets virtual time pass until ready reports true, a signal arrives or
	// timeout is over. It may return earlier. A negative timeout means no limit.
	Wait(ready func() bool, timeout time.Duration)
	// TakeSignal reports whether SIGTERM has arrived since the last call.
	TakeSignal() bool
	// DiscardsSignals reports whether the kernel discards a signal that has no handler, as it
	// does for PID 1. Otherwise such a signal ends the process.
	DiscardsSignals() bool
	// BecomeWorker reports that the process is a server which goes on as its first worker. Its master runs no further.
	BecomeWorker()
	// Print takes bytes from standard output or standard error.
	Print(data []byte, from Caller)
	// Lacks reports that something has failed because it is not simulated, with an error that it could have in production.
	Lacks(need Need, from Caller)
	// UsesFile reports an access to a file, given by its absolute path. For [Updates], the last read was some time ago.
	UsesFile(path string, access FileAccess, sinceRead time.Duration)
	// Unsupported reports that the run is unlike any in production, so that it cannot be judged.
	Unsupported(what string)
}

// Restarting is implemented by a [Host] whose process may take the place, and so the name, of an earlier one.
type Restarting interface {
	IsRestart() bool
}

// Mounts is implemented by a [Host] that provides files, such as a kubeconfig.
type Mounts interface {
	// MountedFile returns the content of the file at an absolute path.
	MountedFile(path string) (content string, ok bool)
}

// Conn is a non-blocking connection to a simulated server.
type Conn interface {
	// Write sends data, which it does not retain. It can fail with [ErrBrokenPipe].
	Write(data []byte, from Caller) error
	// Readable reports whether Read has data or an error to return.
	Readable() bool
	// Read fails with [ErrAgain], [ErrRefused], [ErrReset], [ErrTimedOut] or io.EOF.
	Read(buffer []byte) (int, error)
	Close()
}

// Listener is a non-blocking source of incoming connections.
type Listener interface {
	// Readable reports whether Accept has a connection to return.
	Readable() bool
	// Accept returns the next connection, or nil.
	Accept() Socket
	Close()
}

// Socket is a [Conn] that a process has dialed or accepted.
type Socket interface {
	Conn
	// SetOption is setsockopt(2). It ignores an option that is not simulated.
	SetOption(option SocketOption, value int)
}

// Visit is an accepted [Socket] whose other end is the test's own HTTP client.
// That acts on the status of a response, on its cookies, and on what a later request takes from it.
type Visit interface {
	Socket
	// OnlyDisplays reports whether a part of the response reaches nobody but the user.
	OnlyDisplays(data []byte) bool
}

// SocketOption is the name that Linux has for an option.
type SocketOption string

// The simulated options. Times are in seconds, but UserTimeout is in milliseconds.
const (
	KeepAlive    SocketOption = "SO_KEEPALIVE"
	KeepIdle     SocketOption = "TCP_KEEPIDLE"
	KeepInterval SocketOption = "TCP_KEEPINTVL"
	KeepCount    SocketOption = "TCP_KEEPCNT"
	UserTimeout  SocketOption = "TCP_USER_TIMEOUT"
)

// The errors of a [Conn].
var (
	ErrAgain      = errors.New("no data yet")
	ErrRefused    = errors.New("connection refused")
	ErrReset      = errors.New("connection reset")
	ErrTimedOut   = errors.New("connection timed out")
	ErrBrokenPipe = errors.New("broken pipe")
)

// Caller is the user code on whose behalf something is sent or printed.
type Caller struct {
	// Stack holds the frames in the user's own files, innermost first. It is
	// empty if none is known, and is never modified.
	Stack []Site
	// Library holds the frames of installed packages that the first of Stack has called. It only explains a finding.
	Library Frames
	// Thread identifies the goroutine, thread or task that Stack belongs to, and
	// Parent the one that started it. Each is 0 if unknown.
	Thread, Parent uint64
	// Step is the call's place in the lineage of the process, or nil if unknown.
	Step *Step
	// Reaction means that the user's code made the call while an event loop was
	// handling input of this instant. It stands in for Thread, which such a
	// runtime cannot know.
	Reaction bool
}

// Site is a line of source code.
type Site struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

func (s Site) String() string { return fmt.Sprintf("%s:%d", s.File, s.Line) }

// Frames is a stack with one FILE:LINE on each line, innermost first. Every request has one, and few are ever decoded.
type Frames string

// Sites decodes the frames.
func (f Frames) Sites() (sites []Site) {
	for frame := range strings.SplitSeq(string(f), "\n") {
		colon := strings.LastIndexByte(frame, ':')
		if line, err := strconv.Atoi(frame[colon+1:]); err == nil && colon > 0 {
			sites = append(sites, Site{File: frame[:colon], Line: line})
		}
	}
	return sites
}

// Exit is how a process ended.
type Exit struct {
	// Code is the exit status.
	Code int
	// Crashed reports a panic or an uncaught exception.
	Crashed bool
	// Signalled means that the kernel ended it over a signal that PID 1 would have survived.
	Signalled bool
	// Err is set if the runtime had to stop the process, for example at its
	// memory limit. Such a run cannot be judged.
	Err error
}

// Terminated is the exit status of a process that did not handle SIGTERM.
const Terminated = 128 + 15

// Interruptible is a [Host] whose run the user can interrupt. Its Wait notices that by itself.
type Interruptible interface {
	// Interrupted reports whether the runtime should stop the process.
	Interrupted() bool
}

// Skimming is a [Host] that may not need to know who prints each line.
type Skimming interface {
	// OnlyMarkersMatter reports whether a line without a marker has no effect on the locks of a process.
	OnlyMarkersMatter() bool
}
