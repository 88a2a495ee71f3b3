package node

import (
	"path/filepath"
	"strings"

	"locksim/internal/harness/guest/lockstep"
)

// WithoutTSX turns "tsx [watch] app.ts" into "node app.ts", and returns how many of the arguments it has dropped.
// tsx compiles and runs a program in subprocesses, whereas [Load] compiles it beforehand. Any other invocation stays as it is.
func WithoutTSX(in lockstep.Invocation) (_ lockstep.Invocation, dropped int) {
	line := in.Line()
	if len(line) < 2 || len(in.Words) > 1 {
		return in, 0
	}
	script, err := filepath.EvalSymlinks(in.Path(line[0]))
	if err != nil || !strings.Contains(filepath.ToSlash(script), "/node_modules/tsx/dist/cli.") {
		return in, 0
	}
	dropped = 1 - len(in.Words)
	if line[1] == "watch" {
		dropped++
	}
	in.Words, in.Args = nil, in.Args[dropped:]
	return in, dropped
}
