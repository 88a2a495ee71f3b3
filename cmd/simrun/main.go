// Command simrun is a deterministic fault-injection simulator for distributed locks.
// docs/reference/commands.md is its reference.
//
//	simrun list
//	simrun run redlock-restart
//	simrun run gc-pause --set pause=9.5s --runs 100 --format json
//
// Exit codes, the first that applies:
//
//	130  interrupted (Ctrl-C): partial results have been printed
//	  2  bad usage or input, or a fault that the system cannot have
//	  4  the simulator itself failed
//	  1  an unexpected result, a bug or a violation
//	  3  a verdict is unknown
//	  0  every run was as expected, or nothing can be expected
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// The first Ctrl-C lets the run at hand come to its end, a later one does not.
	// timeout(1) sends its signal twice at once, to the process and to its group.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })
	a := &app{in: os.Stdin, out: os.Stdout, err: os.Stderr}
	os.Exit(a.main(ctx, os.Args[1:]))
}
