package stepped

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// tools are the installed programs that a server needs.
type tools struct{ binaries, compiler string }

// find looks for the tools. Its error says what to install.
func (r *Recipe) find() (tools, error) {
	folders := r.binaryFolders()
	i := slices.IndexFunc(folders, r.isIn)
	if i < 0 {
		return tools{}, r.missing("the server, " + r.Install + ", or set " + r.Variable + " to the folder that has " + strings.Join(r.Programs, " and "))
	}
	compiler, err := exec.LookPath(cmp.Or(os.Getenv("CC"), "cc"))
	if err != nil && r.Library != "" {
		return tools{}, r.missing("a C compiler; install one (apt install gcc libc6-dev), or set CC")
	}
	binaries, err := filepath.Abs(r.installationOf(folders[i]))
	return tools{binaries, compiler}, err
}

func (r *Recipe) isIn(folder string) bool {
	return !slices.ContainsFunc(r.Programs, func(program string) bool {
		_, err := exec.LookPath(filepath.Join(folder, program))
		return err != nil
	})
}

// installationOf follows a folder's link to the server, since its other tools may have none.
func (r *Recipe) installationOf(folder string) string {
	server, err := filepath.EvalSymlinks(filepath.Join(folder, r.Programs[0]))
	if err != nil || filepath.Base(server) != r.Programs[0] || !r.isIn(filepath.Dir(server)) {
		return folder
	}
	return filepath.Dir(server)
}

// binaryFolders lists where the server may be, the preferred folder first.
func (r *Recipe) binaryFolders() []string {
	if chosen := os.Getenv(r.Variable); chosen != "" {
		return []string{chosen}
	}
	folders := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(folder string) bool { return !filepath.IsAbs(folder) })
	for _, pattern := range r.Usual {
		versions, _ := filepath.Glob(pattern) // Only a malformed pattern is an error.
		slices.Reverse(versions)
		folders = append(folders, versions...)
	}
	return folders
}

// Binaries returns the folder of the server's programs.
func (r *Recipe) Binaries() (string, error) {
	found, err := r.find()
	return found.binaries, err
}
