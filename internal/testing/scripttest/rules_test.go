//go:build interpreters && linux

package scripttest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
)

// requireBug requires that the first finding is of a rule, at the line with a comment.
func requireBug(t *testing.T, result testreport.Result, rule, comment string) {
	t.Helper()
	found := result.Findings[0]
	require.Equal(t, rule, found.Rule)
	require.Contains(t, sourceLine(t, found.File, found.Line), comment)
}

// The tests of package rules prove each rule. Here one bug is in the main flow, and one in a timer or thread.
func TestPlantedBugsAreFoundAtTheirLines(t *testing.T) {
	t.Parallel()
	const budget = "--budget=10"
	for _, script := range []string{"planted.js", "planted.py"} {
		// The versions take turns. TestVersionsAndReuseGiveTheSameRuns compares them.
		for rule, version := range map[string]installation{rules.ReleasesForeignLock: oldest, "renews-after-release": newest} {
			t.Run(script+"/"+rule, func(t *testing.T) {
				t.Parallel()
				requireBug(t, version.test(t, fail, testdata+script, "--profile", "pauses", "--fail-fast", budget, "--", rule), rule, "BUG "+rule)
			})
		}
		t.Run(script+"/correct", func(t *testing.T) {
			oldest.requireCorrect(t, testdata+script, "--profile", "pauses", "--", "none")
		})
	}
}

func TestCorrectExamplesPass(t *testing.T) {
	t.Parallel()
	examples := []string{"node/node-redis.mts", "node/redlock5.mjs", "python/async_worker.py"}
	if pinned.On() {
		examples = append(examples, "node/worker.js", "node/worker.js --redis 5", "node/concurrent.js", "node/concurrent.js -- markers",
			"python/worker.py", "python/renewing.py")
	}
	for _, example := range examples {
		t.Run(filepath.Base(example), func(t *testing.T) {
			t.Parallel()
			result := newest.requireCorrect(t, strings.Fields("--profile pauses examples/"+example)...)
			require.Equal(t, result.Runs, result.Completed)
			// No lease protects data from a long pause, so a test that sees nothing is blind.
			require.True(t, slices.ContainsFunc(result.Faults, func(f testreport.Fault) bool { return f.ID == "pause" && f.Data == "overwritten" }))
		})
	}
}

func TestFindingCanBeShardedAndDrawn(t *testing.T) {
	pinned.Only(t) // The suites of Go programs and of the native runtime do so too.
	t.Parallel()
	const script, site = "examples/python/buggy.py", "buggy.py:15"
	folder := t.TempDir()
	for _, shard := range []string{"1/2", "2/2"} {
		outputOf(t, newest.simrun(t, "test", script, "--profile", "pauses", "--shard", shard, "--out", folder+"/parts"), pass)
	}
	merge := newest.simrun(t, "merge", folder+"/parts", "--junit", folder+"/junit.xml", "--html", folder+"/page.html")
	require.Contains(t, outputOf(t, merge, fail), site)
	for file, want := range map[string]string{"/junit.xml": site, "/page.html": "<svg"} {
		text, err := os.ReadFile(folder + file)
		require.NoError(t, err)
		require.True(t, strings.Contains(string(text), want), file)
	}
}

func TestFindingReplaysOnAnotherVersion(t *testing.T) {
	pinned.Only(t) // TestVersionsAndReuseGiveTheSameRuns compares the versions.
	t.Parallel()
	for _, script := range []string{"examples/node/buggy.js", "examples/python/buggy.py"} {
		saved := filepath.Join(t.TempDir(), "saved.txt")
		save := newest.simrun(t, "test", script, "--profile", "pauses", "--fail-fast", "--show", rules.ReleasesForeignLock, "--save", saved)
		outputOf(t, save, fail)
		require.Contains(t, outputOf(t, oldest.simrun(t, "run", saved), pass), "damaged")
	}
}

func TestThreeLanguagesContendForOneLock(t *testing.T) {
	pinned.Only(t) // The suite of the applications races Node.js against Python.
	t.Parallel()
	require.Contains(t, outputOf(t, newest.simrun(t, "run", "examples/three-languages.txt"), pass), "overlapping")
	require.Contains(t, outputOf(t, newest.simrun(t, "run", "examples/three-languages.txt", "--set", "pause=2s"), pass), "exclusive")
}

func TestGuidesStateTheRealResults(t *testing.T) {
	t.Parallel()
	blockedLoop := quoted.RequireVerdicts(t, "nodejs.md", newest.simrun)[0]
	requireBug(t, blockedLoop, rules.OverlapWithoutFault, "BUG")
	if pinned.On() { // TestCorrectExamplesPass runs its program on one server.
		quoted.RequireVerdicts(t, "redis.md", newest.simrun)
	}
}

// .ci/steps/install finds the bugs in these listings with fewer faults.
func TestTheManualLeadsToAFinding(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for page, command := range map[string]string{"docs/guide/nodejs.md": "npx simrun test ", "docs/guide/python.md": "simrun test "} {
		manual, err := os.ReadFile(page)
		require.NoError(t, err)
		listing := regexp.MustCompile("(?s)```\\w+\n((?://|#) (worker\\.\\w+)\n.*?)```").FindStringSubmatch(string(manual))
		require.NotNil(t, listing, page)
		source, name := listing[1], listing[2]
		test := oldest.simrun(t, "test", name)
		test.Dir = filepath.Dir(writeScript(t, name, source))
		require.NoError(t, os.Symlink(strings.TrimPrefix(nodePath, "NODE_PATH="), filepath.Join(test.Dir, "node_modules")))
		quoted.Require(t, page, command+name, outputOf(t, test, fail))
	}
}
