package main

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

func setUserTimeout(_, _ string, c syscall.RawConn) error {
	var refused error
	err := c.Control(func(fd uintptr) { refused = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 3000) })
	return errors.Join(err, refused)
}
