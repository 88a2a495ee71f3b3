package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/testreport"
)

// namedTest is a test of the file, ready to run in its folder.
type namedTest struct {
	name, dir string
	*programTest
}

// runProject runs the tests of the file. The flags of the command line apply to each.
func (t *programTest) runProject(ctx context.Context) error {
	if t.command.Flags().Changed("save-test") {
		return usage("--save-test: want a program too, such as simrun test server.js --save-test pay")
	}
	path, saved, err := t.selectTests()
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(oneTestFlags, t.command.Flags().Changed); i >= 0 && len(saved) > 1 {
		return usage("--%s: want one test, such as --only %s", oneTestFlags[i], saved[0].Name)
	}
	var tests []namedTest
	for _, s := range saved {
		test, err := t.instantiate(path, s)
		if err != nil {
			return err
		}
		tests = append(tests, test)
	}
	suite, worst := t.runEach(ctx, tests)
	if t.wantsSummary() {
		err = t.summarize(suite)
	}
	err = cmp.Or(err, writeReport("--junit", t.junit, suite.WriteJUnit), writeReport("--sarif", t.sarif, suite.WriteSARIF))
	if err == nil && worst != 0 {
		return &exit{code: worst}
	}
	return err
}

// wantsSummary reports whether the output is about several tests, however many the file has.
func (t *programTest) wantsSummary() bool {
	return len(t.project.only) != 1 && !slices.ContainsFunc(oneTestFlags, t.command.Flags().Changed)
}

func (t *programTest) summarize(suite testreport.Suite) error {
	if t.format == json {
		return wrote(suite.WriteJSON(t.app.out))
	}
	return wrote(suite.WriteSummary(t.app.out, t.layout()))
}

// exitOrder holds the exit codes, from the one that all others outweigh.
var exitOrder = []int{0, exitUndecided, exitUnexpected, exitFailed, exitUsage, exitInterrupted}

// runEach runs tests one after another, since each uses all cores. It returns their results and the worst exit code.
func (t *programTest) runEach(ctx context.Context, tests []namedTest) (suite testreport.Suite, worst int) {
	for _, test := range tests {
		member, ended := testreport.Member{Name: test.name, Dir: filepath.ToSlash(test.dir)}, &exit{}
		switch {
		case ctx.Err() != nil:
			ended, member.Error = &exit{code: exitInterrupted}, "interrupted before this test"
		case t.search.FailFast && suite.Status() == testreport.Fail:
			member.Error = "--fail-fast has stopped before this test"
		default:
			err := t.underHeading(test.name, func() error { return test.runInFolder(ctx) })
			if err != nil && !errors.As(err, &ended) {
				ended = &exit{exitUsage, err.Error()}
			}
			if ended.message != "" {
				t.warn("%s: %s", test.name, ended.message)
			}
			if member.Result = test.result; member.Result == nil {
				member.Error = cmp.Or(test.secrets.Text(ended.message), "it has no result")
			}
		}
		suite = append(suite, member)
		worst = exitOrder[max(slices.Index(exitOrder, worst), slices.Index(exitOrder, ended.code))]
	}
	return suite, worst
}

// underHeading sets the text that a test prints apart from that of the others.
func (t *programTest) underHeading(name string, test func() error) error {
	if !t.wantsSummary() || t.format != text {
		return test()
	}
	if _, err := fmt.Fprintf(t.app.out, "== %s\n", name); err != nil {
		return wrote(err)
	}
	ended := test()
	_, err := fmt.Fprintln(t.app.out)
	return cmp.Or(wrote(err), ended)
}

// runInFolder runs the test, and frees its runtimes and servers for the next.
func (n namedTest) runInFolder(ctx context.Context) (err error) {
	home, err := os.Getwd()
	if err != nil {
		return failed("%v", err)
	}
	if err := changeDirectory(n.dir); err != nil {
		return usage("dir: %v", err)
	}
	defer func() {
		if failure := cmp.Or(n.programs.close(), sqldb.Shutdown(), changeDirectory(home)); failure != nil {
			err = failed("%v", failure)
		}
	}()
	if err := n.preflight(n.command, n.command.Flags().Args()); err != nil {
		return err
	}
	return n.run(ctx)
}

// changeDirectory also sets PWD, as a shell does for the programs that it starts.
func changeDirectory(dir string) error {
	if err := os.Chdir(dir); err != nil {
		return err
	}
	absolute, err := os.Getwd()
	if err != nil {
		return err
	}
	return os.Setenv("PWD", absolute)
}
