package lockstep

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// sumSources hashes the source files in and below the folder of a script. The
// result does not depend on where that folder is.
func sumSources(script string, patterns []string) [sha256.Size]byte {
	hash := sha256.New()
	fmt.Fprintln(hash, filepath.Base(script))
	listSources(hash, os.DirFS(filepath.Dir(script)), ".", patterns)
	return [sha256.Size]byte(hash.Sum(nil))
}

// listSources leaves out what it cannot read, because the program cannot load that either.
func listSources(w io.Writer, files fs.FS, folder string, patterns []string) {
	entries, err := fs.ReadDir(files, folder)
	isVirtualEnv := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "pyvenv.cfg" })
	if err != nil || isVirtualEnv && folder != "." {
		return
	}
	for _, entry := range entries {
		matches := func(pattern string) bool {
			matched, err := path.Match(pattern, entry.Name())
			return err == nil && matched
		}
		switch name := path.Join(folder, entry.Name()); {
		case strings.HasPrefix(entry.Name(), "."), entry.Name() == "node_modules", entry.Name() == "site-packages":
		case entry.IsDir():
			listSources(w, files, name, patterns)
		case slices.ContainsFunc(patterns, matches):
			if data, err := fs.ReadFile(files, name); err == nil {
				fmt.Fprintf(w, "%q %x\n", name, sha256.Sum256(data))
			}
		}
	}
}
