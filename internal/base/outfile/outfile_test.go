package outfile

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
)

func requireContent(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, want, string(got))
}

func TestFailedWriteKeepsTheOldFile(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, Write("out", []byte("old")))
	err := WriteFunc("out", func(w io.Writer) error {
		_, err := w.Write(make([]byte, 1<<16))
		require.NoError(t, err)
		return io.ErrUnexpectedEOF
	})
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	requireContent(t, "out", "old")
	entries, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Len(t, entries, 1)
}

func TestWriteFollowsLinksAndKeepsPermissions(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("target", nil, 0o600))
	before, err := os.Stat("target")
	require.NoError(t, err)
	if err := os.Symlink("target", "link"); err != nil {
		require.False(t, thorough.On(), "a thorough test may not skip this: %v", err)
		t.Skipf("no symbolic links here: %v", err)
	}
	require.NoError(t, Write("link", []byte("new")))
	requireContent(t, "target", "new")
	after, err := os.Stat("target")
	require.NoError(t, err)
	require.Equal(t, before.Mode(), after.Mode())
}

func TestGuardRefusesInputs(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, Write("page.html", []byte("<!DOCTYPE html>")))
	input, err := os.Stat("page.html")
	require.NoError(t, err)
	require.ErrorContains(t, HTML.Guard("./page.html", input), "is an input")
	require.NoError(t, HTML.Guard("new", input))
}

func TestGuardRefusesOtherKinds(t *testing.T) {
	t.Chdir(t.TempDir())
	const releasedPage = "<!doctype html>\n" + `<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>x`
	for _, c := range []struct {
		kind          Kind
		name, content string
		replaced      bool
	}{
		{HTML, "empty", "", true},
		{HTML, "page", releasedPage, true},
		{HTML, "other.html", "<!DOCTYPE html><html>", true},
		{HTML, "stale.html", "old", true},
		{SVG, "mine.svg", "My lock\n-- spec --\n", false},
		{HTML, "h.log", "<!DOCTYPE html><html>oops</html>\n{}", false},
		{HTML, "log.html", `{"time":1}`, false},
		{SVG, "other.svg", `<?xml version="1.0"?><!-- by hand --><svg/>`, true},
		{SVG, "pom.xml", `<?xml version="1.0"?><project/>`, false},
		{SVG, "title.txt", "<svg> in title\n-- spec --\n", false},
		{JUnit, "other.xml", `<testsuite name="x"/>`, true},
		{JUnit, "results", "<?xml version=\"1.0\"?>\n<testsuites>\n  <testsuite name=\"simrun test .\">", true},
		{JUnit, "pom.xml", `<?xml version="1.0"?><project/>`, false},
		{Scenario, "released.txt", "-- spec --\nsystem:", true},
		{Scenario, "main.go", "package main\n\nconst spec = `\n-- spec --\n`", false},
		{Shard, "part-1-of-2.json", `{"time":1}`, false},
	} {
		require.NoError(t, Write(c.name, []byte(c.content)))
		if err := c.kind.Guard(c.name); c.replaced {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, "it is not "+c.kind.name, c.name)
		}
	}
}

func TestTargetFollowsLinks(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	require.NoError(t, os.MkdirAll("a/b", 0o777))
	if err := os.Symlink("a/b", "folder"); err != nil {
		require.False(t, thorough.On(), "a thorough test may not skip this: %v", err)
		t.Skipf("no symbolic links here: %v", err)
	}
	require.NoError(t, os.Symlink("b/x", "a/dangling"))
	for _, path := range []string{"folder/x", "./a/b/x", "folder/../b/x", "a/dangling", filepath.Join(dir, "folder", "x")} {
		require.Equal(t, Target("a/b/x"), Target(path), path)
	}
	require.NotEqual(t, Target("a/b/x"), Target("x"))
}

func TestCheckPredictsAWriteAndLeavesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, Write("file", []byte("old")))
	for _, path := range []string{"file", "new", os.DevNull} {
		require.NoError(t, Check(path))
	}
	for _, path := range []string{".", "missing/new", "file/new"} {
		require.ErrorContains(t, Check(path), "cannot write "+path)
	}
	require.NoError(t, CheckCreating("missing/too/new"))
	require.ErrorContains(t, CheckCreating("file/missing/new"), "cannot write file/missing/new")
	requireContent(t, "file", "old")
	entries, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Len(t, entries, 1)
}
