package wrapper

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// patience is the real time for a wrapper, which takes about a second.
	patience = 30 * time.Second
	// maxCommands ends a loop that restarts its command for ever.
	maxCommands = 16
	// shownOutput is how many bytes of a wrapper's output an error shows.
	shownOutput = 1500

	traceOptions = unix.PTRACE_O_EXITKILL | unix.PTRACE_O_TRACESYSGOOD | unix.PTRACE_O_TRACEEXEC |
		unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACECLONE
	// syscallStop is the signal of a stop at a system call, under PTRACE_O_TRACESYSGOOD.
	syscallStop = unix.SIGTRAP | 0x80
)

// tracer follows a wrapper and all its descendants.
type tracer struct {
	// input is the wrapper's standard input. A shell gives another to a background job.
	input string
	// roles holds that of each process which has called exec.
	roles map[tracee]role
	// watched holds the executables of the shells and utilities.
	watched map[string]bool
	// timers holds the processes of timeout(1).
	timers   map[tracee]*limit
	hostname hostname
	statuses map[int]int
	commands []Command

	// mu guards the remaining fields, with which another goroutine ends the trace.
	mu      sync.Mutex
	alive   map[tracee]bool
	failure error
}

// limit is a timeout, and whether a command has run under it.
type limit struct {
	Timeout
	used bool
}

// trace runs a wrapper to its end. It may write to the folder scratch. An error comes with the commands up to then.
func trace(ctx context.Context, wrapper *exec.Cmd, scratch string, given Conditions) ([]Command, error) {
	input, err := os.Create(filepath.Join(scratch, "input"))
	if err != nil {
		return nil, err
	}
	defer input.Close()
	output, err := os.OpenFile(filepath.Join(scratch, "output"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer output.Close()
	wrapper.Stdin, wrapper.Stdout, wrapper.Stderr = input, output, output
	wrapper.SysProcAttr = &syscall.SysProcAttr{Ptrace: true, Setsid: true}

	host, err := newHostname(given.Hostname, scratch)
	if err != nil {
		return nil, err
	}
	t := &tracer{
		input: input.Name(), hostname: host, statuses: given.Statuses,
		roles: map[tracee]role{}, watched: map[string]bool{}, timers: map[tracee]*limit{}, alive: map[tracee]bool{},
	}
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("it has not ended after %v", patience))
	defer cancel()
	defer context.AfterFunc(ctx, func() { t.fail(context.Cause(ctx)) })()
	err = onChildlessThread(func() error { return t.run(wrapper, scratch) })
	if err != nil && len(given.Statuses) == 0 { // Otherwise the output is about a failure that we have made up.
		err = withOutput(err, output.Name())
	}
	return t.commands, err
}

// onChildlessThread runs a job on a thread that has started no process, and that ends with the job. A tracer waits for all
// children of its thread, and would otherwise wait for a database server that an earlier goroutine has started there.
func onChildlessThread(job func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		const anyChild = unix.WEXITED | unix.WNOHANG | unix.WNOWAIT | unix.WALL | unix.WNOTHREAD
		if err := unix.Waitid(unix.P_ALL, 0, &unix.Siginfo{}, anyChild, nil); errors.Is(err, unix.ECHILD) {
			done <- job() // It is never unlocked, so that no other goroutine gets its confinement.
			return
		} else if err != nil {
			done <- fmt.Errorf("looking for child processes: %w", err)
		} else {
			done <- onChildlessThread(job) // While this one is locked, the next goroutine gets another.
		}
		runtime.UnlockOSThread()
	}()
	return <-done
}

func withOutput(failure error, file string) error {
	output, err := os.ReadFile(file)
	if output = bytes.TrimSpace(output); err != nil || len(output) == 0 {
		return failure
	}
	return fmt.Errorf("%w; without a network, and unable to change files, it printed:\n%s", failure, output[:min(len(output), shownOutput)])
}

func (t *tracer) run(wrapper *exec.Cmd, scratch string) error {
	if err := confineThread(scratch); err != nil {
		return err
	}
	if err := wrapper.Start(); err != nil {
		return fmt.Errorf("it cannot be started under ptrace: %w", err)
	}
	defer wrapper.Process.Release()
	status := t.follow(tracee(wrapper.Process.Pid))
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.failure != nil:
		return t.failure
	case len(t.statuses) > 0: // It may well fail if its command does.
		return nil
	case status.Signaled():
		return fmt.Errorf("it was killed by %s", unix.SignalName(status.Signal()))
	case status.ExitStatus() != 0:
		return fmt.Errorf("it exits with status %d", status.ExitStatus())
	case len(t.commands) == 0:
		return errors.New("it starts no command")
	}
	return nil
}

// follow returns how the first process has ended, once all have. A job may outlive its shell.
func (t *tracer) follow(root tracee) (result unix.WaitStatus) {
	for {
		var status unix.WaitStatus
		// Other threads have children of their own.
		pid, err := unix.Wait4(-1, &status, unix.WALL|unix.WNOTHREAD, nil)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return result
		}
		p := tracee(pid)
		isNew, failed := t.track(p, status.Stopped())
		if !status.Stopped() {
			delete(t.roles, p)
			delete(t.timers, p)
			if p == root {
				result = status
			}
			continue
		}
		if failed {
			continue
		}
		signal, err := t.handleStop(p, status, isNew, p == root)
		if err != nil {
			t.fail(err)
			continue
		}
		// Resuming fails only if the thread has been killed meanwhile, which the next wait reports.
		if t.watched[p.link("exe")] {
			_ = unix.PtraceSyscall(pid, int(signal))
		} else {
			_ = unix.PtraceCont(pid, int(signal))
		}
	}
}

