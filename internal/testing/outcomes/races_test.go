//go:build outcomes

package outcomes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
	"locksim/internal/testing/simruntest"
)

const (
	depot = "races/depot.js --postgres races/schema.sql --profile everyday"
	rests = " --race 'POST /rest/1' --race 'POST /rest/2'"
	packs = " --race 'POST /box' --race 'POST /seal'"
)

func TestRacesBetweenOperations(t *testing.T) {
	t.Parallel()
	for name, b := range map[string]bug{
		"write skew": {rests, rules.Error, "accepts-twice", "redis.set(", "locks guard:2"},
		"phantom":    {packs, rules.Error, "works-without-lock", "INSERT INTO boxes", "POST /box takes no lock"},
		"duplicate key": {" --race 'POST /label/a' --race 'POST /label/b'", rules.Error, "fails-under-contention",
			"INSERT INTO labels", "rejects a write"},
		"plain requests": {" --request 'POST /rest/1' --request 'POST /rest/2'", rules.Error, "accepts-twice", "redis.set(", "locks guard:2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := simruntest.Result(t, depot+b.arguments+" --fail-fast -- bug")
			found := simruntest.RequireFinding(t, r, b.rule, b.line)
			require.Equal(t, b.level, found.Level)
			require.Contains(t, found.Detail, b.detail)
		})
	}
}

func TestOperationsUnderOneLockPass(t *testing.T) {
	t.Parallel()
	pairs := []string{rests}
	if pinned.On() {
		pairs = append(pairs, packs)
	}
	for _, pair := range pairs {
		r := simruntest.Result(t, depot+pair)
		require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
		require.Empty(t, r.Findings, simruntest.Describe(r))
		require.Len(t, r.Operations, 2)
		require.Positive(t, r.Interleavings)
	}
}

func TestSecondCallerArrivesOnceItsProcessKnowsOfTheLock(t *testing.T) {
	t.Parallel()
	const nested = "races/nested.js --request 'POST /' --profile everyday --fail-fast"
	require.Contains(t, simruntest.Text(t, simruntest.Fail, nested+" -- bug"), "count = 2")
	simruntest.Text(t, simruntest.Pass, nested)
}

func TestRaceOnAGlobalVariableIsNamed(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const orders = "races/global.js --race 'POST /ann' --race 'POST /bob' --profile everyday --fail-fast"
	require.Contains(t, simruntest.Text(t, simruntest.Fail, orders+" -- bug"), "global variables")
	simruntest.Text(t, simruntest.Pass, orders)
}

func TestSharedConnectionIsNamed(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const shelf = "races/connection.js --postgres races/schema.sql --race 'POST /' --profile everyday --fail-fast"
	require.Contains(t, simruntest.Text(t, simruntest.Fail, shelf+" -- bug"), "a connection from a pool")
	simruntest.Text(t, simruntest.Pass, shelf)
}

func TestLockMayHaveTheNameOfItsTableAndARowAnyID(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := simruntest.Result(t, depot+" --race 'POST /dispatch'")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
	require.Empty(t, r.Findings, simruntest.Describe(r))
}

// No serial run has a refused request, so none leaves a pending entry.
func TestEntryThatIsMadeBeforeTheLockIsNoError(t *testing.T) {
	t.Parallel()
	r := simruntest.Result(t, depot+" --race 'POST /deliver/-5'")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
}

func TestRaceIsShownInEveryFormat(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	here, err := filepath.Abs("testdata/races")
	require.NoError(t, err)
	config := fmt.Sprintf(`tests:
  rest:
    dir: %s
    program: depot.js
    args: [bug]
    postgres: schema.sql
    race: [POST /rest/1, POST /rest/2]
`, here)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "locksim.yaml"), []byte(config), 0o600))
	text := simruntest.Text(t, simruntest.Fail,
		fmt.Sprintf("--config %s/locksim.yaml --only rest --fail-fast --html %[1]s/r.html --junit %[1]s/r.xml --sarif %[1]s/r.sarif", folder))
	quoted.Require(t, "../../../docs/guide/services-and-workers.md",
		"simrun test depot.js --postgres schema.sql --race 'POST /rest/1' --race 'POST /rest/2' --fail-fast -- bug",
		strings.ReplaceAll(text, "races/", ""))
	finding := text[strings.Index(text, "error["):strings.Index(text, "Replay:")]
	require.LessOrEqual(t, strings.Count(finding, "\n"), 30, text)
	require.Regexp(t, `Observed: .*"done"\}\n.*"done"\}\n\s+2 changes: guards/1 = \{awake: \S+\}; guards/2 = `, finding)
	require.Equal(t, 2, strings.Count(finding, "In series:"))
	for _, file := range []string{"r.html", "r.xml", "r.sarif"} {
		report, err := os.ReadFile(filepath.Join(folder, file))
		require.NoError(t, err)
		require.Regexp(t, `(?s)Observed.*guards/2 = `, string(report), file)
	}
}

func TestShardsShareTheInterleavings(t *testing.T) {
	pinned.Only(t) // Package explore shards a test too.
	t.Parallel()
	parts := t.TempDir()
	for _, shard := range []string{"1/2", "2/2"} {
		simruntest.Text(t, simruntest.Pass, depot+rests+" --budget 20 --shard "+shard+" --out "+parts+" -- bug")
	}
	code, merged, stderr := simruntest.Simrun(t, "merge", parts)
	require.Equal(t, simruntest.Fail, code, stderr)
	require.Contains(t, merged, "In series:")
	require.Equal(t, simruntest.Text(t, simruntest.Fail, depot+rests+" --budget 20 -- bug"), merged)
}

func TestSavedRaceShowsWhetherItIsFixed(t *testing.T) {
	pinned.Only(t) // The suite of the applications does so for a race of two programs.
	t.Parallel()
	saved := filepath.Join(t.TempDir(), "run.yaml")
	simruntest.Text(t, simruntest.Fail, depot+rests+" --fail-fast --show accepts-twice --save "+saved+" -- bug")
	scenario, err := os.ReadFile(saved)
	require.NoError(t, err)
	replay := func(old, changed string) string {
		require.NoError(t, os.WriteFile(saved, []byte(strings.ReplaceAll(string(scenario), old, changed)), 0o600))
		code, stdout, stderr := simruntest.Simrun(t, "run", saved)
		require.Equal(t, simruntest.Pass, code, stderr)
		return stderr + stdout
	}
	require.Regexp(t, `(?s)^[^:]*\n.*damage +damaged`, replay("", ""))
	require.Regexp(t, `(?s)accepts-twice is not fixed; it shows in this run.*damage +damaged`, replay(`"evidence":"`, `"evidence":"0`))
	fixed := replay("arg=bug", "arg=fixed")
	require.Contains(t, fixed, "accepts-twice is fixed")
	require.NotRegexp(t, `damage +damaged`, fixed)
}

// BenchmarkInterleavings measures a test of two operations until its faults begin.
func BenchmarkInterleavings(b *testing.B) {
	simruntest.BenchmarkUntil(b, "injecting faults", "races/depot.js", "--postgres", "races/schema.sql", "--race", "POST /box", "--race", "POST /seal")
}
