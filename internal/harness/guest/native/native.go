// Package native is the runtime for any dynamically linked Linux program on amd64, such as a
// JVM. A preloaded shim (_shim/shim.h) answers its system calls and runs all its threads on
// one kernel thread, so that it repeats exactly and can be forked at any request.
// The shim gets the calls through Syscall User Dispatch.
package native

import (
	"os"
	"path/filepath"
	"slices"
)

// Accepts reports whether a file is a Java archive, a Ruby or PHP script, or an executable.
func Accepts(info os.FileInfo) bool {
	executable := info.Mode()&0o111 != 0
	return info.Mode().IsRegular() && (executable || slices.Contains([]string{".jar", ".rb", ".php"}, filepath.Ext(info.Name())))
}

// BuildError is the go command's message about a program that does not build for this machine.
type BuildError string

func (e BuildError) Error() string { return string(e) }
