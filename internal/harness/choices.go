package harness

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"locksim/internal/base/outfile"
	"locksim/internal/harness/process"
)

// Only a boot shows that a program needs the native runtime, so the cache folder keeps that for the next test. Runtimes give
// different traces, and a result must not depend on the cache. So an entry counts only for the same command and sources.

// interpreterVariables select the interpreter, and with it the installed packages.
var interpreterVariables = []string{"PATH", "VIRTUAL_ENV", "LOCKSIM_PYTHON", "LOCKSIM_NODE"}

// choiceFile returns the path of a program's entry.
func choiceFile(program process.Program) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	folder, err := os.Getwd()
	key := []string{folder, program.Name()}
	for _, name := range interpreterVariables {
		key = append(key, os.Getenv(name))
	}
	return filepath.Join(cache, "locksim", "runtimes", fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", key)))), err
}

// choiceStamp returns the first line of a valid entry. It covers this executable too, since another release may choose otherwise.
func choiceStamp(program process.Program) (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	self, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%x %d %d\n", program.Runtime.Sum(), self.Size(), self.ModTime().UnixNano()), nil
}

// saveChoice notes that a program has moved to the native runtime, with the message that says why.
func saveChoice(program process.Program, message string) error {
	file, err := choiceFile(program)
	if err != nil {
		return err
	}
	stamp, err := choiceStamp(program)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return outfile.Write(file, []byte(stamp+message))
}

// savedChoice returns that message. An entry that cannot be read is as good as none.
func savedChoice(program process.Program) (message string, found bool) {
	file, err := choiceFile(program)
	if err != nil {
		return "", false
	}
	entry, err := os.ReadFile(file)
	if err != nil {
		return "", false
	}
	stamp, err := choiceStamp(program)
	if err != nil {
		return "", false
	}
	return strings.CutPrefix(string(entry), stamp)
}
