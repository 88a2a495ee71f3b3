package testfile

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

const rivalKey, envKey, requestKey = "rival", "env", "request"

// Rival is another program of a test, with what it does not share. As the value of a flag, it is its JSON.
type Rival struct {
	// Dir is its folder, relative to that of the test.
	Dir string `json:"dir,omitempty"`
	// It has either a Program or a Command.
	Program  string   `json:"program,omitempty"`
	Command  []string `json:"command,omitempty"`
	Args     []string `json:"args,omitempty"`
	Env      []string `json:"env,omitempty"`
	Requests []string `json:"request,omitempty"`
}

// Path returns a path that is relative to the rival's folder as one that is relative to the test's.
func (r Rival) Path(path string) string {
	if filepath.IsAbs(path) || r.Dir == "" {
		return path
	}
	return filepath.Join(r.Dir, path)
}

// Title is what a report calls it.
func (r Rival) Title() string {
	if r.Program != "" {
		return strings.Join(slices.Concat([]string{r.Path(r.Program)}, r.Args), " ")
	}
	command := strings.Join(slices.Concat(r.Command, r.Args), " ")
	if r.Dir != "" {
		return command + " in " + r.Dir
	}
	return command
}

// ParseRival reads a mapping in YAML or JSON.
func ParseRival(text string) (Rival, error) {
	file, err := parser.ParseBytes([]byte(text), 0)
	if err != nil || len(file.Docs) != 1 || file.Docs[0].Body == nil {
		return Rival{}, errors.New("want a mapping, such as {dir: jobs, program: sweep.py}")
	}
	return new(reader).rival(file.Docs[0].Body)
}

func (r *reader) rival(node ast.Node) (rival Rival, err error) {
	entries, err := r.entries(node, "the keys of a rival, such as program: sweep.py")
	if err != nil {
		return rival, err
	}
	for _, e := range entries {
		switch e.name {
		case dirKey:
			rival.Dir, err = r.scalar(e)
		case programKey:
			rival.Program, err = r.scalar(e)
		case commandKey:
			rival.Command, err = r.words(e)
		case argsKey:
			rival.Args, err = r.words(e)
		case envKey:
			rival.Env, err = r.values(e)
		case requestKey:
			rival.Requests, err = r.values(e)
		default:
			keys := []string{dirKey, programKey, commandKey, argsKey, envKey, requestKey}
			err = errorAt(e.key, "unknown key %q of a rival: want one of %s", e.name, strings.Join(keys, ", "))
		}
		if err != nil {
			return rival, err
		}
	}
	if i := slices.IndexFunc(rival.Env, func(pair string) bool { return strings.Index(pair, "=") < 1 }); i >= 0 {
		return rival, errorAt(node, "env %s: want NAME=VALUE", rival.Env[i])
	}
	if (rival.Program == "") == (len(rival.Command) == 0) {
		return rival, errorAt(node, "a rival: want either program, such as sweep.py, or command, such as python manage.py sweep")
	}
	return rival, nil
}

// value returns the value of a flag. That of a rival may be a mapping.
func (r *reader) value(flag string, e entry) (string, error) {
	node, err := r.resolve(e.value)
	if err != nil || flag != rivalKey || node.Type() != ast.MappingType {
		return r.scalar(e)
	}
	rival, err := r.rival(node)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(rival)
	return string(text), err
}
