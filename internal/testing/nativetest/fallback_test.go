//go:build native && linux && amd64

package nativetest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func onPostgres(t *testing.T, driver string) []string {
	installed(t, "LOCKSIM_PYTHON")
	return []string{"scripts/planted.py", "--postgres", "scripts/schema.sql", "--profile", "everyday", "--", driver}
}

func TestPsycopg2(t *testing.T) {
	t.Parallel()
	testPairs(t, first, onPostgres(t, "psycopg2"), "releases-on-wrong-connection")
}

func TestFallbackIsAnnouncedAndReplayed(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "job.py")
	source := "import ctypes\nprint('lock: acquire doc\\nlock: acquired doc')\nctypes.CDLL(None).sleep(1)\nprint('lock: release doc')\n"
	require.NoError(t, os.WriteFile(script, []byte(source), 0o600))
	output := said(t, simrun(t, "test", script), fail)
	require.Contains(t, output, "uses native code through ctypes, so it is tested with --native")
	require.Contains(t, output, "job.py:2 print(")
	require.Contains(t, output, "Replay: simrun test "+script+" --native --show overlap-without-fault")

	withoutShim := simrun(t, "test", script)
	withoutShim.Env = append(os.Environ(), "CC=absent", "XDG_CACHE_HOME="+t.TempDir())
	output = said(t, withoutShim, inconclusive)
	require.Contains(t, output, "needs --native, but found no C compiler absent")
	require.Contains(t, output, "it uses native code through ctypes")
}
