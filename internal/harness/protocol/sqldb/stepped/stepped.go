// Package stepped runs a private database server whose sessions take turns on virtual time.
// Free-running sessions would race for locks, and the same seed would give different runs.
package stepped

import (
	"fmt"
	"math"
	"os"
	"time"
)

// Never is the deadline of a backend that has no timer.
const Never = time.Duration(math.MaxInt64)

// Recipe says how to run one kind of server.
type Recipe struct {
	// Name is what people call it, and Folder begins the name of its temporary folder.
	Name, Folder string
	// Programs are looked for in the folder that Variable names, or else in PATH and the Usual folders, which are patterns.
	Programs []string
	Variable string
	Usual    []string
	// Install says which versions work, and how to get one.
	Install string
	// Library is C source. It is compiled to step.so, and speaks the protocol of backend_linux.go over the socket "control".
	// A server without one has no backends: its product dials Socket, and sends only what cannot block.
	Library string
	// Script is run by sh with the folders of the programs and of the server, and then the Settings.
	// It has to run the server until its standard input ends, and then to remove the folder.
	Script   string
	Settings []string
	// Ready is a part of the line with which the server's log says that it accepts connections at Socket.
	Ready, Socket string
}

// Server is a running server. It is for one goroutine at a time.
type Server interface {
	// Connect starts a backend whose random numbers follow from seed.
	Connect(seed uint64) (Backend, error)
	// Folders returns where its programs and its own files are.
	Folders() (programs, own string)
	// Close stops the server and removes its files.
	Close() error
}

// Backend is the server process or thread of one connection. It notices what its methods
// do only in a turn, and must not be used after it has exited.
type Backend interface {
	PID() int
	// Send queues bytes from the client.
	Send(data []byte)
	// Hangup closes the client's end of the connection.
	Hangup() error
	// Signal sends a signal to its process.
	Signal(signal os.Signal) error
	// StallIn makes its next turn report the seams that it passes, and end at the nth, from 1. Any other n ends it at none.
	StallIn(n int)
	// Run lets the backend run until it blocks or exits. Wall is Unix time.
	Run(wall, monotonic time.Duration) (Turn, error)
}

// Turn is what a backend did while it ran.
type Turn struct {
	Output []byte
	// Woken holds the processes that it has signalled.
	Woken []int
	// Notes holds what the library has passed on from inside the server.
	Notes []byte
	// Seams holds those that it has come to, and Stalled means that it waits at the last.
	Seams   []Seam
	Stalled bool
	// Blocked means that it waits for another thread, and not for its client.
	Blocked bool
	// Deadline is the monotonic time at which it needs its next turn, or Never.
	Deadline time.Duration
	Exited   bool
}

// Seam is a place inside a request at which a real server can let another session get ahead: after the snapshot of a
// statement, which may be one in a routine or a trigger, or before a commit.
type Seam int64

// Commits reports whether a commit follows, and not a statement.
func (s Seam) Commits() bool { return s&1 != 0 }

// KeepsSnapshot reports whether its transaction is above READ COMMITTED.
func (s Seam) KeepsSnapshot() bool { return s&2 != 0 }

// IsSerializable reports whether it is SERIALIZABLE.
func (s Seam) IsSerializable() bool { return s&4 != 0 }

// Statement returns a number that the rounds of a loop share. It is 0 if that is not known.
func (s Seam) Statement() int64 { return int64(s >> 3) }

func (r *Recipe) missing(what string) error {
	return fmt.Errorf("testing against %s needs %s. The built-in models need no installation: try simrun break advisory", r.Name, what)
}
