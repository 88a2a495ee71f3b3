// Package wasm is the runtime for Go programs. It compiles a program to
// WebAssembly (wasip1) and serves its system calls from a [guest.Host].
//
// The program runs on wazero. An overlay of the standard library redirects dialing
// and signals, and a counter in every loop ends a program that never waits. Each
// process starts from a snapshot of the memory before main.
package wasm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"

	"locksim/internal/harness/guest"
)

const (
	pageSize = 1 << 16
	// memoryLimit is the most memory that one process may use.
	memoryLimit = 256 << 20
	// panicStatus is the exit status of a Go program that panics.
	panicStatus = 2
)

// Program is a compiled Go program. It implements [guest.Runtime].
type Program struct {
	sum     [sha256.Size]byte
	runtime wazero.Runtime
	module  wazero.CompiledModule
	files   *fileSystem
	symbols symbolTable
	pool    pool
	stubbed []string
	// usesSubprocess means that some process has looked for a command, or tried to start one.
	usesSubprocess atomic.Bool
}

// RefusedCode implements [guest.Restricted].
func (x *Program) RefusedCode() string {
	if x.usesSubprocess.Load() {
		return "a subprocess"
	}
	return ""
}

// RefuseEarly implements [guest.Restricted]. It does nothing, since many programs link os/exec and never use it.
func (*Program) RefuseEarly() {}

// Stubbed implements [guest.Partial].
func (x *Program) Stubbed() []string { return x.stubbed }

// Load builds the main package in a folder, or fails with an [UnportableError]. It runs in the folder workIn,
// or in its own if that is "". Build products are cached in the user's cache folder.
func Load(ctx context.Context, folder, workIn string) (guest.Runtime, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	cache = filepath.Join(cache, "locksim")
	if err := os.MkdirAll(cache, 0o777); err != nil {
		return nil, err
	}
	built, err := build(ctx, folder, cache)
	if err != nil {
		return nil, err
	}
	machineCode, err := wazero.NewCompilationCacheWithDir(cache)
	if err != nil {
		return nil, err
	}
	x := &Program{sum: sha256.Sum256(built.code), stubbed: built.stubbed}
	x.symbols.userFiles = built.userFiles
	if x.files, err = openFileSystem(cmp.Or(workIn, folder), built.goroot); err != nil {
		return nil, err
	}
	config := wazero.NewRuntimeConfig().WithCompilationCache(machineCode).WithMemoryLimitPages(memoryLimit / pageSize)
	x.runtime = wazero.NewRuntimeWithConfig(ctx, config)
	if err := x.compile(ctx, built.code); err != nil {
		return nil, errors.Join(err, x.Close())
	}
	return x, nil
}

// compile turns the module into machine code and links it with its host functions.
func (x *Program) compile(ctx context.Context, code []byte) error {
	code, err := adapt(code)
	if err != nil {
		return err
	}
	if x.module, err = x.runtime.CompileModule(experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)), code); err != nil {
		return err
	}
	builders := map[string]wazero.HostModuleBuilder{}
	for _, f := range x.module.ImportedFunctions() {
		module, name, _ := f.Import()
		if builders[module] == nil {
			builders[module] = x.runtime.NewHostModuleBuilder(module)
		}
		builders[module].NewFunctionBuilder().WithGoModuleFunction(hostFunction(name, f), f.ParamTypes(), f.ResultTypes()).Export(name)
	}
	for _, builder := range builders {
		if _, err := builder.Instantiate(ctx); err != nil {
			return err
		}
	}
	return nil
}

type processKey struct{}

// hostFunction adapts the system call with a name to the signature of its import.
func hostFunction(name string, f api.FunctionDefinition) api.GoModuleFunc {
	call, params, results := lookupSyscall(name), f.ParamTypes(), len(f.ResultTypes())
	return func(ctx context.Context, m api.Module, stack []uint64) {
		p := ctx.Value(processKey{}).(*process)
		defer p.unwind()
		for i, t := range params {
			if t == api.ValueTypeI32 { // The upper half is undefined.
				stack[i] = uint64(uint32(stack[i]))
			}
		}
		if result := call(p, m.Memory(), stack); results > 0 {
			stack[0] = uint64(result)
		}
	}
}

// unwind carries a panic of the simulation, such as a kill, across the guest's
// frames. wazero would otherwise turn it into an error.
func (p *process) unwind() {
	r := recover()
	if r == nil {
		return
	}
	if _, exits := r.(*sys.ExitError); !exits {
		p.thrown, r = r, sys.NewExitError(0)
	}
	panic(r)
}

// Run implements [guest.Runtime].
func (x *Program) Run(host guest.Host) guest.Exit {
	p := &process{program: x, host: host, goroutines: map[uint64]guest.Caller{}, actors: newActors()}
	err := x.execute(context.WithValue(context.Background(), processKey{}, p), p)
	if p.thrown != nil {
		panic(p.thrown)
	}
	var exit *sys.ExitError
	switch {
	case p.stopped != nil:
		return guest.Exit{Err: p.stopped}
	case !errors.As(err, &exit):
		return guest.Exit{Err: err}
	case exit.ExitCode() == panicStatus && p.outOfMemory:
		return guest.Exit{Err: fmt.Errorf("it needs more than the %d MB of memory that a simulated process may use", memoryLimit>>20)}
	}
	return guest.Exit{Code: int(exit.ExitCode()), Crashed: exit.ExitCode() == panicStatus}
}

// reportsOutOfMemory reports whether output is the Go runtime's message for a failed allocation.
func reportsOutOfMemory(output []byte) bool {
	return bytes.HasPrefix(bytes.TrimPrefix(output, []byte("runtime: ")), []byte("out of memory"))
}

// Sum implements [guest.Runtime].
func (x *Program) Sum() [sha256.Size]byte { return x.sum }

// Close implements [guest.Runtime].
func (x *Program) Close() error {
	return errors.Join(x.runtime.Close(context.Background()), x.files.folder.Close())
}
