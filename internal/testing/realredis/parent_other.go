//go:build !linux

package realredis

import "os/exec"

// killWithParent does nothing: without a parent-death signal, only the cleanup ends the server.
func killWithParent(*exec.Cmd) {}
