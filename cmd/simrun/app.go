package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"

	"golang.org/x/term"

	"locksim/internal/base/escape"
	"locksim/internal/base/secret"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/simulator/linearizability"
	"locksim/report"
	"locksim/tell"
)

// app is the command line with all that it touches.
type app struct {
	in       io.Reader
	out, err io.Writer
	programs programs
	// scenarioTexts holds the scenario files that have been read, by their paths.
	scenarioTexts map[string]scenarioText
	// secrets holds the credentials in files of requests, which no output shows.
	secrets secret.Set
}

// The exit codes besides 0.
const (
	exitUnexpected  = 1
	exitUsage       = 2
	exitUndecided   = 3
	exitFailed      = 4
	exitInterrupted = 130
)

// exit is an error that ends the program with a code. Without a message, all has
// been said.
type exit struct {
	code    int
	message string
}

func (e *exit) Error() string { return e.message }

// usage is an error in what the user has given.
func usage(format string, args ...any) error {
	return &exit{exitUsage, fmt.Sprintf(format, args...)}
}

// failed is an error that is not the user's.
func failed(format string, args ...any) error {
	return &exit{exitFailed, fmt.Sprintf(format, args...)}
}

// main does what args want and returns the exit code.
func (a *app) main(ctx context.Context, args []string) (code int) {
	defer func() {
		if r := recover(); r != nil { // Go would exit with the code of bad usage.
			a.warn("internal error, which is a bug in locksim: %v\n%s", r, debug.Stack())
			code = exitFailed
		}
	}()
	root := a.root(args)
	root.SetArgs(args)
	err := cmp.Or(root.ExecuteContext(ctx), a.programs.close(), sqldb.Shutdown())
	if out, ok := a.out.(*expendable); ok && out.failure() != nil {
		if err != nil && err.Error() != "" {
			a.warn("%v", err)
		}
		err = wrote(out.failure())
	}
	if err == nil {
		return 0
	}
	e := &exit{exitUsage, err.Error()} // what cobra itself refuses
	errors.As(err, &e)
	if e.message != "" {
		a.warn("%s", e.message)
	}
	return e.code
}

// warn prints a message on the standard error.
func (a *app) warn(format string, args ...any) {
	fmt.Fprintf(a.err, "simrun: %s\n", escape.Text(a.secrets.Text(fmt.Sprintf(format, args...))))
}

// layout is how texts are laid out on the standard output: in colour only on a
// terminal, and not where NO_COLOR is set.
func (a *app) layout() report.Options {
	fd, ok := terminal(a.out)
	if !ok {
		return report.Options{}
	}
	o := report.Options{Color: os.Getenv("NO_COLOR") == "", Width: tell.DefaultWidth}
	if width, _, err := term.GetSize(fd); err == nil && width > 0 {
		o.Width = min(o.Width, width)
	}
	return o
}

// terminal tells whether w is a terminal.
func terminal(w io.Writer) (fd int, ok bool) {
	f, ok := w.(*os.File)
	if !ok {
		return 0, false
	}
	fd = int(f.Fd())
	return fd, term.IsTerminal(fd)
}

// wrote makes an error of the program's from one of writing.
func wrote(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, linearizability.ErrDisagreement) {
		return failed("the simulator failed: %v", err)
	}
	return failed("writing the output: %v", err)
}
