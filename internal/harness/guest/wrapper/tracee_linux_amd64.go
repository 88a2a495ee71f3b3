package wrapper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// tracee is the ID of a thread that is being traced.
type tracee int

func (t tracee) file(name string) string { return fmt.Sprintf("/proc/%d/%s", t, name) }

// link returns the target of a link such as fd/1, or "" if there is none.
func (t tracee) link(name string) string {
	target, _ := os.Readlink(t.file(name))
	return target
}

func (t tracee) list(name string) ([]string, error) {
	data, err := os.ReadFile(t.file(name))
	if len(data) == 0 {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(data), "\x00"), "\x00"), err
}

var parentLine = regexp.MustCompile(`(?m)^PPid:\s+(\d+)`)

// parent returns 0 if that is not known.
func (t tracee) parent() tracee {
	status, _ := os.ReadFile(t.file("status"))
	match := parentLine.FindSubmatch(status)
	if match == nil {
		return 0
	}
	pid, _ := strconv.Atoi(string(match[1]))
	return tracee(pid)
}

// isOutputCaptured reports whether another process reads its standard output. Node.js makes its pipes from sockets.
func (t tracee) isOutputCaptured() bool {
	output := t.link("fd/1")
	return strings.HasPrefix(output, "pipe:") || strings.HasPrefix(output, "socket:")
}

func (t tracee) stringAt(address uint64) string {
	buffer := make([]byte, unix.PathMax)
	n, _ := unix.PtracePeekData(int(t), uintptr(address), buffer) // It fails at the end of the stack, after the string.
	text, _, _ := bytes.Cut(buffer[:n], []byte{0})
	return string(text)
}

// command describes a process that has just called exec.
func (t tracee) command() (c Command, err error) {
	words, err := t.list("cmdline")
	if err != nil || len(words) == 0 {
		return c, errors.Join(errors.New("it starts a program without a name"), err)
	}
	if c.Env, err = t.list("environ"); err != nil {
		return c, err
	}
	c.Folder, c.Args = t.link("cwd"), words[1:]
	named, err := t.namedFile()
	if err != nil {
		return c, err
	}
	// The link exe will not do, because Python finds its virtual environment by the path that it is started with.
	if c.Executable = c.Path(named); !isSameFile(c.Executable, t.file("exe")) {
		c.Executable = c.Path(words[0]) // It is a script, and the kernel has put its interpreter first.
	}
	c.Executable = filepath.Clean(c.Executable)
	return c, nil
}

// namedFile returns the path that was passed to exec.
func (t tracee) namedFile() (string, error) {
	const atExecFn, wordSize = 31, 8
	vector, err := os.ReadFile(t.file("auxv"))
	for ; len(vector) >= 2*wordSize; vector = vector[2*wordSize:] {
		if binary.LittleEndian.Uint64(vector) == atExecFn {
			return t.stringAt(binary.LittleEndian.Uint64(vector[wordSize:])), nil
		}
	}
	return "", errors.Join(errors.New("it starts a program that cannot be inspected"), err)
}

func isSameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

// exitAtOnce is "mov $SYS_exit_group, %eax; mov $status, %edi; syscall".
func exitAtOnce(status int) []byte {
	return []byte{0xb8, unix.SYS_EXIT_GROUP, 0, 0, 0, 0xbf, byte(status), 0, 0, 0, 0x0f, 0x05}
}

// skip replaces the first instructions of a process that has just called exec. Those are the loader's, if it has one.
func (t tracee) skip(status int) error {
	var r unix.PtraceRegs
	if err := unix.PtraceGetRegs(int(t), &r); err != nil {
		return err
	}
	_, err := unix.PtracePokeText(int(t), uintptr(r.Rip), exitAtOnce(status))
	return err
}

// refusedWrite returns the file that a thread which is stopped at a system call has just been forbidden to change, or "".
func (t tracee) refusedWrite() string {
	var r unix.PtraceRegs
	if unix.PtraceGetRegs(int(t), &r) != nil || int64(r.Rax) != -int64(unix.EACCES) {
		return ""
	}
	path, writes := openedPath(&r)
	if !writes {
		return ""
	}
	// Bash opens the terminal only to see whether there is one.
	if name := t.stringAt(*path); name != "/dev/tty" {
		return name
	}
	return ""
}

// openedPath returns the register with the path that a system call opens, or nil.
func openedPath(r *unix.PtraceRegs) (path *uint64, writes bool) {
	switch r.Orig_rax {
	case unix.SYS_OPEN:
		return &r.Rdi, r.Rsi&unix.O_ACCMODE != unix.O_RDONLY
	case unix.SYS_OPENAT:
		return &r.Rsi, r.Rdx&unix.O_ACCMODE != unix.O_RDONLY
	}
	return nil, false
}

// kill ends the process of a thread. The tracer's own filter refuses kill(2). It fails only for one that has ended.
func (t tracee) kill() {
	_, _, _ = unix.RawSyscall(unix.SYS_TKILL, uintptr(t), uintptr(unix.SIGKILL), 0)
}
