package lockstep

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// maxShebang is how much of a script's first line the kernel reads.
const maxShebang = 256

// Invocation is the command line of an interpreter.
type Invocation struct {
	// Executable is the interpreter as the command names it, or "" for the user's default.
	Executable string
	// Words precede the arguments of a process, which are Args.
	Words, Args []string
	// Folder is the working directory.
	Folder string
}

// ScriptInvocation runs a script in its own folder, on the default interpreter.
func ScriptInvocation(path string) (Invocation, error) {
	file, err := filepath.Abs(path)
	return Invocation{Words: []string{file}, Folder: filepath.Dir(file)}, err
}

// CommandInvocation runs a command in the current folder. It does the work of PATH, of a
// script's #! line and of env(1), except that it does not look for the final executable.
func CommandInvocation(name string, args []string) (in Invocation, err error) {
	in = Invocation{Executable: name, Args: args}
	if in.Folder, err = os.Getwd(); err != nil {
		return in, err
	}
	file, err := LookPath(name)
	if err != nil {
		return in, err
	}
	interpreter, err := readShebang(file)
	if len(interpreter) > 1 && filepath.Base(interpreter[0]) == "env" {
		interpreter = slices.DeleteFunc(interpreter[1:], func(word string) bool { return word == "-S" })
	}
	if len(interpreter) > 0 {
		in.Executable, in.Words = interpreter[0], append(interpreter[1:], file)
	}
	return in, err
}

// Line returns all the words that the interpreter gets.
func (in Invocation) Line() []string { return slices.Concat(in.Words, in.Args) }

// Path returns the absolute path of a file that the command line names.
func (in Invocation) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(in.Folder, name)
}

// LookPath returns the absolute path of an executable.
func LookPath(name string) (string, error) {
	file, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("found no executable %s: want a command in PATH, or the path of one", name)
	}
	return filepath.Abs(file)
}

// readShebang returns the words of a file's #! line, if it has one.
func readShebang(path string) ([]string, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	line, err := bufio.NewReader(io.LimitReader(file, maxShebang)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if rest, found := strings.CutPrefix(line, "#!"); found {
		return strings.Fields(rest), nil
	}
	return nil, nil
}
