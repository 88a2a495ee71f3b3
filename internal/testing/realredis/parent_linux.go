package realredis

import (
	"os/exec"
	"syscall"
)

// killWithParent ends the server even if the test crashes before its cleanup.
func killWithParent(server *exec.Cmd) {
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
