//go:build unix

package lockstep

import (
	"os"
	"syscall"
)

const platformSupported = true

func killGroup(leader *os.Process) {
	_ = syscall.Kill(-leader.Pid, syscall.SIGKILL) // It fails only if the group is gone.
}

func brokeConfinement(state *os.ProcessState) bool {
	status, ok := state.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGSYS
}
