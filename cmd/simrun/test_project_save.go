package main

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"locksim/internal/base/outfile"
	"locksim/internal/base/testfile"
	"locksim/internal/base/textfile"
)

// withThisTest returns the path of locksim.yaml, and its content with the current command added.
func (t *programTest) withThisTest() (path, content string, err error) {
	if err := testfile.CheckName(t.project.saveAs); err != nil {
		return "", "", usage("--save-test: %v", err)
	}
	if path, err = t.projectFile(); err != nil {
		return "", "", err
	}
	path = cmp.Or(path, testfile.Name)
	if content, err = textfile.ReadVerbatim(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", "", usage("--save-test: %v", err)
	}
	test := testfile.Test{Name: t.project.saveAs, Args: t.command.Flags().Args()}
	if !t.isCommand() {
		test.Program, test.Args = t.path(), test.Args[1:]
	}
	test.Flags = slices.DeleteFunc(t.givenFlags(), func(f testfile.Flag) bool {
		return slices.Contains(projectFlagNames, f.Name) || slices.Contains(outputFlags, f.Name) && f.Name != "allow" && f.Name != "require"
	})
	if test.Dir, err = workingDirectoryFrom(filepath.Dir(path)); err != nil {
		return "", "", usage("--save-test: %v", err)
	}
	if content, err = testfile.Add(content, test, t.fileKeys()); err != nil {
		return "", "", usage("--save-test: %s: %v", path, err)
	}
	if err := outfile.Check(path); err != nil {
		return "", "", usage("--save-test: %v", err)
	}
	return path, content, nil
}

// workingDirectoryFrom returns the way from a folder to the working directory, or "" if they are the same.
func workingDirectoryFrom(folder string) (string, error) {
	from, err := filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	to, err := filepath.Abs(".")
	if err != nil || from == to {
		return "", err
	}
	way, err := filepath.Rel(from, to)
	return filepath.ToSlash(way), err
}

// saveTest adds the command to the file, if that is asked for. By now it has shown that it is usable.
func (t *programTest) saveTest() error {
	if !t.command.Flags().Changed("save-test") {
		return nil
	}
	path, content, err := t.withThisTest()
	if err != nil {
		return err
	}
	if err := outfile.Write(path, []byte(content)); err != nil {
		return usage("--save-test: %v", err)
	}
	t.warn("the test %s is saved in %s; simrun test runs all that are there", t.project.saveAs, path)
	return nil
}
