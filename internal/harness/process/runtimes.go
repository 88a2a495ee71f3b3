package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/native"
	"locksim/internal/harness/guest/node"
	"locksim/internal/harness/guest/python"
	"locksim/internal/harness/guest/wasm"
	"locksim/internal/harness/guest/wrapper"
)

const programKinds = "the folder of a Go program, or a Node.js script (.js, .cjs, .mjs, .ts), or a Python script (.py), " +
	"or a Java, Ruby or PHP program (.jar, .rb, .php), or an executable"

// scriptLanguage is a language that has a fast runtime of its own beside the native one.
type scriptLanguage struct {
	accepts          func(os.FileInfo) bool
	isInterpreter    func(executable string) bool
	fast, withNative func(context.Context, lockstep.Invocation) (guest.Runtime, error)
}

var scriptLanguages = []scriptLanguage{
	{accepts: node.Accepts, isInterpreter: node.IsInterpreter, fast: node.Load, withNative: node.LoadNative},
	{accepts: python.Accepts, isInterpreter: python.IsInterpreter, fast: python.Load, withNative: python.LoadNative},
}

func (l scriptLanguage) load(ctx context.Context, in lockstep.Invocation, o *Options) (guest.Runtime, error) {
	if o.Native {
		return l.withNative(ctx, in)
	}
	return l.fast(ctx, in)
}

// loadRuntime chooses a runtime by the kind of a file, or else by the executable behind a command.
func (x *Program) loadRuntime(ctx context.Context) (guest.Runtime, error) {
	path, o := x.Path, &x.Options
	info, err := os.Stat(path)
	for _, language := range scriptLanguages {
		if err == nil && language.accepts(info) {
			in, err := lockstep.ScriptInvocation(path)
			if err != nil {
				return nil, err
			}
			return language.load(ctx, in, o)
		}
	}
	switch {
	case err == nil && info.IsDir() && !o.Command && !(o.Native && hidesCommand(path)):
		return x.loadGo(ctx, path, "")
	case o.Command || o.Native || err == nil && native.Accepts(info):
		return x.loadCommand(ctx)
	case err == nil:
		return nil, fmt.Errorf("%s is not a program: want %s", path, programKinds)
	case os.IsNotExist(err):
		return nil, fmt.Errorf("%s does not exist: want %s", path, programKinds)
	}
	return nil, err
}

// hidesCommand reports whether a folder without Go files has the name of a command in PATH, such as java.
func hidesCommand(folder string) bool {
	if _, err := exec.LookPath(folder); err != nil {
		return false
	}
	sources, err := filepath.Glob(filepath.Join(folder, "*.go"))
	return err == nil && len(sources) == 0
}

// loadGo prefers WebAssembly, which needs neither Linux nor a C compiler. The choice depends only on the code, so a replay repeats it.
func (x *Program) loadGo(ctx context.Context, folder, workIn string) (guest.Runtime, error) {
	if x.Native {
		return native.LoadGo(ctx, folder, workIn)
	}
	runtime, err := wasm.Load(ctx, folder, workIn)
	unportable, mayBuildNatively := errors.AsType[*wasm.UnportableError](err)
	if !mayBuildNatively {
		return runtime, err
	}
	runtime, err = native.LoadGo(ctx, folder, workIn)
	if _, isCompilers := errors.AsType[native.BuildError](err); err != nil && !isCompilers {
		return nil, fmt.Errorf("%w\n\nThe native runtime cannot take over: %w", unportable, err)
	}
	x.Fallback = unportable.Reason
	return runtime, err
}

func (x *Program) loadCommand(ctx context.Context) (guest.Runtime, error) {
	name := x.Path
	if info, err := os.Stat(name); err == nil && native.Accepts(info) && !strings.ContainsRune(name, '/') {
		name = "./" + name
	}
	in, err := lockstep.CommandInvocation(name, x.Args)
	if err != nil { // What is no command may still be a file for the native runtime, which also explains the rest.
		return native.Load(ctx, x.Path)
	}
	if languageOf(name) != nil { // It may be a version manager's shim, which the search for the interpreter sees through.
		in.Executable, in.Words = name, nil
	}
	if wrapper.Is(in) {
		if x.wrapped, err = x.unwrap(ctx, in); err != nil {
			return nil, err
		}
		in = x.wrapped.loaded.Invocation
	}
	switch language := languageOf(in.Executable); {
	case language != nil:
		in, x.skip = node.WithoutTSX(in)
		return language.load(ctx, in, &x.Options)
	case isGoRun(in):
		var folder string
		if folder, x.skip, err = parseGoRun(in); err != nil {
			return nil, err
		}
		return x.loadGo(ctx, folder, in.Folder)
	case x.wrapped != nil:
		return native.LoadExecutable(ctx, in.Executable, in.Folder)
	}
	return native.Load(ctx, x.Path)
}

// languageOf returns nil unless an executable is the interpreter of a script language.
func languageOf(executable string) *scriptLanguage {
	for i := range scriptLanguages {
		if scriptLanguages[i].isInterpreter(executable) {
			return &scriptLanguages[i]
		}
	}
	return nil
}
