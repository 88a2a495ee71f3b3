package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/quoted"
	"locksim/models"
	"locksim/trial"
)

// TestExample follows docs/guide/postgresql.md, with all faults.
func TestExample(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for flags, data := range map[string]string{" --verbose": "overwritten", " --verbose -- -conditional": "safe"} {
		output := simrun(t, 0, strings.Fields("test "+example+" --postgres "+example+"/schema.sql"+flags)...)
		quoted.Require(t, root+"/docs/guide/postgresql.md", "simrun test ./examples/postgres --postgres examples/postgres/schema.sql"+flags, output)
		for _, fault := range []*experiment.Class{
			experiment.Pause, experiment.Suspend, experiment.Restart, experiment.PowerLoss, experiment.Partition, experiment.ServerClockAhead,
		} {
			require.Regexp(t, regexp.QuoteMeta(fault.Test.Title)+` +yes +`+data+`\n`, output)
		}
		if data == "safe" {
			require.NotRegexp(t, `  overwritten\n`, output)
		}
	}
}

// load prepares a program once, so that its variants share the build and the servers.
func load(t *testing.T, path string) func(args string) runner.Target {
	program, err := process.Load(t.Context(), path, process.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	db := database.Postgres{Schema: readFile(t, "schema.sql")}
	return func(args string) runner.Target {
		variant := program
		variant.Args = strings.Fields(args)
		return runner.Target{Program: variant, Resources: []models.Resource{db}}
	}
}

// requireBug requires exactly one error, at the line that names the bug.
func (r result) requireBug(t *testing.T, rule, bug string) {
	require.Len(t, r.errors(), 1)
	found := r.errors()[0]
	require.Equal(t, rule, found.Rule)
	require.Contains(t, strings.Split(readFile(t, found.File), "\n")[found.Line-1], "BUG "+bug)
}

func TestService(t *testing.T) {
	t.Parallel()
	service := load(t, "./service")
	for _, c := range []struct{ bug, args, profile, rule string }{
		{"pooled-unlock", "-recipe session", "everyday", "releases-on-wrong-connection"},
		{"reconnect", "-recipe session -driver pgx -markers=false", "everyday", "works-after-reconnect"},
		{"foreign-renewal", "-recipe lease -markers=false", "clocks", "renews-foreign-lock"},
		{"foreign-release", "-recipe lease", "pauses", "releases-foreign-lock"},
		{"client-clock", "-recipe lease", "clocks", "expires-by-client-clock"},
		{"read-committed", "-recipe row", "everyday", "lost-update"},
	} {
		t.Run(c.bug, func(t *testing.T) {
			firstBug(t, service(c.args+" -bug "+c.bug), c.profile, unlimited).requireBug(t, c.rule, c.bug)
		})
	}
	for _, c := range []struct{ args, profile, fault, data string }{
		{"session", "everyday", "reset", "safe"},
		{"transaction -driver pgx", "crashes", "restart", "safe"},
		{"row -markers=false", "crashes", "restart", "safe"},
		{"lease", "anything", "pause", "overwritten"},
		{"fenced", "pauses", "pause", "safe"},
		{"serializable", "pauses", "stall", ""},
	} {
		t.Run(c.args, func(t *testing.T) {
			r := test(t, service("-recipe "+c.args), c.profile)
			r.requireRules(t)
			require.Equal(t, c.data, r.outcomes()[c.fault])
		})
	}
	t.Run("save and shards", testSaveAndShards)
	t.Run("twenty seeds", func(t *testing.T) {
		requireRepeatable(t, service("-recipe row -driver pgx"))
		requireRepeatable(t, service("-recipe fenced"))
	})
}

// requireRepeatable runs twenty seeds, and then again in reverse on another cluster.
func requireRepeatable(t *testing.T, target runner.Target) {
	trace := func(seed int) string {
		var output strings.Builder
		target.Program.Output = &output
		spec, err := target.Spec(runner.Case{Starts: make([]time.Duration, 3), Faults: guesttest.Schedule(t, "at 1500ms  reset c1 postgres")})
		require.NoError(t, err)
		spec.Seed, spec.Latency.Default = uint64(seed), []time.Duration{time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond}
		run, err := trial.Run(spec)
		require.NoError(t, err)
		return fmt.Sprint(run.TraceSHA256(), &output)
	}
	var traces []string
	for seed := range 20 {
		traces = append(traces, trace(seed))
	}
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(traces))), 20, "the seeds must differ")
	target.Resources = []models.Resource{database.Postgres{Schema: readFile(t, "schema.sql") + "-- Another text gets another cluster."}}
	for seed, want := range slices.Backward(traces) {
		require.Equal(t, want, trace(seed), "seed %d", seed)
	}
}

func TestScripts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, bug, rule string }{
		{"scripts/worker.js", "pooled-unlock", "releases-on-wrong-connection"},
		{"scripts/worker.py", "lost-update", "lost-update"},
	} {
		t.Run(c.path, func(t *testing.T) {
			script := load(t, c.path)
			firstBug(t, script("buggy"), "everyday", first).requireBug(t, c.rule, c.bug)
			requireCorrect(t, script(""), "everyday")
		})
	}
}
