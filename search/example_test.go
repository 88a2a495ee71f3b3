package search_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
)

// The example module with a bug in its lock: its test fails as docs/guide/write-scenarios.md shows, the line that it
// prints shows the same again, and the mended lock passes.
func TestExample(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../examples/mylock")))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "testdata")))
	run := func(command string) (string, error) {
		c := exec.Command("sh", "-c", command)
		c.Dir = dir
		out, err := c.CombinedOutput()
		return string(out), err
	}
	root, err := filepath.Abs("..")
	require.NoError(t, err)
	out, err := run("go mod edit -replace 'locksim=" + root + "'")
	require.NoError(t, err, out)

	file := filepath.Join(dir, "mylock.go")
	good, err := os.ReadFile(file)
	require.NoError(t, err)
	bad := strings.Replace(string(good), "t.owner == q.owner && t.fence == q.fence", "true", 1)
	require.NotEqual(t, string(good), bad)
	require.NoError(t, os.WriteFile(file, []byte(bad), 0o666))
	first, err := run("go test -run TestMine")
	require.Error(t, err)
	message, _, _ := strings.Cut(strings.ReplaceAll(first, "\n        ", "\n"), "\n    test.go")
	_, message, _ = strings.Cut(message, "locksim: ")
	manual, err := os.ReadFile("../docs/guide/write-scenarios.md")
	require.NoError(t, err)
	require.Contains(t, string(manual), "```\nlocksim: "+message+"\n```")

	again := regexp.MustCompile(`again: (.*)`).FindStringSubmatch(first)
	second, err := run(again[1])
	require.Error(t, err)
	took := regexp.MustCompile(`\d+\.\d+s\b`)
	require.Equal(t, took.ReplaceAllString(first, ""), took.ReplaceAllString(second, ""))

	require.NoError(t, os.WriteFile(file, good, 0o666))
	out, err = run("go test")
	require.NoError(t, err, out)
}
