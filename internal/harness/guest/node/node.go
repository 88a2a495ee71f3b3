// Package node is the runtime for Node.js programs. Its bootstrap replaces the
// bindings below Node's own JavaScript, so timers, net, http and fetch are the
// real ones.
package node

import (
	"context"
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
)

//go:embed bootstrap/*.cjs
var bootstrap embed.FS

var (
	javaScript = []string{".js", ".cjs", ".mjs"}
	typeScript = []string{".ts", ".cts", ".mts"}
	// stripsTypes is the first version that runs TypeScript.
	stripsTypes = lockstep.Version{22, 18}
)

var search = lockstep.Search{
	Name: "Node.js", Variable: "LOCKSIM_NODE", Commands: []string{"node", "nodejs"}, Oldest: lockstep.Version{20, 19},
	Probe: []string{"-p", "JSON.stringify({path: process.execPath, version: process.versions.node.split('.', 2).map(Number)})"},
}

var flags = []string{
	"--expose-internals", "--no-warnings", "--max-old-space-size=512",
	// Each process leaves all its modules as garbage, which is cheapest to collect in bulk.
	"--min-semi-space-size=8", "--max-semi-space-size=8", "--initial-old-space-size=64", "--no-incremental-marking",
	// callers.cjs follows awaits itself.
	"--no-async-stack-traces",
	// Processes are too short to repay optimizing compilers and helper threads.
	"--no-opt", "--no-maglev", "--liftoff-only", "--single-threaded",
}

// Accepts reports whether a file is JavaScript or TypeScript.
func Accepts(info os.FileInfo) bool {
	return !info.IsDir() && slices.Contains(slices.Concat(javaScript, typeScript), filepath.Ext(info.Name()))
}

// Load prepares a script for the user's Node.js.
func Load(ctx context.Context, path string) (guest.Runtime, error) {
	node, err := search.Find(ctx)
	if err != nil {
		return nil, err
	}
	if slices.Contains(typeScript, filepath.Ext(path)) && node.Version.Before(stripsTypes) {
		return nil, fmt.Errorf("%s: Node.js %v does not run TypeScript: want %v or later, or the compiled JavaScript", path, node.Version, stripsTypes)
	}
	return lockstep.Load(ctx, path, lockstep.Language{
		Bootstrap: bootstrap,
		Command: func(folder string) []string {
			return slices.Concat([]string{node.Path}, flags, []string{filepath.Join(folder, "bootstrap", "main.cjs")})
		},
		// With one thread, file reads complete in the order in which they began.
		Env:         []string{"UV_THREADPOOL_SIZE=1", "UV_USE_IO_URING=0"},
		EnvPrefix:   "NODE_",
		Sources:     []string{"*.[jt]s", "*.[cm][jt]s", "package.json", "package-lock.json", "yarn.lock", "pnpm-lock.yaml"},
		MaxParallel: 2,
	})
}
