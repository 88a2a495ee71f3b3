// Package node is the runtime for Node.js programs. Its bootstrap replaces the
// bindings below Node's own JavaScript, so timers, net, http and fetch are the
// real ones. On the native runtime it only tells the shim who makes each request.
//
// To start another process quickly, an interpreter evaluates all modules again
// and restores the globals.
package node

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/native"
)

//go:embed bootstrap/*.cjs
var bootstrap embed.FS

var (
	javaScript = []string{".js", ".cjs", ".mjs"}
	typeScript = []string{".ts", ".cts", ".mts"}
	sources    = []string{"*.[jt]s", "*.[cm][jt]s", "tsconfig*.json", "package.json", "package-lock.json", "yarn.lock", "pnpm-lock.yaml"}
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
	// Processes are too short to repay the middle tier and helper threads.
	"--no-maglev", "--liftoff-only", "--single-threaded",
}

// command returns the interpreter with its flags. Only very hot code is optimized: a password hash in JavaScript is ten times slower
// without that, and for anything else it costs more than it saves.
func (p *program) command() []string {
	threshold := "--invocation-count-for-turbofan=60000"
	if p.node.Version[0] < 21 { // Its V8 counts bytes of code.
		threshold = "--interrupt-budget=4000000"
	}
	return slices.Concat([]string{p.node.Path, threshold}, flags)
}

// Accepts reports whether a file is JavaScript or TypeScript.
func Accepts(info os.FileInfo) bool {
	return !info.IsDir() && slices.Contains(slices.Concat(javaScript, typeScript), filepath.Ext(info.Name()))
}

// IsInterpreter reports whether an executable is Node.js.
func IsInterpreter(name string) bool { return slices.Contains(search.Commands, filepath.Base(name)) }

// program is a command line, and the bootstrap that is prepared for it.
type program struct {
	commandLine
	node lockstep.Interpreter
	// folder is temporary.
	folder string
}

func (p *program) bootstrapFile(name string) string {
	return filepath.Join(p.folder, "bootstrap", name)
}

func prepare(ctx context.Context, in lockstep.Invocation) (p program, err error) {
	if p.node, err = search.For(in).Find(ctx); err != nil {
		return p, err
	}
	if p.commandLine, err = parseLine(in.Line()); err != nil {
		return p, err
	}
	p.script = in.Path(p.script)
	settings, err := json.Marshal(p.preloads)
	if err != nil {
		return p, err
	}
	if p.folder, err = lockstep.Unpack(bootstrap); err != nil {
		return p, err
	}
	err = os.WriteFile(p.bootstrapFile("preloads.json"), settings, 0o600)
	if err == nil && slices.Contains(typeScript, filepath.Ext(p.script)) {
		err = p.compile(ctx)
	}
	if err != nil {
		return p, errors.Join(err, os.RemoveAll(p.folder))
	}
	return p, nil
}

// compile leaves the JavaScript of a TypeScript project in the bootstrap's folder.
func (p *program) compile(ctx context.Context) error {
	compiler := exec.CommandContext(ctx, p.node.Path, p.bootstrapFile("compile.cjs"), p.script)
	compiler.Env = append(os.Environ(), "NODE_OPTIONS=")
	if output, err := compiler.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling %s: %.2000s (%w)", filepath.Base(p.script), bytes.TrimSpace(output), err)
	}
	return nil
}

// Load prepares a program for the user's Node.js.
func Load(ctx context.Context, in lockstep.Invocation) (guest.Runtime, error) {
	p, err := prepare(ctx, in)
	if err != nil {
		return nil, err
	}
	return lockstep.Load(ctx, lockstep.Script{
		File:      p.script,
		Folder:    in.Folder,
		Skip:      max(0, p.length-len(in.Words)),
		Bootstrap: p.folder,
		Command:   slices.Concat(p.command(), p.options, []string{p.bootstrapFile("main.cjs")}),
		// With one thread, the pool does its work in the order in which it was queued.
		Env:         []string{"UV_THREADPOOL_SIZE=1", "UV_USE_IO_URING=0"},
		EnvPrefix:   "NODE_",
		Sources:     sources,
		MaxParallel: 2,
	})
}

// LoadNative prepares it for the native runtime.
func LoadNative(ctx context.Context, in lockstep.Invocation) (guest.Runtime, error) {
	p, err := prepare(ctx, in)
	if err != nil {
		return nil, err
	}
	command := slices.Concat(p.command(), []string{"--v8-pool-size=1", "--require", p.bootstrapFile("native.cjs")}, in.Words)
	n := lockstep.Native{Command: command, Folder: in.Folder, Sources: sources, Bootstrap: p.folder, Worker: clusterWorker}
	return native.LoadInterpreter(ctx, n)
}
