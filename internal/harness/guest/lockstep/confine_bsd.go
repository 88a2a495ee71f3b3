//go:build unix && !linux

package lockstep

import (
	"os/exec"
	"syscall"
)

// startConfined starts a command in its own process group.
func startConfined(command *exec.Cmd) error {
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return command.Start()
}
