package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/guest/lockstep"
)

// isGoRun reports whether a command is "go run". That cannot be observed like a wrapper, since its program is built differently here.
func isGoRun(in lockstep.Invocation) bool {
	return filepath.Base(in.Executable) == "go" && len(in.Words) == 0 && len(in.Args) > 0 && in.Args[0] == "run"
}

// parseGoRun returns the folder of the package, and the number of arguments that are not the program's.
func parseGoRun(in lockstep.Invocation) (folder string, length int, err error) {
	operands := in.Args[1:]
	if len(operands) == 0 || strings.HasPrefix(operands[0], "-") {
		return "", 0, errors.New("go run: want a folder, such as ./cmd/worker, and any build flags in GOFLAGS")
	}
	if info, err := os.Stat(in.Path(operands[0])); err == nil && info.IsDir() {
		return in.Path(operands[0]), len(in.Args) - len(operands[1:]), nil
	}
	var named []string
	for _, operand := range operands {
		if filepath.Ext(operand) != ".go" {
			break
		}
		named = append(named, filepath.Clean(in.Path(operand)))
	}
	folder = filepath.Dir(in.Path(operands[0]))
	all, err := filepath.Glob(filepath.Join(folder, "*.go"))
	all = slices.DeleteFunc(all, func(file string) bool { return strings.HasSuffix(file, "_test.go") })
	if slices.Sort(named); err != nil || len(named) == 0 || !slices.Equal(named, all) {
		return "", 0, fmt.Errorf("go run %s: want the folder of a main package, or all its files", operands[0])
	}
	return folder, 1 + len(named), nil
}
