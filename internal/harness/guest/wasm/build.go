package wasm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/outfile"
)

// minGoVersion is the first release with go:wasmexport.
const minGoVersion = "go1.24"

// artifact is a program compiled to WebAssembly.
type artifact struct {
	code []byte
	// userFiles holds the source files of the main module and of the modules
	// that it replaces by local folders, with forward slashes.
	userFiles map[string]bool
	// goroot is the Go installation that built it.
	goroot string
}

// build compiles the Go program in dir. An overlay adapts the standard library,
// so that neither the program nor its libraries have to change.
func build(ctx context.Context, dir, cache string) (*artifact, error) {
	tool, err := findToolchain(ctx, dir, cache)
	if err != nil {
		return nil, err
	}
	b := &artifact{goroot: tool.root}
	var extra []patch
	if b.userFiles, extra, err = tool.inspect(ctx); err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp("", "locksim")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	overlay, err := writeOverlay(filepath.Join(tool.root, "src"), work, extra...)
	if err != nil {
		return nil, err
	}

	// The go command does not link again if its output file is up to date.
	cached := filepath.Join(cache, fmt.Sprintf("%x.wasm", sha256.Sum256([]byte(dir))))
	out := filepath.Join(work, "program.wasm")
	previous, err := os.ReadFile(cached)
	if err == nil {
		err = os.WriteFile(out, previous, 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if _, err := tool.run(ctx, "build", "-buildmode=c-shared", "-overlay", overlay, "-o", out, "."); err != nil {
		return nil, tool.explain(ctx, err)
	}
	if b.code, err = os.ReadFile(out); err != nil || bytes.Equal(b.code, previous) {
		return b, err
	}
	return b, outfile.Write(cached, b.code)
}

// toolchain runs the go command for wasip1 in the folder of a program.
type toolchain struct {
	dir string
	// root is the Go installation. If it is empty, the go command in PATH chooses.
	root string
}

func findToolchain(ctx context.Context, dir, cache string) (toolchain, error) {
	tool := toolchain{dir: dir}
	out, err := tool.run(ctx, "env", "GOROOT", "GOVERSION", "GOMODCACHE")
	if err != nil {
		return tool, err
	}
	root, rest, _ := strings.Cut(strings.TrimSpace(out), "\n")
	release, modules, _ := strings.Cut(rest, "\n")
	if version.IsValid(release) && version.Compare(release, minGoVersion) < 0 {
		return tool, fmt.Errorf("the program builds with %s: want %s or later (set GOTOOLCHAIN)", release, minGoVersion)
	}
	if tool.root = root; !strings.HasPrefix(root, modules) {
		return tool, nil
	}
	// The go command allows no overlay in the module cache, which is where it
	// keeps downloaded toolchains. A link gives the toolchain another path.
	tool.root = filepath.Join(cache, fmt.Sprintf("%s-%.4x", release, sha256.Sum256([]byte(root))))
	if err := os.Symlink(root, tool.root); err != nil && !errors.Is(err, fs.ErrExist) {
		return tool, err
	}
	return tool, nil
}

// inspect returns the user's source files, and the patches that the program's libraries need.
func (t toolchain) inspect(ctx context.Context) (files map[string]bool, extra []patch, err error) {
	const etcdClient = "go.etcd.io/etcd/client/v3"
	const format = `{{if eq .ImportPath "` + etcdClient + `"}}{{.ImportPath}}{{"\n"}}{{end}}` +
		`{{with .Module}}{{if or .Main (and .Replace (not .Replace.Version))}}` +
		`{{range $.GoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}{{end}}{{end}}{{if not .DepOnly}}{{.Name}}{{end}}`
	out, err := t.run(ctx, "list", "-deps", "-f", format)
	if err != nil {
		return nil, nil, t.explain(ctx, err)
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if name := lines[len(lines)-1]; name != "main" {
		return nil, nil, fmt.Errorf("%s has package %s: want a program, package main", t.dir, name)
	}
	files = map[string]bool{}
	for _, file := range lines[:len(lines)-1] {
		if file == etcdClient {
			extra = grpcPatches
			continue
		}
		// go test notices this call, and reruns a cached test if the file changes.
		if _, err := os.Stat(file); err != nil {
			return nil, nil, err
		}
		files[filepath.ToSlash(file)] = true
	}
	return files, extra, nil
}

// failedPackage matches the go command's two ways to name a package that does not build.
var failedPackage = regexp.MustCompile(`(?m)^# (\S+)|(\S+): build constraints exclude`)

// explain adds the way around to the error of a dependency that does not build.
func (t toolchain) explain(ctx context.Context, failure error) error {
	var dependencies []string
	for _, match := range failedPackage.FindAllStringSubmatch(failure.Error(), -1) {
		name := match[1] + match[2]
		inMain, err := t.run(ctx, "list", "-e", "-f", "{{with .Module}}{{.Main}}{{end}}", name)
		if err == nil && strings.TrimSpace(inMain) != "true" && !slices.Contains(dependencies, name) {
			dependencies = append(dependencies, name)
		}
	}
	if len(dependencies) == 0 {
		return failure
	}
	return fmt.Errorf(`a dependency does not build for wasip1 (WebAssembly): %s
Test a small main package that imports only your lock code, or put the import
behind "//go:build !wasip1", or replace the module by a patched copy in go.mod.
"go mod why %s" shows who imports it.

%w`, strings.Join(dependencies, ", "), dependencies[0], failure)
}

func (t toolchain) run(ctx context.Context, args ...string) (string, error) {
	command := "go"
	flags := os.Getenv("GOFLAGS") + " -buildvcs=false -trimpath=false -race=false"
	env := append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOFLAGS="+flags, "PWD="+t.dir)
	if t.root != "" {
		command = filepath.Join(t.root, "bin", "go")
		env = append(env, "GOROOT="+t.root, "GOTOOLCHAIN=local")
	}
	cmd := exec.CommandContext(ctx, command, args...)
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = t.dir, env, &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go %s:\n%s", args[0], cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	}
	return stdout.String(), nil
}
