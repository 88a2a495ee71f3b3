//go:build applications

package applications

import (
	"flag"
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

var update = flag.Bool("update", false, "draw the picture of the first guide anew")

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
		// A stale quote does not end the test, so that one run shows them all.
		t.Run("quote", func(t *testing.T) { quoted.Require(t, firstTestGuide, command, string(output)) })
		applyDiffsOfGuide(t, shop, command)
	}
	follow("simrun test server.js --env-file .env --request login.http --race shop.http --postgres migrations --postgres seed.sql"+
		" --save-test shop --fail-fast --verbose --html shop.html", simruntest.Fail)
	requirePictureOfGuide(t, filepath.Join(shop, "shop.html"))
	follow("simrun test --fail-fast", simruntest.Fail)
	follow("simrun test --verbose", simruntest.Pass)
}

// requirePictureOfGuide compares the picture that the guide and the README show with the first on a page.
func requirePictureOfGuide(t *testing.T, page string) {
	const file = "../../../docs/guide/shop-race.svg"
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	drawn := regexp.MustCompile(`(?s)<svg class="race".*?</svg>`).Find(text)
	require.NotEmpty(t, drawn)
	if *update {
		require.NoError(t, os.WriteFile(file, drawn, 0o600))
	}
	shown, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(drawn), string(shown), "run .ci/steps/applications -run TestFirstTest -update")
}

// copyOfShop shares the installed packages with the original.
func copyOfShop(t *testing.T) string {
	original, err := filepath.Abs("../../../examples/shop")
	require.NoError(t, err)
	shop := t.TempDir()
	for _, name := range []string{".env", "lock.js", "login.http", "shop.http", "package.json", "seed.sql", "server.js"} {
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

// applyDiffsOfGuide applies those between a command and the next.
func applyDiffsOfGuide(t *testing.T, folder, command string) {
	guide, err := os.ReadFile(firstTestGuide)
	require.NoError(t, err)
	_, part, _ := strings.Cut(string(guide), "\n$ "+command+"\n")
	part, _, _ = strings.Cut(part, "\n$ ")
	diffs := diffBlock.FindAllStringSubmatch(part, -1)
	require.Len(t, diffs, strings.Count(part, "```diff"))
	for _, diff := range diffs {
		path, removed, added := filepath.Join(folder, diff[1]), diffSign.ReplaceAllString(diff[2], ""), diffSign.ReplaceAllString(diff[3], "")
		source, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(source), removed)
		require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(source), removed, added, 1)), 0o600))
	}
}
