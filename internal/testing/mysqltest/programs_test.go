//go:build mysql

package mysqltest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
)

const example = "../../../examples/mysql"

// These budgets find a bug that shows under plain contention, and one that shows after a pause.
const first, paused = "1", "10"

// pair is how a bug is found: by a rule at a line with some text, within a profile and a budget.
type pair struct {
	rule, line string
	profile    experiment.Profile
	budget     string
}

// requirePair runs a program with the further argument "bug", and then with "twin".
func requirePair(t *testing.T, program process.Program, p pair, arguments func(string) []string) {
	program.Args = arguments("bug")
	r := test(t, targetOf(t, program, "testdata/schema.sql"), p.profile, p.budget)
	require.Equal(t, testreport.Fail, r.Status, simruntest.Describe(r))
	simruntest.RequireFinding(t, r, p.rule, p.line)
	program.Args = arguments("twin")
	twin := test(t, targetOf(t, program, "testdata/schema.sql"), p.profile, "")
	require.NotEmpty(t, twin.Lock.Keys)
	simruntest.RequireTwin(t, twin)
}

func TestPlantedBugs(t *testing.T) {
	// Even on one core, parallel runs share the runtime and the servers.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	program := load(t, "testdata/planted.py", process.Options{})
	secondOfTheirKind := []string{
		"releases_any_lease", "releases_any_claim", "owns_by_time", "reads_unlocked", "claims_outside_transaction",
		"releases_before_commit",              // snapshot_before_lock
		"ignores_result", "ignores_duplicate", // TestPHP
		"reconnects",         // the suite of PostgreSQL
		"releases_elsewhere", // TestMysql2WithPreparedStatements
	}
	for _, c := range []struct {
		function string
		pair
	}{
		{"ignores_result", pair{"works-without-lock", "# withdraws", "everyday", first}},
		{"releases_elsewhere", pair{"releases-on-wrong-connection", "# releases_elsewhere", "everyday", first}},
		{"reconnects", pair{"works-after-reconnect", "# reconnects", "everyday", ""}},
		{"releases_any_lease", pair{"releases-foreign-lock", "# releases_any_lease", "pauses", paused}},
		{"owns_by_time", pair{"releases-foreign-lock", "# owns_by_time", "pauses", ""}},
		{"releases_any_claim", pair{"releases-foreign-lock", "# releases_any_claim", "pauses", ""}},
		{"ignores_duplicate", pair{"lost-update", "# withdraws", "everyday", first}},
		{"reads_unlocked", pair{"lost-update", "# reads_unlocked", "everyday", ""}},
		{"releases_before_commit", pair{"lost-update", "# withdraws", "everyday", ""}},
		{"snapshot_before_lock", pair{"lost-update", "run(BALANCE)", "everyday", first}},
		{"claims_outside_transaction", pair{"extra-writes", "FOR UPDATE SKIP LOCKED", "everyday", ""}},
	} {
		t.Run(c.function, func(t *testing.T) {
			if slices.Contains(secondOfTheirKind, c.function) {
				pinned.Only(t)
			}
			requirePair(t, program, c.pair, func(variant string) []string { return []string{c.function, variant} })
		})
	}
}

func TestMysql2WithPreparedStatements(t *testing.T) {
	p := pair{"releases-on-wrong-connection", "// the release", "everyday", first}
	requirePair(t, load(t, "testdata/prepared.js", process.Options{}), p, func(variant string) []string { return []string{variant} })
}

func TestPHP(t *testing.T) {
	program := load(t, "testdata/withdraw.php", process.Options{})
	p := pair{"works-without-lock", "UPDATE accounts", "pauses", ""}
	drivers := []string{"mysqli"}
	if pinned.On() {
		drivers = append(drivers, "pdo_mysql")
	}
	for _, driver := range drivers {
		requirePair(t, program, p, func(variant string) []string { return []string{driver, variant} })
	}
}

func TestPHPWithPostgres(t *testing.T) {
	pinned.Only(t)
	db := database.Postgres{Schema: "CREATE TABLE accounts (id int PRIMARY KEY, balance int); INSERT INTO accounts VALUES (1, 100)"}
	program := load(t, "testdata/withdraw.php", process.Options{Args: []string{"pdo_pgsql", "bug"}})
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{db}}.Target(program)
	simruntest.RequireFinding(t, test(t, target, "everyday", first), "works-without-lock", "UPDATE accounts")
	target.Program.Args = []string{"pdo_pgsql", "twin"}
	simruntest.RequireTwin(t, test(t, target, "everyday", ""))
}

func TestConnectorJ(t *testing.T) {
	// The bug has text statements, and the twin prepared ones.
	arguments := func(variant string) []string {
		return []string{"-cp", os.Getenv("LOCKSIM_CLASSPATH"), "Withdraw", variant, map[string]string{"bug": "false", "twin": "true"}[variant]}
	}
	program := load(t, "java", process.Options{Command: true, Args: arguments("bug")})
	requirePair(t, program, pair{"lost-update", "// the write", "everyday", first}, arguments)
}

