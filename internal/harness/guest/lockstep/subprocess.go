package lockstep

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
)

// A subprocess is a function from a command and its input to output and an exit status. It runs under the shim like any native
// process, but to its end within one request of its parent, so no snapshot ever has to include it. Its input may not exist by
// then. If it reads that, it is dropped, and runs again once the parent has fed all of it (_shim/children.c).

const (
	// maxStream bounds the input of a subprocess, and its output. Each has to fit into one answer.
	maxStream = 2 << 20
	// maxCommands and maxCommandRequests bound the work of a subprocess together with those that it starts.
	maxCommands        = 100
	maxCommandRequests = 100_000
	// commandNotFound is the exit status of a shell that misses a command.
	commandNotFound = 127
)

var (
	errNeedsInput  = errors.New("reads its input")
	errInteractive = errors.New("waits for more input")
	errTooMuchData = fmt.Errorf("reads or writes more than %d MiB", maxStream>>20)
)

// command is a call of execve, with what the new program inherits.
type command struct {
	Path    string `json:"path"`
	Folder  string `json:"folder"`
	Argv    words  `json:"argv,omitempty"`
	Environ words  `json:"environ,omitempty"`
	// Changed holds the paths that the parent has changed, and Inherited its further descriptors. Neither can be used.
	Changed   words `json:"changed,omitempty"`
	Inherited []int `json:"inherited,omitempty"`
	// Merged means that standard output and standard error are one file.
	Merged bool `json:"merged,omitempty"`
}

// words is a list of C strings, which need not be UTF-8.
type words []byte

func (w words) split() []string {
	list := strings.Split(string(w), "\x00")
	return list[:len(list)-1]
}

// subprocess is a command that a process has started.
type subprocess struct {
	spawn *request
	from  guest.Caller
	seed  []byte
	// feed has its input, or is nil.
	feed *request
}

// need describes a subprocess that cannot be simulated. The reason is a predicate, such as "waits".
func (s *subprocess) need(reason error) guest.Need {
	what := fmt.Sprintf("the subprocess %s%s, which %v", filepath.Base(s.spawn.Command.Path), s.spawn.location(), reason)
	return guest.Need{Kind: guest.Tool, What: what}
}

// subprocesses runs the commands of one process.
type subprocesses struct {
	// program has the launcher and the cache for commands. It is nil if the runtime runs none.
	program *Program
	host    guest.Host
	// unfed holds those that wait for their input, by PID.
	unfed map[int]*subprocess
}

// effort counts towards maxCommands and maxCommandRequests.
type effort struct{ commands, requests int }

func newSubprocesses(program *Program, host guest.Host) *subprocesses {
	return &subprocesses{program: program, host: host, unfed: map[int]*subprocess{}}
}

func (all *subprocesses) serves(r *request) bool {
	return r.Op == "spawn" && r.Command != nil && all.program != nil || r.Op == "feed" && all.unfed[r.PID] != nil
}

// serve answers a request of the tested process. A command that cannot be simulated fails, and the host learns why.
func (all *subprocesses) serve(r *request, from guest.Caller) answer {
	s := all.subjectOf(r, from)
	a, err := all.try(s, &effort{})
	if err != nil {
		all.host.Lacks(s.need(err), s.from)
		return answer{Error: "EACCES"}
	}
	return a
}

// abandon reports those that have not run by the end of their parent.
func (all *subprocesses) abandon() {
	for _, pid := range slices.Sorted(maps.Keys(all.unfed)) {
		s := all.unfed[pid]
		all.host.Lacks(s.need(errInteractive), s.from)
	}
	clear(all.unfed)
}

func (all *subprocesses) subjectOf(r *request, from guest.Caller) *subprocess {
	if r.Op == "spawn" {
		return &subprocess{spawn: r, from: from, seed: drawSeed(all.host)}
	}
	s := all.unfed[r.PID]
	delete(all.unfed, r.PID)
	s.feed = r
	return s
}

// try returns the result of a subprocess, or the answer that asks for its input.
func (all *subprocesses) try(s *subprocess, spent *effort) (answer, error) {
	spent.commands++
	switch {
	case spent.commands > maxCommands:
		return answer{}, errors.New("starts too many commands")
	case s.feed != nil && len(s.feed.Data) > maxStream:
		return answer{}, errTooMuchData
	case s.feed != nil && !s.feed.Complete:
		return answer{}, errInteractive
	}
	e := execution{subprocess: s, children: newSubprocesses(all.program, all.host), spent: spent}
	err := e.run(all.program, all.host)
	if errors.Is(err, errNeedsInput) {
		all.unfed[s.spawn.PID] = s
		return answer{Error: errorName(guest.ErrAgain)}, nil
	}
	return e.result, err
}

// execution is one attempt to run a subprocess.
type execution struct {
	*subprocess
	children *subprocesses
	spent    *effort
	result   answer
}

func (e *execution) run(program *Program, host guest.Host) error {
	first := start{Name: host.Name(), PID: e.spawn.PID, Seed: e.seed, Command: e.spawn.Command}
	d := dialogue{program: program, first: first, reuse: reuseOf(host)}
	defer d.end()
	for line := encode(first); e.spent.requests < maxCommandRequests; e.spent.requests++ {
		if err := d.send(line); err != nil {
			return fmt.Errorf("cannot run (%w)", err)
		}
		r := &d.last.request
		if r.Op == "exit" {
			return e.exit(r)
		}
		a, err := e.serve(r, host)
		if err != nil {
			return err
		}
		line = encode(a)
	}
	return errors.New("does not end")
}

// serve fails for every request that is more than computing.
func (e *execution) serve(r *request, host guest.Host) (a answer, err error) {
	if e.children.serves(r) {
		return e.children.try(e.children.subjectOf(r, e.from), e.spent)
	}
	switch r.Op {
	case "input":
		if e.feed == nil {
			return a, errNeedsInput
		}
		return answer{Data: e.feed.Data}, nil
	case "output":
		return a, e.collect(r)
	case "wall":
		return answer{Wall: host.PeekWall().Microseconds()}, nil
	case "suspended", "file": // The shim refuses the changes that are left at its exit.
		return a, nil
	case "wait":
		return a, errors.New("waits")
	case "dial":
		return a, fmt.Errorf("connects to %s", r.Text)
	case "listen", "preload":
		return a, errors.New("listens")
	case "unhandled":
		return a, fmt.Errorf("ends with the signal %d", r.Code)
	case "exhausted":
		return a, fmt.Errorf("uses more than %s of memory", r.Text)
	case "refused", "unsupported":
		return a, fmt.Errorf("uses %s", r.Text)
	}
	return a, fmt.Errorf("makes the invalid request %v", r)
}

func (e *execution) collect(output *request) error {
	const standardError = 2
	stream := &e.result.Data
	if output.Conn == standardError && !e.spawn.Command.Merged {
		stream = &e.result.Stderr
	}
	*stream = append(*stream, output.Data...)
	if len(e.result.Data)+len(e.result.Stderr) > maxStream {
		return errTooMuchData
	}
	return nil
}

// exit does not pass on a failure that may be due to the simulation.
func (e *execution) exit(r *request) error {
	switch {
	case r.Crashed:
		return fmt.Errorf("crashes with status %d", r.Code)
	case r.Code == commandNotFound:
		return errors.New("misses a command (see --env PATH=...)")
	case len(e.children.unfed) > 0:
		return errors.New("leaves a command running")
	}
	e.result.Code = r.Code
	return nil
}
