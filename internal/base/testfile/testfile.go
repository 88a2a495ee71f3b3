// Package testfile reads and extends locksim.yaml, which holds a project's tests by name:
//
//	tests:
//	  pay:
//	    program: server.js
//	    request: POST /orders/7/pay
//
// It knows the shape of the file. Which flags there are, and what they accept, is up to the caller.
package testfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// Name is the usual name of the file.
const Name = "locksim.yaml"

// Test is one command line of simrun test.
type Test struct {
	Name string
	Line int
	// Dir is the working directory, relative to the file. Empty means the file's own.
	Dir string
	// Program is a path, and Args holds its arguments. Without a program, Args is a whole command.
	Program string
	Args    []string
	Flags   []Flag
}

// Flag is a key of a test that stands for a flag, with a value for each time that the flag is given.
type Flag struct {
	Name   string
	Line   int
	Values []string
}

var validName = regexp.MustCompile(`^[\pL\d_][\pL\d_./-]*$`)

// CheckName returns an error if a test cannot have that name.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%.80q is no name for a test: want letters, digits and _ . / -, such as pay-order", name)
	}
	return nil
}

// Find returns the path of the nearest file in or above the working directory, up to the root of its repository.
// It returns "" if there is none.
func Find() (string, error) {
	absolute, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for folder := "."; ; folder, absolute = filepath.Join(folder, ".."), filepath.Dir(absolute) {
		for _, name := range []string{Name, "locksim.yml"} {
			if _, err := os.Lstat(filepath.Join(folder, name)); !errors.Is(err, fs.ErrNotExist) {
				return filepath.Join(folder, name), err
			}
		}
		if _, err := os.Lstat(filepath.Join(folder, ".git")); err == nil || absolute == filepath.Dir(absolute) {
			return "", nil
		}
	}
}
