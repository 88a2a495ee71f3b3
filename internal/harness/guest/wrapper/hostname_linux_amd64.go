package wrapper

import (
	"os"
	"path/filepath"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hostname gives shells and utilities the name of a simulated host. With the real one, all copies would be the same owner.
// A UTS namespace would need privileges that most containers lack.
type hostname struct {
	// file holds the name.
	name, file string
	// redirected holds the path argument of each thread that is opening that file in place of another.
	redirected map[tracee]uint64
}

var hostnameFiles = []string{"/etc/hostname", "/proc/sys/kernel/hostname"}

// redZone is the number of bytes below the stack pointer that a function may use.
const redZone = 128

func newHostname(name, scratch string) (hostname, error) {
	h := hostname{name, filepath.Join(scratch, "hostname"), map[tracee]uint64{}}
	return h, os.WriteFile(h.file, []byte(name+"\n"), 0o600)
}

// substitute changes the system call at which a thread has stopped, if that asks for the name.
func (h hostname) substitute(p tracee) error {
	var r unix.PtraceRegs
	if err := unix.PtraceGetRegs(int(p), &r); err != nil {
		return err
	}
	if r.Orig_rax == unix.SYS_UNAME && r.Rax == 0 {
		var u unix.Utsname
		copy(u.Nodename[:len(u.Nodename)-1], h.name)
		_, err := unix.PtracePokeData(int(p), uintptr(r.Rdi)+unsafe.Offsetof(u.Nodename), u.Nodename[:])
		return err
	}
	path, writes := openedPath(&r)
	switch original, returns := h.redirected[p]; {
	case path == nil || writes:
		return nil
	case returns: // A system call must preserve its arguments.
		*path = original
		delete(h.redirected, p)
	case slices.Contains(hostnameFiles, p.stringAt(*path)):
		file := []byte(h.file + "\x00")
		h.redirected[p], *path = *path, r.Rsp-redZone-uint64(len(file))
		if _, err := unix.PtracePokeData(int(p), uintptr(*path), file); err != nil {
			return err
		}
	default:
		return nil
	}
	return unix.PtraceSetRegs(int(p), &r)
}
