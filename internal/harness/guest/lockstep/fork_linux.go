package lockstep

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// nativeMemory bounds the private, writable mappings of a process. Thread stacks count in full.
	nativeMemory = 4 << 30
	// noRandomAddresses is ADDR_NO_RANDOMIZE, a flag of personality(2).
	noRandomAddresses = 0x40000
)

// parent is the thread that starts the processes of a native program. Their forks are
// its children too, and the kernel kills them all when it ends.
type parent struct {
	Native
	patience patience
	// diagnostics receives what the loader and the shim print. The program's own output arrives as requests.
	diagnostics *os.File
	jobs        chan func()
}

func newParent(n Native, p patience) (*parent, error) {
	fd, err := unix.MemfdCreate("diagnostics", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating a file in memory: %w", err)
	}
	thread := &parent{Native: n, patience: p, diagnostics: os.NewFile(uintptr(fd), "diagnostics"), jobs: make(chan func())}
	go func() {
		runtime.LockOSThread() // It is never unlocked, so that no other goroutine gets its confinement.
		for job := range thread.jobs {
			job()
		}
	}()
	err = thread.do(func() error {
		// A container may forbid this. A program whose requests then depend on addresses is reported as not deterministic.
		_, _, _ = unix.RawSyscall(unix.SYS_PERSONALITY, noRandomAddresses, 0, 0)
		return confineThread()
	})
	if err != nil {
		close(thread.jobs)
		return nil, errors.Join(err, thread.diagnostics.Close())
	}
	return thread, nil
}

func (p *parent) do(job func() error) error {
	done := make(chan error)
	p.jobs <- func() { done <- job() }
	return <-done
}

func (p *parent) close() error {
	close(p.jobs)
	err := p.diagnostics.Close()
	for _, file := range p.Files {
		err = errors.Join(err, file.Close())
	}
	return err
}

// fork is a native process.
type fork struct {
	parent *parent
	// pid is 0 unless the process exists.
	pid    int
	socket *os.File
	lines  *bufio.Reader
}

// newFork returns a process that is yet to start, and its end of the socket.
func (p *parent) newFork() (*fork, *os.File, error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}
	if err := unix.SetNonblock(ends[0], true); err != nil {
		return nil, nil, errors.Join(err, unix.Close(ends[0]), unix.Close(ends[1]))
	}
	socket := os.NewFile(uintptr(ends[0]), "process")
	return &fork{parent: p, socket: socket, lines: bufio.NewReader(socket)}, os.NewFile(uintptr(ends[1]), "simulator"), nil
}

// boot starts a process, which awaits its start.
func (p *parent) boot(first start) (*fork, error) {
	command := exec.Command(p.Command[0], slices.Concat(p.Command[1:], first.Args)...)
	command.Env, command.Dir = p.Env(slices.Concat(baseEnvironment(), first.Env)), p.Folder
	return p.start(command)
}

func (p *parent) start(command *exec.Cmd) (*fork, error) {
	f, theirs, err := p.newFork()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	command.Stdout, command.Stderr, command.ExtraFiles = p.diagnostics, p.diagnostics, append([]*os.File{theirs}, p.Files...)
	if err = p.do(func() error { return startTied(command) }); err == nil {
		f.pid = command.Process.Pid
		err = errors.Join(command.Process.Release(), limitMemory(f.pid, nativeMemory))
	}
	if err != nil {
		f.end()
		return nil, fmt.Errorf("it did not start: %w", err)
	}
	return f, nil
}

// duplicate returns a copy that awaits the same answer. In place of that answer
// the process gets the copy's socket, and it replies with the copy's PID.
func (f *fork) duplicate() (*fork, error) {
	twin, theirs, err := f.parent.newFork()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	if twin.pid, err = f.forkOnto(theirs); err != nil {
		twin.end()
		return nil, fmt.Errorf("it could not be forked: %w", err)
	}
	return twin, nil
}

func (f *fork) forkOnto(socket *os.File) (pid int, err error) {
	raw, err := f.socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	var sent error
	err = raw.Control(func(fd uintptr) {
		sent = unix.Sendmsg(int(fd), []byte{0}, unix.UnixRights(int(socket.Fd())), nil, unix.MSG_NOSIGNAL)
	})
	if err = errors.Join(err, sent); err != nil {
		return 0, err
	}
	line, err := patience{limit: f.parent.patience.limit}.of(f.pid).readLine(f.socket, f.lines)
	if err != nil {
		return 0, err
	}
	if pid, err = strconv.Atoi(line); err == nil && pid < 0 {
		return 0, unix.Errno(-pid)
	}
	return pid, err
}

func (f *fork) exchange(answer string) (string, error) {
	if _, err := f.socket.WriteString(answer + "\n"); err != nil {
		return "", f.explainExit()
	}
	line, err := f.parent.patience.of(f.pid).readRequest(f.socket, f.lines, f.parent.Aside, f.socket)
	if errors.Is(err, errHungUp) {
		return "", f.explainExit()
	}
	return line, err
}

// explainExit says why a process has closed its socket.
func (f *fork) explainExit() error {
	status := f.reap()
	diagnostics, err := io.ReadAll(io.NewSectionReader(f.parent.diagnostics, 0, maxDiagnostics))
	switch line, _, _ := bytes.Cut(bytes.TrimSpace(diagnostics), []byte("\n")); {
	case err != nil:
		return errors.Join(errHungUp, err)
	case status.Signaled():
		return fmt.Errorf("it was killed by %s", unix.SignalName(status.Signal()))
	default:
		return fmt.Errorf("it could not run: %s", line)
	}
}

func (f *fork) cpuTime() (time.Duration, error) {
	const scheduledTime = 2 // The clock of a process, as clock_getcpuclockid(3) computes it.
	var used unix.Timespec
	err := unix.ClockGettime(int32(^f.pid<<3|scheduledTime), &used)
	return time.Duration(used.Nano()), err
}

// reap kills the process, unless it has ended, and waits for it.
func (f *fork) reap() (status unix.WaitStatus) {
	if f.pid == 0 {
		return status
	}
	_ = unix.Kill(f.pid, unix.SIGKILL) // It cannot fail: the PID is that of a child until the wait.
	for {
		if _, err := unix.Wait4(f.pid, &status, 0, nil); err != unix.EINTR {
			break
		}
	}
	f.pid = 0
	return status
}

func (f *fork) end() {
	f.reap()
	f.socket.Close()
}
