//go:build applications

package applications

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/quoted"
	"locksim/internal/testing/simruntest"
)

const firstTestGuide = "../../../docs/guide/first-test.md"

// TestFirstTest follows the guide in a copy of its example.
func TestFirstTest(t *testing.T) {
	t.Parallel()
	shop := copyOfShop(t)
	follow := func(command string, want int) {
		cmd := simruntest.Command(t, strings.Fields(command)[1:]...)
		var messages strings.Builder
		cmd.Dir, cmd.Stderr = shop, &messages
		output, err := cmd.Output()
		require.Equal(t, want, cmd.ProcessState.ExitCode(), "%v\n%s%s", err, output, &messages)
		quoted.Require(t, firstTestGuide, command, string(output))
	}
	follow("simrun test server.js --env-file .env --request order.http --postgres migrations --postgres seed.sql --save-test orders",
		simruntest.Fail)
	applyDiffsOfGuide(t, shop)
	follow("simrun test", simruntest.Pass)
}

// copyOfShop shares the installed packages with the original.
func copyOfShop(t *testing.T) string {
	original, err := filepath.Abs("../../../examples/shop")
	require.NoError(t, err)
	shop := t.TempDir()
	for _, name := range []string{".env", "lock.js", "order.http", "package.json", "seed.sql", "server.js"} {
		text, err := os.ReadFile(filepath.Join(original, name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(shop, name), text, 0o600))
	}
	require.NoError(t, os.CopyFS(filepath.Join(shop, "migrations"), os.DirFS(filepath.Join(original, "migrations"))))
	require.NoError(t, os.Symlink(filepath.Join(original, "node_modules"), filepath.Join(shop, "node_modules")))
	return shop
}

var (
	diffBlock = regexp.MustCompile("```diff\n--- (.+)\n((?:-.*\n)+)((?:\\+.*\n)+)```")
	diffSign  = regexp.MustCompile(`(?m)^[-+]`)
)

func applyDiffsOfGuide(t *testing.T, folder string) {
	guide, err := os.ReadFile(firstTestGuide)
	require.NoError(t, err)
	diffs := diffBlock.FindAllStringSubmatch(string(guide), -1)
	require.Len(t, diffs, strings.Count(string(guide), "```diff"))
	for _, diff := range diffs {
		path, removed, added := filepath.Join(folder, diff[1]), diffSign.ReplaceAllString(diff[2], ""), diffSign.ReplaceAllString(diff[3], "")
		source, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(source), removed)
		require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(source), removed, added, 1)), 0o600))
	}
}
