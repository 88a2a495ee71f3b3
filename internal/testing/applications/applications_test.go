//go:build applications

package applications

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

func TestMain(m *testing.M) { simruntest.Main(m) }

// application is a program with one bug.
type application struct {
	arguments string
	// rule finds the bug at a line that contains the text of line.
	rule, line string
	// fix holds the flags that turn it into its twin. Without any, the twin's file is called fixed.
	fix string
}

func (a application) twin() string {
	return a.fix + " " + strings.Replace(a.arguments, "buggy", "fixed", 1)
}

const (
	foreign = "releases-foreign-lock"
	pay     = " --request 'POST /orders/7/pay'"
	// A profile has the faults that reveal the bug, which keeps the suite short.
	pauses, everyday = "--profile pauses ", "--profile everyday "
)

var applications = map[string]application{
	"Express":             {pauses + "express-listens/buggy.js" + pay, foreign, "redis.del(key)", ""},
	"Express, own client": {pauses + "express-self-request/buggy.js", foreign, "redis.del(key)", ""},
	"Flask": {everyday + `flask/wallet.py --request 'POST /wallets/7/credit {"amount": 5}'`,
		"lost-update", "store.set(", "--env OWNER=request"},
	"FastAPI": {everyday + `--request 'POST /seats/7 {"customer": "a"}' -- uvicorn --app-dir fastapi tickets:api`,
		"accepts-twice", "store.exists(", "--env CHECK=late"},
	"Celery":       {everyday + "celery-worker/buggy.py", "works-without-lock", "total + 2", ""},
	"Celery, lean": {everyday + "celery-worker/buggy.py --env LEAN=1", "works-without-lock", "total + 2", ""},
	"net/http":     {everyday + "nethttp --request nethttp/redeem.http", "never-expires", "token, 0)", "--env ACQUIRE=atomic"},
	"seeded set":   {pauses + "pending-items/buggy.py --setup pending-items/setup.py", foreign, "store.delete(key)", ""},
	"migration as set-up": {everyday + "migrated/worker.js --setup migrated/seed.js",
		"lost-update", "SELECT balance", "--env READ=late"},
	"migration at start-up": {everyday + "migrated/worker.js --postgres empty --env MIGRATE=1 --env FEE=5",
		"lost-update", "SELECT balance", "--env READ=late"},
}

func TestBugsAreFoundAndTwinsPass(t *testing.T) {
	t.Parallel()
	// TestFirstTest has an Express service, TestSavedRunNeedsNoSetup the seeded set, and the suite of PostgreSQL migrations at start-up.
	secondOfTheirKind := []string{"Celery", "Express", "Express, own client", "migration at start-up", "seeded set"}
	const slowestTwin = "Celery, lean"
	for name, a := range applications {
		t.Run(name, func(t *testing.T) {
			if slices.Contains(secondOfTheirKind, name) {
				pinned.Only(t)
			}
			t.Parallel()
			r := simruntest.Result(t, "--fail-fast "+a.arguments)
			require.Equal(t, testreport.Fail, r.Status, simruntest.Describe(r))
			simruntest.RequireFinding(t, r, a.rule, a.line)
			if name != slowestTwin || pinned.On() {
				simruntest.RequireTwin(t, simruntest.Result(t, a.twin()))
			}
		})
	}
}

func TestServiceWithoutARequestNamesTheFlag(t *testing.T) {
	t.Parallel()
	require.Regexp(t, `listens on 3000, but got no request; send\s+one\s+with\s+--request`,
		simruntest.Text(t, simruntest.Inconclusive, "express-listens/buggy.js"))
	require.Regexp(t, `401\s+Unauthorized.\s+\| who are you\?`,
		simruntest.Text(t, simruntest.Inconclusive, "nethttp --request 'POST :8080/coupons/7/redeem'"))
}

func TestSavedRunNeedsNoSetup(t *testing.T) {
	t.Parallel()
	seed, saved := filepath.Join(t.TempDir(), "seed.py"), filepath.Join(t.TempDir(), "run.yaml")
	source, err := os.ReadFile("testdata/pending-items/setup.py")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(seed, source, 0o600))
	shown := simruntest.Text(t, simruntest.Fail, pauses+"--fail-fast pending-items/buggy.py --setup "+seed+" --show "+foreign+" --save "+saved)
	require.NoError(t, os.Remove(seed))

	code, replayed, stderr := simruntest.Simrun(t, "run", saved)
	require.Equal(t, simruntest.Pass, code, stderr)
	verdicts := func(text string) string {
		return text[strings.Index(text, "\npromise "):strings.Index(text, "\nprogress ")]
	}
	require.Contains(t, verdicts(shown), "overlapping")
	require.Equal(t, verdicts(shown), verdicts(replayed))
}

func TestDumpWithDatabaseOwnerAndCopy(t *testing.T) {
	t.Parallel()
	r := simruntest.Result(t, "--fail-fast migrated/worker.js --env FEE=5 --postgres migrated/dump.sql")
	simruntest.RequireFinding(t, r, "lost-update", "SELECT balance")
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	archive := filepath.Join(t.TempDir(), "shop.dump")
	require.NoError(t, os.WriteFile(archive, []byte("PGDMP\x01\x10\x00\x04\x08"), 0o600))
	for flags, want := range map[string]string{
		"--request pay":          `--request "pay": want a method and a path`,
		"--request missing.http": "missing.http: no such file",
		"--setup missing.py":     "--setup: missing.py does not exist",
		"--setup 'a && b'":       "want one program or command",
		"--postgres " + archive:  "shop.dump: this archive of pg_dump cannot be read",
	} {
		code, stdout, stderr := simruntest.Run(t, "express-listens/buggy.js "+flags)
		require.Equal(t, simruntest.BadUsage, code, flags)
		require.Empty(t, stdout, flags)
		require.Contains(t, stderr, want)
	}
}

// BenchmarkDefaultTest runs the twins with all faults.
func BenchmarkDefaultTest(b *testing.B) {
	twins := map[string]string{"BullMQ": "--env RELEASE=checked queued/worker.js --setup queued/producer.js"}
	for _, name := range []string{"Celery", "Express", "Flask"} {
		twins[name] = applications[name].twin()
	}
	for _, name := range slices.Sorted(maps.Keys(twins)) {
		b.Run(name, func(b *testing.B) {
			words, err := shellwords.Parse(strings.NewReplacer(pauses, "", everyday, "").Replace(twins[name]))
			require.NoError(b, err)
			simruntest.Benchmark(b, words...)
		})
	}
}