func TestRedisLockAroundMySQLData(t *testing.T) {
	pinned.Only(t) // The suite of PostgreSQL has data under a Redis lock.
	db := database.MySQL{Schema: read(t, "testdata/schema.sql"), Invariants: []string{"SELECT min(balance) BETWEEN 98 AND 100 FROM accounts"}}
	testScript := func(name, budget string) testreport.Result {
		program := load(t, "testdata/mysql-data/"+name, process.Options{})
		return test(t, harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{db}}.Target(program), "pauses", budget)
	}
	r := testScript("buggy.js", paused)
	simruntest.RequireFinding(t, r, "releases-foreign-lock", "redis.del(key)")
	require.Equal(t, []string{"accounts/1"}, r.Lock.Data)
	simruntest.RequireTwin(t, testScript("fixed.js", ""))
}

func TestExampleOfTheGuide(t *testing.T) {
	r := quoted.RequireVerdicts(t, "mysql.md", simruntest.Command)[0]
	require.Equal(t, []string{"lease:leases/report"}, r.Lock.Keys)
	pause := r.Faults[slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == "pause" })]
	require.True(t, pause.TwoHolders)
	require.Equal(t, "safe", pause.Data)

	// The discovery is enough to learn the lock.
	target := targetOf(t, load(t, example, process.Options{}), example+"/schema.sql")
	report, err := explore.Test(t.Context(), target, explore.Options{Budget: 1})
	require.NoError(t, err)
	_, target.Program.Options, err = process.ParseName(report.Program)
	require.NoError(t, err)

	// Twenty clients race. The winner is paused during its work, and one more comes when its lease is over.
	race := runner.Case{Starts: append(make([]time.Duration, 20), 11*time.Second), Horizon: time.Minute}
	race.Faults = guesttest.Schedule(t, "at 500ms pause c1 gc 20s")
	traces := map[string]bool{}
	seeds := 3
	if pinned.On() {
		seeds = 20
	}
	for seed := range uint64(seeds) {
		result, log := simulate(t, target, race, seed)
		require.Len(t, log.Holds, 2)
		require.Equal(t, [2]string{"c1", "c21"}, [2]string{log.Holds[0].Client, log.Holds[1].Client})
		require.Equal(t, []string{"OK, 1 affected", "OK, 0 affected", "OK, 0 affected"}, updatesOf(log, "c1"))
		require.Equal(t, []string{"OK, 0 affected"}, updatesOf(log, "c20"))
		trace := result.TraceSHA256()
		again, _ := simulate(t, target, race, seed)
		require.Equal(t, trace, again.TraceSHA256(), "seed %d", seed)
		traces[trace] = true
	}
	require.Len(t, traces, seeds, "each seed has its own owners")
}

func updatesOf(log *evidence.Log, client string) (replies []string) {
	for _, r := range log.Requests {
		if r.Client == client && strings.HasPrefix(r.Shape, "update") {
			replies = append(replies, r.Reply)
		}
	}
	return replies
}

func TestSetupInvariantAndSavedRun(t *testing.T) {
	saved := filepath.Join(t.TempDir(), "run.yaml")
	shown := simruntest.Text(t, simruntest.Fail, "planted.py --mysql empty --setup migrate.py --budget 1 --fail-fast --show breaks-invariant --save "+saved+
		` --invariant "SELECT balance > 85 AND note = x'00ff' FROM accounts" -- ignores_result twin`)
	code, replayed, stderr := simruntest.Simrun(t, "run", saved)
	require.Equal(t, simruntest.Pass, code, stderr)
	for _, text := range []string{shown, replayed} {
		require.Contains(t, text, "damage    damaged")
	}
}

func TestMysqldump(t *testing.T) {
	target := targetOf(t, process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		p.Log(s.try("CALL refill(5)") + " " + s.try("SELECT database(), name, amount FROM stocked"))
	})}, "testdata/dump.sql")
	_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}}, 0)
	require.Equal(t, []string{"1 shop,IT'S; A,15"}, log.Processes[0].Output)
}

func TestMissingServerAndMariaDB(t *testing.T) {
	folder, err := os.MkdirTemp("/tmp", "server")
	require.NoError(t, err)
	defer os.RemoveAll(folder)
	require.NoError(t, os.Chmod(folder, 0o755))
	message := func() string {
		cmd := exec.CommandContext(t.Context(), simruntest.Binary, "test", "testdata/planted.py", "--mysql", "empty")
		cmd.Env = append(os.Environ(), "LOCKSIM_MYSQL="+folder)
		output, _ := cmd.CombinedOutput()
		require.Equal(t, simruntest.BadUsage, cmd.ProcessState.ExitCode())
		return string(output)
	}
	require.Contains(t, message(), "micromamba create")
	require.NoError(t, os.WriteFile(folder+"/mysqld", []byte("#!/bin/sh\necho 'mysqld  Ver 10.11.19-MariaDB-0+deb12u1'"), 0o755))
	require.Contains(t, message(), "This is MariaDB")
}

func BenchmarkExample(b *testing.B) {
	simruntest.Benchmark(b, "../"+example, "--mysql", "../"+example+"/schema.sql")
}
