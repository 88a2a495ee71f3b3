package native

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/harness/guest/native/gobinary"
)

// goProgram is identified by its executable, since its code may come from anywhere in its module.
type goProgram struct {
	*lockstep.Program
	sum [sha256.Size]byte
}

func (p goProgram) Sum() [sha256.Size]byte { return p.sum }

// LoadGo builds the main package in a folder. It runs in the folder workIn, or in its usual one if that is "".
func LoadGo(ctx context.Context, folder, workIn string) (guest.Runtime, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	if workIn == "" {
		workIn = usualFolder(folder)
	}
	built, err := buildGo(ctx, folder)
	if err != nil {
		return nil, err
	}
	file, err := elf.NewFile(bytes.NewReader(built.executable))
	if err != nil {
		return nil, err
	}
	if err := checkLinking("the build of "+folder, file); err != nil { // GOFLAGS or a cgo directive may ask for a static one.
		return nil, err
	}
	digest, err := gobinary.Digest(built.executable, built.userFiles)
	if err != nil {
		return nil, err
	}
	runtime, err := load(ctx, lockstep.Native{Command: []string{executablePath}, Folder: workIn}, digest, built.executable)
	if err != nil {
		return nil, err
	}
	return goProgram{runtime.(*lockstep.Program), sha256.Sum256(built.executable)}, nil
}

// withPath gives an environment the PATH of a container, unless it has its own. Unlike the C library, Go knows no default folders.
func withPath(env []string) []string {
	if slices.ContainsFunc(env, func(pair string) bool { return strings.HasPrefix(pair, "PATH=") }) {
		return env
	}
	return append(env, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
}

// sourceKinds holds the extensions of the files that a program does not read while it runs.
var sourceKinds = []string{".go", ".c", ".h", ".s", ".md"}

// usualFolder is the folder of the package, as under WebAssembly, unless that has nothing to read. A package
// such as cmd/server is started from the root of its module, and looks for its configuration there.
func usualFolder(folder string) string {
	entries, err := os.ReadDir(folder)
	if err != nil || slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !slices.Contains(sourceKinds, filepath.Ext(e.Name())) }) {
		return folder
	}
	for root := folder; root != filepath.Dir(root); root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return root
		}
	}
	return folder
}
