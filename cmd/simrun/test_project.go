package main

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"locksim/internal/base/escape"
	"locksim/internal/base/spelling"
	"locksim/internal/base/testfile"
	"locksim/internal/base/textfile"
)

// projectFlags are the flags of simrun test that concern locksim.yaml.
type projectFlags struct {
	only           []string
	config, saveAs string
}

func (p *projectFlags) flags(f *pflag.FlagSet) {
	f.StringArrayVar(&p.only, "only", nil, "without a program: run only the test `NAME` of "+testfile.Name+"; may be repeated")
	f.StringVar(&p.saveAs, "save-test", "", "add this command to "+testfile.Name+" as the test `NAME`")
	f.StringVar(&p.config, "config", "", "use `FILE` instead of the nearest "+testfile.Name)
}

var (
	// projectFlagNames select tests, and are no part of one.
	projectFlagNames = []string{"only", "save-test", "config"}
	// oneTestFlags need a single test.
	oneTestFlags = []string{"html", "svg", "porcupine", "show", "save", "shard", "out"}
	// invocationFlags say what to do with a test this time, so the file cannot have them.
	invocationFlags = slices.Concat(projectFlagNames, []string{"show", "save", "shard", "out", "format", "help"})
)

// fileKeys returns the flags that a test in the file may have.
func (t *programTest) fileKeys() (names []string) {
	t.command.Flags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(invocationFlags, f.Name) {
			names = append(names, f.Name)
		}
	})
	return names
}

// projectFile returns the path of locksim.yaml, or "" if there is none.
func (t *programTest) projectFile() (string, error) {
	if t.project.config != "" {
		return t.project.config, nil
	}
	path, err := testfile.Find()
	if err != nil {
		return "", usage("looking for %s: %v", testfile.Name, err)
	}
	return path, nil
}

// selectTests reads the file, and returns the tests that --only names, or all.
func (t *programTest) selectTests() (path string, tests []testfile.Test, err error) {
	if path, err = t.projectFile(); err != nil {
		return "", nil, err
	} else if path == "" {
		return "", nil, usage("test: want one program, such as simrun test ./cmd/worker; without one it runs the tests of %s, and there is none",
			testfile.Name)
	}
	text, err := textfile.ReadFile(path)
	if err != nil {
		return "", nil, usage("%v", err)
	}
	if tests, err = testfile.Parse(text, t.fileKeys()); err != nil {
		return "", nil, usage("%s: %v", path, err)
	} else if len(tests) == 0 {
		return "", nil, usage("%s has no test: want one, such as simrun test server.js --save-test NAME adds", path)
	}
	var names []string
	for _, test := range tests {
		names = append(names, test.Name)
	}
	for _, name := range t.project.only {
		if !slices.Contains(names, name) {
			return "", nil, usage("--only %s: %s has no such test: the nearest is %s", name, path, spelling.Nearest(name, names))
		}
	}
	unwanted := func(test testfile.Test) bool {
		return len(t.project.only) > 0 && !slices.Contains(t.project.only, test.Name)
	}
	return path, slices.DeleteFunc(tests, unwanted), nil
}

// instantiate turns a test of the file into a command, and checks it.
func (t *programTest) instantiate(path string, saved testfile.Test) (namedTest, error) {
	test := namedTest{saved.Name, saved.Dir, t.newProgramTest()}
	if !filepath.IsAbs(test.dir) {
		test.dir = filepath.Join(filepath.Dir(path), test.dir)
	}
	operands := append([]string{"--"}, saved.Args...)
	if saved.Program != "" {
		operands = slices.Insert(operands, 0, escape.Operand(saved.Program))
	}
	f := test.command.Flags()
	if err := f.Parse(operands); err != nil {
		return test, usage("%s: line %d: %v", path, saved.Line, err)
	}
	for _, flag := range saved.Flags {
		if _, repeated := f.Lookup(flag.Name).Value.(pflag.SliceValue); !repeated && len(flag.Values) != 1 {
			return test, usage("%s: line %d: %s: want one value", path, flag.Line, flag.Name)
		}
		if err := test.set(flag); err != nil {
			return test, usage("%s: line %d: %v", path, flag.Line, err)
		}
	}
	for _, flag := range t.givenFlags() {
		// The suite writes these reports. A shard gets the flags, in order to refuse them.
		isReport := (flag.Name == "junit" || flag.Name == "sarif") && t.search.Shard.IsWhole()
		if isReport || slices.Contains(projectFlagNames, flag.Name) {
			continue
		}
		if err := rebase(flag, test.dir); err != nil {
			return test, err
		}
		if err := test.set(flag); err != nil {
			return test, err
		}
	}
	test.quiet = t.format == json && t.wantsSummary()
	test.replayWords = func(extra ...string) []string {
		return slices.Concat([]string{"--only", saved.Name}, t.flagWords(append([]string{"only"}, extentFlags...)...), extra)
	}
	if err := test.validate(); err != nil {
		return test, usage("%s: line %d: the test %s: %v", path, saved.Line, saved.Name, err)
	}
	return test, nil
}

func (t *programTest) set(flag testfile.Flag) error {
	for _, value := range flag.Values {
		if err := t.command.Flags().Set(flag.Name, value); err != nil {
			return flagError(t.command, err)
		}
	}
	return nil
}

// rebase makes the files that a flag of the command line names reachable from another working directory.
func rebase(flag testfile.Flag, dir string) error {
	_, isOutput := outputKinds[flag.Name]
	for i, value := range flag.Values {
		_, missing := os.Stat(value)
		isInput := missing == nil && (slices.Contains(inputFlags, flag.Name) || flag.Name == "check")
		if dir == "." || value == "" || !isInput && !isOutput && flag.Name != "out" {
			continue
		}
		absolute, err := filepath.Abs(value)
		if err != nil {
			return usage("--%s %s: %v", flag.Name, value, err)
		}
		flag.Values[i] = absolute
	}
	return nil
}
