package lockstep

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Offsets in struct seccomp_data, on a little-endian machine.
const (
	syscallNumber = 0
	firstArgument = 16
)

// socketFilter kills a process that creates a network socket. A Unix socket only
// fails, because the C library tries one whenever it looks up a user. The filter
// catches mistakes. It is no defence against a hostile program.
var socketFilter = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: syscallNumber},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_SOCKET, Jt: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: firstArgument},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.AF_UNIX, Jt: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_TRAP},
	{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EACCES)},
}

// interpreterMemory bounds what an interpreter allocates, on its heap or beside it. The messages of both bootstraps state it.
const interpreterMemory = 2 << 30

// startConfined is confineThread, startTied and limitMemory.
func startConfined(command *exec.Cmd) error {
	if err := confineThread(); err != nil {
		return err
	}
	if err := startTied(command); err != nil {
		return err
	}
	if err := limitMemory(command.Process.Pid, interpreterMemory); err != nil {
		killGroup(command.Process)
		return errors.Join(fmt.Errorf("limiting its memory: %w", err), command.Wait())
	}
	return nil
}

// limitMemory bounds the private, writable mappings of a process, unless simrun itself has a lower limit.
func limitMemory(pid int, bytes uint64) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_DATA, &limit); err != nil {
		return err
	}
	limit.Cur = min(limit.Cur, bytes)
	return unix.Prlimit(pid, unix.RLIMIT_DATA, &limit, nil)
}

// confineThread puts socketFilter on the calling thread for good. The processes that it starts inherit that.
func confineThread() error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("dropping privileges: %w", err)
	}
	filter := unix.SockFprog{Len: uint16(len(socketFilter)), Filter: &socketFilter[0]}
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&filter)))
	if errno != 0 && errno != unix.EINVAL { // Emulators have no seccomp. The bootstrap's guards remain.
		return fmt.Errorf("installing the seccomp filter: %w", errno)
	}
	return nil
}

// startTied starts a command in its own process group. When the calling thread dies, the
// command gets SIGUSR2, which unlike SIGKILL lets a fork server take its fork along. Under nohup, SIGHUP would be ignored.
func startTied(command *exec.Cmd) error {
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGUSR2}
	if err := command.Start(); err != nil {
		return err
	}
	// The filter must not leave a core dump in the user's folder.
	if err := unix.Prlimit(command.Process.Pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil); err != nil {
		killGroup(command.Process)
		return errors.Join(fmt.Errorf("disabling core dumps: %w", err), command.Wait())
	}
	return nil
}
