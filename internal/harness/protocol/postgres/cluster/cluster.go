// Package cluster runs a private PostgreSQL server whose backends take turns on
// virtual time. Free-running backends would race for locks, and the same seed
// would give different runs.
package cluster

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"time"
)

// Never is the deadline of a backend that has no timer.
const Never = time.Duration(math.MaxInt64)

// Cluster is a running server. It is for one goroutine at a time.
type Cluster interface {
	// Connect starts a backend whose random numbers follow from seed.
	Connect(seed uint64) (Backend, error)
	// Dump returns the database as SQL. No other backend may be at work. Wall is Unix time.
	Dump(wall time.Duration) (string, error)
	// Close stops the server and removes its files.
	Close() error
}

// Backend is the server process of one connection. It notices what its methods
// do only in a turn, and must not be used after it has exited.
type Backend interface {
	PID() int
	// Send queues bytes from the client.
	Send(data []byte)
	// Hangup closes the client's end of the connection.
	Hangup() error
	// Signal sends SIGINT to cancel the statement, or SIGTERM to end the session.
	Signal(signal os.Signal) error
	// Run lets the backend run until it blocks or exits. Wall is Unix time.
	Run(wall, monotonic time.Duration) (Turn, error)
}

// Turn is what a backend did while it ran.
type Turn struct {
	Output []byte
	// Woken holds the processes that it has signalled.
	Woken []int
	// Deadline is the monotonic time at which it needs its next turn, or Never.
	Deadline time.Duration
	Exited   bool
}

// Tools are the installed programs that a cluster needs.
type Tools struct{ binaries, compiler string }

// Find looks for the tools. Its error says what to install.
func Find() (Tools, error) {
	if runtime.GOOS != "linux" {
		return Tools{}, missing("Linux; run simrun in a container or a VM")
	}
	folders := binaryFolders()
	i := slices.IndexFunc(folders, func(folder string) bool {
		_, noServer := exec.LookPath(filepath.Join(folder, "postgres"))
		_, noInitdb := exec.LookPath(filepath.Join(folder, "initdb"))
		return noServer == nil && noInitdb == nil
	})
	if i < 0 {
		return Tools{}, missing("the server, version 14 or later; install it (apt install postgresql), " +
			"or set LOCKSIM_POSTGRES to the folder that has postgres and initdb")
	}
	compiler, err := exec.LookPath(cmp.Or(os.Getenv("CC"), "cc"))
	if err != nil {
		return Tools{}, missing("a C compiler; install one (apt install gcc libc6-dev), or set CC")
	}
	binaries, err := filepath.Abs(folders[i])
	return Tools{binaries, compiler}, err
}

func missing(what string) error {
	return fmt.Errorf("testing against PostgreSQL needs %s. The built-in models need no installation: try simrun break advisory", what)
}

// binaryFolders lists where the server may be, the preferred folder first.
func binaryFolders() []string {
	if chosen := os.Getenv("LOCKSIM_POSTGRES"); chosen != "" {
		return []string{chosen}
	}
	folders := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(folder string) bool { return !filepath.IsAbs(folder) })
	for _, pattern := range []string{"/usr/lib/postgresql/??/bin", "/usr/pgsql-??/bin", "/usr/local/pgsql/bin"} {
		versions, _ := filepath.Glob(pattern) // Only a malformed pattern is an error.
		slices.Reverse(versions)
		folders = append(folders, versions...)
	}
	return folders
}