// handleStop returns the signal that a thread is to get, or 0.
func (t *tracer) handleStop(p tracee, status unix.WaitStatus, isNew, isRoot bool) (unix.Signal, error) {
	switch {
	case isNew && isRoot:
		if err := unix.PtraceSetOptions(int(p), traceOptions); err != nil {
			return 0, err
		}
		return 0, t.handleExec(p)
	case status.TrapCause() == unix.PTRACE_EVENT_EXEC:
		return 0, t.handleExec(p)
	case isNew, status.TrapCause() > 0:
		return 0, nil
	case status.StopSignal() == unix.SIGALRM && t.roles[p] == timer: // Its limit is in simulated time.
		return 0, nil
	case status.StopSignal() != syscallStop:
		return status.StopSignal(), nil
	}
	// A script would go on after the error, and the command would be tested without what it should have found in the file.
	if file := p.refusedWrite(); file != "" && t.inheritedRole(p) != probe {
		return 0, fmt.Errorf("it writes to %s", file)
	}
	if err := t.hostname.substitute(p); !errors.Is(err, unix.ESRCH) { // The next wait reports a thread that has been killed.
		return 0, err
	}
	return 0, nil
}

// preload matches the options with which Node.js runs other code first. Yarn has one of its own, for a file .pnp.cjs.
var preload = regexp.MustCompile(`(^|\s)(-r|--require|--import|--(experimental-)?loader)[\s=]+(\S+)`)

func (t *tracer) handleExec(p tracee) error {
	c, err := p.command()
	if err != nil {
		return err
	}
	r := roleOf(c.Executable, c.Args, c.Folder)
	if from := t.inheritedRole(p); from == probe || from == prober && p.isOutputCaptured() && p.link("fd/1") != p.parent().link("fd/1") {
		r = probe
	}
	t.roles[p] = r
	switch r {
	case userCommand:
		return t.record(p, c)
	case shell, utility:
		t.watched[p.link("exe")] = true
	case timer:
		timeout, err := parseTimeout(c.Args)
		t.timers[p] = &limit{Timeout: timeout}
		return err
	case launcher:
		for _, match := range preload.FindAllStringSubmatch(toMap(c.Env)["NODE_OPTIONS"], -1) {
			if isInterpreter(c.Executable) && !strings.Contains(match[0], ".pnp.") {
				return fmt.Errorf("NODE_OPTIONS would have %s run %s outside the simulation", c, match[len(match)-1])
			}
		}
	}
	return nil
}

// inheritedRole is the role of a process, or else that of the nearest ancestor which has one.
func (t *tracer) inheritedRole(p tracee) role {
	for ; p != 0 && int(p) != os.Getpid(); p = p.parent() {
		if r, found := t.roles[p]; found {
			return r
		}
	}
	return userCommand
}

func (t *tracer) record(p tracee, c Command) error {
	switch {
	case p.isOutputCaptured():
		return fmt.Errorf("it needs the output of %s, which must not run outside the simulation", c)
	case p.link("fd/0") != t.input:
		return fmt.Errorf("it runs %s in the background, or with other input", c)
	case len(t.commands) == maxCommands:
		return fmt.Errorf("it starts more than %d commands, such as %s", maxCommands, c)
	}
	// With its usual name, an interpreter yields to LOCKSIM_NODE and the like, as it does without a wrapper.
	if usual, err := exec.LookPath(filepath.Base(c.Executable)); err == nil && usual == c.Executable {
		c.Executable = filepath.Base(usual)
	}
	var err error
	if c.Timeout, err = t.timeoutOf(p); err != nil {
		return err
	}
	t.commands = append(t.commands, c)
	return p.skip(t.statuses[len(t.commands)-1])
}

// timeoutOf returns the limit that an ancestor sets for a command. It counts from the command's start, so it cannot be shared.
func (t *tracer) timeoutOf(p tracee) (found Timeout, err error) {
	for ; p != 0 && int(p) != os.Getpid(); p = p.parent() {
		switch l := t.timers[p]; {
		case l == nil:
		case l.used || found.After > 0:
			return found, errors.New("it has several commands under one timeout, or several timeouts for one command")
		default:
			found, l.used = l.Timeout, true
		}
	}
	return found, nil
}

// track notes that a thread has stopped or ended. After a failure it kills it.
func (t *tracer) track(p tracee, alive bool) (isNew, failed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isNew, failed = !t.alive[p], t.failure != nil
	if !alive {
		delete(t.alive, p)
		return false, failed
	}
	t.alive[p] = true
	if failed {
		p.kill()
	}
	return isNew, failed
}

func (t *tracer) fail(reason error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failure = cmp.Or(t.failure, reason)
	for p := range t.alive {
		p.kill()
	}
}
