package main

import (
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// outliveOutput lets a command go on to write its files after its standard output or error has
// failed, as in "simrun test --junit out.xml | head". Other commands end with SIGPIPE, as filters do.
func (a *app) outliveOutput() {
	// Unlike signal.Ignore, this is not inherited by the programs under test.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	_, isExpendable := a.out.(*expendable)
	if _, isTerminal := terminal(a.out); !isTerminal && !isExpendable {
		a.out = &expendable{to: a.out}
	}
}

// expendable is a writer that saves its first error for later, and discards what follows.
type expendable struct {
	to  io.Writer
	err error
}

func (e *expendable) Write(data []byte) (int, error) {
	if e.err == nil {
		_, e.err = e.to.Write(data)
	}
	return len(data), nil
}

// failure returns the saved error, unless the reader has merely had enough.
func (e *expendable) failure() error {
	if errors.Is(e.err, syscall.EPIPE) {
		return nil
	}
	return e.err
}
