//go:build unix

package lockstep

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestCacheRejectsASecondRequestForTheSameAnswer(t *testing.T) {
	c, at := cache{limit: cacheLimit}, edge{nil, "start"}
	first, err := c.record(at, `{"op":"wait","timeout":1000}`)
	require.NoError(t, err)
	again, err := c.record(at, first.line)
	require.NoError(t, err)
	require.Same(t, first, again)
	_, err = c.record(at, `{"op":"print","data":"aGk=","stack":[{"file":"/app/job.py","line":7}]}`)
	require.ErrorContains(t, err, `wait 1ms in one run and to print "hi" at job.py:7 in another`)
}

func TestCacheStaysWithinItsLimit(t *testing.T) {
	c := cache{limit: 10 * turnOverhead}
	var last *turn
	for i := range 100 {
		at := edge{last, fmt.Sprint(i)}
		next, err := c.record(at, `{"op":"wall"}`)
		require.NoError(t, err)
		require.Same(t, next, c.lookup(at))
		require.Less(t, len(c.recent)+len(c.old), 10)
		last = next
	}
}

func TestFindExplainsAnUnusableInterpreter(t *testing.T) {
	for probe, want := range map[string]string{
		`echo '{"path":"/bin/lang","version":[3,9]}'`: "/bin/lang is Lang 3.9: want Lang 3.10 or later, in PATH or named by LOCKSIM_LANG",
		"echo hello":              "sh is not Lang",
		"echo broken >&2; exit 2": `sh does not run as Lang (exit status 2, "broken\n")`,
	} {
		search := Search{Name: "Lang", Variable: "LOCKSIM_LANG", Commands: []string{"./absent", "sh"}, Probe: []string{"-c", probe}, Oldest: Version{3, 10}}
		_, err := search.Find(t.Context())
		require.ErrorContains(t, err, want)
	}
	t.Setenv("LOCKSIM_LANG", "./absent")
	_, err := Search{Variable: "LOCKSIM_LANG", Commands: []string{"sh"}}.Find(t.Context())
	require.ErrorContains(t, err, "found no executable ./absent")
}

func TestBadSettingsAreRefused(t *testing.T) {
	for _, name := range []string{"LOCKSIM_REUSE", "LOCKSIM_COMPUTE_LIMIT"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, "0")
			_, err := Load(t.Context(), Script{})
			require.ErrorContains(t, err, name+"=0: want")
		})
	}
}

func TestSumCoversSourcesAndNothingElse(t *testing.T) {
	sum := func(extra ...string) [32]byte {
		files, folder := fstest.MapFS{"job.py": {}, "lib/lock.py": {}}, t.TempDir()
		for _, name := range extra {
			files[name] = &fstest.MapFile{Data: []byte("changed")}
		}
		require.NoError(t, os.CopyFS(folder, files))
		return sumSources(filepath.Join(folder, "job.py"), []string{"*.py"})
	}
	require.Equal(t, sum(), sum("parts/1.json", "venv/pyvenv.cfg", "venv/bin/tool.py", ".tox/a.py"))
	require.NotEqual(t, sum(), sum("lib/lock.py"))
}
