package lockstep

import (
	"os"
	"slices"
)

// Native describes a program that speaks the protocol through a shim, and can be forked at any request.
type Native struct {
	// Command is the absolute path of the executable, and the arguments that precede the user's.
	Command []string
	// Folder is the working directory. The files in it that match a pattern of Sources make up the program.
	Folder  string
	Sources []string
	// Env completes the environment of a process.
	Env func(env []string) []string
	// Files become the descriptors from 4 on. The runtime closes them.
	Files []*os.File
	// Bootstrap is a folder from [Unpack], or "". The runtime removes it.
	Bootstrap string
	// Skip is the number of a process's arguments that Command has taken over.
	Skip int
	// Aside may be nil. The runtime closes it.
	Aside Aside
	// Inspect fails for an executable that would not run under the shim as a subprocess.
	Inspect func(path string) (static bool, err error)
	// Worker is for a language whose servers start their workers as subprocesses, and is otherwise nil.
	// It recognizes one by its environment, and returns that in which it runs without its master.
	Worker func(env []string) (own []string, isWorker bool)
}

// workerStart reports whether a request starts the program again as its own worker, and how.
func (n Native) workerStart(master start, r *request) (worker start, ok bool) {
	if n.Worker == nil || r.Op != "spawn" || r.Command == nil || r.Command.Folder != n.Folder {
		return worker, false
	}
	argv, length := r.Command.Argv.split(), len(n.Command)
	if len(argv) < length || !slices.Equal(argv[:length], n.Command) {
		return worker, false
	}
	worker = master
	worker.PID, worker.Args = r.PID, argv[length:]
	worker.Env, ok = n.Worker(r.Command.Environ.split())
	return worker, ok
}
