package lockstep

import "os"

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
}
