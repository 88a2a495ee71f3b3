//go:build mongodb

package mongotest

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

func load(t *testing.T, path string, options process.Options) process.Program {
	program, err := process.Load(t.Context(), path, options)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	return program
}

// pair is how the bug that BUG=1 plants is found: by a rule at a line with some text, within a profile and a budget.
type pair struct {
	rule, line, lock string
	profile          experiment.Profile
	budget           string
}

func requirePair(t *testing.T, twin runner.Target, p pair) {
	testWithin := func(target runner.Target, budget string) testreport.Result {
		runs, err := strconv.Atoi(cmp.Or(budget, "0"))
		require.NoError(t, err)
		r := test(t, target, explore.Options{Profile: p.profile, FailFast: true, Budget: runs})
		require.Equal(t, []string{p.lock}, r.Lock.Keys, simruntest.Describe(r))
		return r
	}
	bug := twin
	bug.Program.Env = []string{"BUG=1"}
	simruntest.RequireFinding(t, testWithin(bug, p.budget), p.rule, p.line)
	simruntest.RequireTwin(t, testWithin(twin, ""))
}

func ownerless(line, lock string) pair {
	return pair{"releases-foreign-lock", line, "lease:shop.turns/" + lock, experiment.Pauses, "10"}
}

func TestLeaseReleasedWithoutOwnerCheck(t *testing.T) {
	program := load(t, "testdata/leases.py", process.Options{})
	for i, kind := range []string{"ttl_index", "server_clock", "client_clock", "insert"} {
		t.Run(kind, func(t *testing.T) {
			if i > 0 {
				pinned.Only(t)
			}
			program.Args = []string{kind}
			requirePair(t, targetOf(program, ""), ownerless("delete_one(mine)", "report"))
		})
	}
}

func TestLostUpdateUnderRedisLock(t *testing.T) {
	target := targetOf(load(t, "testdata/sell.js", process.Options{Requests: []string{guesttest.Request("POST /sell")}}), "")
	target.Setup = []process.Program{load(t, "testdata/sell.js", process.Options{Args: []string{"seed"}})}
	requirePair(t, target, pair{"lost-update", "const early", "lock:pen", experiment.Everyday, "10"})
}

func TestGoDriver(t *testing.T) {
	pinned.Only(t)
	requirePair(t, targetOf(load(t, "testdata/report", process.Options{}), ""), ownerless("DeleteOne", "report"))
}

func TestJavaDriver(t *testing.T) {
	pinned.Only(t)
	program := load(t, "java", process.Options{Command: true, Args: []string{"-cp", os.Getenv("LOCKSIM_CLASSPATH"), "Report"}})
	requirePair(t, targetOf(program, schema), ownerless("updateOne(mine", "7"))
}

func TestSavedRunReplays(t *testing.T) {
	pinned.Only(t)
	saved := filepath.Join(t.TempDir(), "run.yaml")
	shown := simruntest.Text(t, simruntest.Fail, "sell.js --mongodb --setup 'node sell.js seed' --request 'POST /sell' --env BUG=1 "+
		"--profile everyday --fail-fast --show lost-update --save "+saved)
	code, replayed, stderr := simruntest.Simrun(t, "run", saved)
	require.Equal(t, simruntest.Pass, code, stderr)
	for _, text := range []string{shown, replayed} {
		require.Contains(t, text, "damage    damaged")
	}
}

func TestServiceWithMongooseBootsOnce(t *testing.T) {
	pinned.Only(t)
	code, _, stderr := simruntest.Run(t, "sell.js --mongodb --setup 'node sell.js seed' --request 'POST /sell' --env BUG=1 "+
		"--profile everyday --fail-fast")
	require.Equal(t, simruntest.Fail, code, stderr)
	require.Contains(t, stderr, "it is tested with --native")
}

func TestUsage(t *testing.T) {
	t.Setenv("LOCKSIM_MONGODB", t.TempDir())
	for flags, want := range map[string]string{
		"":                       "micromamba create -p /opt/mongodb -c conda-forge mongodb",
		"--invariant 'SELECT 1'": "--check",
		"--mysql empty --invariant 'postgres: SELECT 1'": `the test has no database "postgres": want mysql`,
		"--sql-failover": "a failover of MongoDB cannot be tested",
	} {
		code, _, stderr := simruntest.Run(t, "leases.py --mongodb "+flags)
		require.Equal(t, simruntest.BadUsage, code)
		require.Contains(t, stderr, want)
	}
}

func BenchmarkExpress(b *testing.B) {
	simruntest.Benchmark(b, "sell.js", "--mongodb", "--setup", "node sell.js seed", "--request", "POST /sell")
}
