//go:build !linux

package main

import "syscall"

func setUserTimeout(_, _ string, _ syscall.RawConn) error { return nil }
