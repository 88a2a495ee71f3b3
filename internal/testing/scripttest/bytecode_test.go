//go:build interpreters && linux

package scripttest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
)

// importer prints what compiling would change. Addresses are fixed only on the native runtime.
const importer = `import gc, random, sys, time
compiled = []
sys.addaudithook(lambda event, args: event == "compile" and compiled.append(args[1]))
import library, suspect
print(library.value(), library.value.__code__.co_filename == library.__file__, library.__file__ in compiled)
print(time.time(), random.random(), list(library.NAMES))
if sys.argv[1] == "true":
    print(id(()), id([]), id(library.value.__code__.co_consts), hash(library.value), gc.get_count(), sys.getallocatedblocks())
`

func TestBytecodeCacheLeavesNoTrace(t *testing.T) {
	for _, native := range []bool{false, true} {
		onBothVersions(t, fmt.Sprint("native=", native), func(t *testing.T, version installation) {
			cache, script := t.TempDir(), writeScript(t, "main.py", importer)
			folder := filepath.Dir(script)
			run := func() simulation {
				program := version.loadCommand(t, folder, process.Options{Native: native}, "python", script, fmt.Sprint(native))
				return simulate(t, program, 1)
			}
			write := func(name, source string) {
				path := filepath.Join(folder, name)
				require.NoError(t, os.WriteFile(path, []byte(source), 0o600))
				require.NoError(t, os.Chtimes(path, sameSecond, sameSecond))
			}
			write("library.py", "NAMES = {'a', 'b', 'c', 'd'}\ndef value(): return 'old'\n")
			write("suspect.py", "x = 1\nx is 1\n")
			version.loadCommand(t, folder, process.Options{Native: native}, "python", script) // It builds the shim, if need be.
			useCache(t, cache)

			cold := run()
			require.Contains(t, cold.output, "old True False")
			require.Contains(t, cold.output, "SyntaxWarning")
			entries, err := filepath.Glob(filepath.Join(cache, "locksim", "bytecode", "*"))
			require.NoError(t, err)
			require.NotEmpty(t, entries)
			warm := run()
			require.Equal(t, cold.output, warm.output)
			require.Equal(t, cold.trace, warm.trace)

			write("library.py", "NAMES = {'a', 'b', 'c', 'd'}\ndef value(): return 'new'\n")
			require.Contains(t, run().output, "new True False")
			require.NoDirExists(t, filepath.Join(folder, "__pycache__"))
		})
	}
}

// sameSecond is the time of every edit. With the same size too, a .pyc file would be taken for valid.
var sameSecond = time.Unix(1_700_000_000, 0)

// useCache makes an empty folder the user's cache. It keeps the compiled shims, which take seconds to build.
func useCache(t *testing.T, folder string) {
	usual, err := os.UserCacheDir()
	require.NoError(t, err)
	shims, err := filepath.Glob(filepath.Join(usual, "locksim", "shim-*.so"))
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(filepath.Join(folder, "locksim"), 0o700))
	for _, shim := range shims {
		require.NoError(t, os.Symlink(shim, filepath.Join(folder, "locksim", filepath.Base(shim))))
	}
	t.Setenv("XDG_CACHE_HOME", folder)
}
