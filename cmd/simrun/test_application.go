package main

import (
	"context"
	"os"
	"slices"

	"github.com/mattn/go-shellwords"
	"github.com/spf13/pflag"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/process"
)

// applicationFlags are the flags of simrun test that give a program its work.
type applicationFlags struct {
	requests, setups []string
	// wire holds the requests once they have been read. That is done once, since a file may be a pipe.
	wire []string
}

func (a *applicationFlags) flags(f *pflag.FlagSet) {
	f.StringArrayVar(&a.requests, "request", nil,
		"send each copy an HTTP `REQUEST`, such as 'POST /orders/7/pay {\"amount\":5}', or those of a .http file; may be repeated")
	f.StringArrayVar(&a.setups, "setup", nil, "start each run from the data that a `PROGRAM` or command leaves in the servers; may be repeated")
}

func (a *applicationFlags) readRequests() ([]string, error) {
	if a.wire != nil {
		return a.wire, nil
	}
	for _, argument := range a.requests {
		requests, err := httpfile.Read(argument)
		if err != nil {
			return nil, usage("--request %.80q: %v", argument, err)
		}
		a.wire = append(a.wire, requests...)
	}
	return a.wire, nil
}

// loadSetup returns the set-up programs, with the environment of the program under test.
func (t *programTest) loadSetup(ctx context.Context, env []string) (programs []process.Program, err error) {
	for i, argument := range t.application.setups {
		words := []string{argument}
		if _, err := os.Stat(argument); err != nil {
			parser := shellwords.NewParser()
			if words, err = parser.Parse(argument); err != nil || len(words) == 0 || parser.Position >= 0 {
				return nil, usage("--setup %q: want one program or command, such as seed.py or 'python manage.py migrate'", argument)
			}
		}
		_, err := os.Stat(words[0])
		isCommand := err != nil && len(words) > 1
		options := process.Options{Args: words[1:], Env: env, Command: isCommand, Native: slices.Contains(t.nativeSetups, i)}
		program, err := t.load(ctx, words[0], options)
		if err != nil {
			return nil, usage("--setup: %v", err)
		}
		programs = append(programs, program)
	}
	return programs, nil
}
