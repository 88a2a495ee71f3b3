package native

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/python"
)

// maxShebang is how much of a script's first line the kernel reads.
const maxShebang = 256

var (
	ruby = lockstep.Search{
		Name: "Ruby", Variable: "LOCKSIM_RUBY", Commands: []string{"ruby"}, Oldest: lockstep.Version{3, 1},
		Probe: []string{"-rjson", "-e", `puts({path: RbConfig.ruby, version: RUBY_VERSION.split(".").first(2).map(&:to_i)}.to_json)`},
	}
	php = lockstep.Search{
		Name: "PHP", Variable: "LOCKSIM_PHP", Commands: []string{"php"}, Oldest: lockstep.Version{8, 1},
		Probe: []string{"-n", "-r", `echo json_encode(["path" => PHP_BINARY, "version" => [PHP_MAJOR_VERSION, PHP_MINOR_VERSION]]);`},
	}
)

// interpreters finds the interpreter for each kind of script.
var interpreters = map[string]func(context.Context) (lockstep.Interpreter, error){".rb": ruby.Find, ".php": php.Find, ".py": python.Find}

// command is what a process runs.
type command struct {
	// words holds the absolute path of a binary, and the arguments that precede the user's.
	words  []string
	folder string
}

// commandFor returns the command that runs a file, or a name in PATH. A script whose extension
// selects its interpreter runs in its own folder, and anything else in the current one.
func commandFor(ctx context.Context, path string) (c command, err error) {
	if c.folder, err = os.Getwd(); err != nil {
		return c, err
	}
	file, err := filepath.Abs(path)
	if err != nil {
		return c, err
	}
	info, err := os.Stat(file)
	exists := err == nil && info.Mode().IsRegular()
	switch find := interpreters[filepath.Ext(path)]; {
	case exists && find != nil:
		interpreter, err := find(ctx)
		return command{[]string{interpreter.Path, file}, filepath.Dir(file)}, err
	case exists && filepath.Ext(path) == ".jar":
		c.words, err = resolve(javaCommand(), "-jar", file)
	case exists && Accepts(info):
		c.words, err = resolve(file)
	default:
		c.words, err = resolve(path)
	}
	return c, err
}

// resolve does the work of PATH, of a script's #! line and of env(1), because the shim does not survive an exec.
func resolve(words ...string) ([]string, error) {
	file, err := lookPath(words[0])
	if err != nil {
		return nil, err
	}
	interpreter, err := readShebang(file)
	if err != nil {
		return nil, err
	}
	if len(interpreter) > 1 && filepath.Base(interpreter[0]) == "env" {
		interpreter = slices.DeleteFunc(interpreter[1:], func(word string) bool { return word == "-S" })
	}
	if len(interpreter) > 0 {
		if interpreter[0], err = lookPath(interpreter[0]); err != nil {
			return nil, fmt.Errorf("the interpreter of %s: %w", words[0], err)
		}
	}
	return slices.Concat(interpreter, []string{file}, words[1:]), nil
}

func lookPath(name string) (string, error) {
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
