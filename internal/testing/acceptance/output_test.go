package acceptance

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/quoted"
)

const buggy = root + "/examples/worker/buggy"

func read(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

func TestReadmeShowsTheRealOutput(t *testing.T) {
	output, _ := simrunIn(t, root, 1, "test", "examples/worker/buggy")
	for _, page := range []string{"README.md", "docs/guide/test-a-program.md", "docs/guide/go.md"} {
		quoted.Require(t, filepath.Join(root, page), "simrun test examples/worker/buggy", output)
	}
	for line := range strings.SplitSeq(output, "\n") {
		require.LessOrEqual(t, utf8.RuneCountInString(line), 80, line)
	}
	require.LessOrEqual(t, strings.Count(output, "\n"), 30)
}

func TestOutputsForCI(t *testing.T) {
	const pauses = "--profile=pauses"
	dir := t.TempDir()
	junit, page, saved := filepath.Join(dir, "out.xml"), filepath.Join(dir, "out.html"), filepath.Join(dir, "saved.txt")
	whole := simrun(t, 1, "test", buggy, pauses, "--junit", junit, "--html", page)
	var report struct {
		Failures []string `xml:"testsuite>testcase>failure"`
	}
	require.NoError(t, xml.Unmarshal([]byte(read(t, junit)), &report))
	require.Len(t, report.Failures, 1)
	require.Contains(t, report.Failures[0], "[releases-foreign-lock]")
	require.Contains(t, read(t, page), `id="releases-foreign-lock"`)
	require.Contains(t, simrun(t, 0, "test", buggy, pauses, "--allow", "releases-foreign-lock"), "1 allowed finding")

	require.Contains(t, simrun(t, 1, "test", buggy, pauses, "--fail-fast", "--show", "releases-foreign-lock", "--save", saved), "wrong-release by c1")
	require.Contains(t, simrun(t, 0, "run", saved), "wrong-release by c1")

	shards := filepath.Join(dir, "shards")
	simrun(t, 0, "test", buggy, pauses, "--shard", "1/2", "--out", shards)
	require.Contains(t, simrun(t, 3, "merge", shards, "--allow", "releases-foreign-lock"), "2 is missing")
	simrun(t, 0, "test", buggy, pauses, "--shard", "2/2", "--out", shards)
	require.Equal(t, whole, simrun(t, 1, "merge", shards))
}
