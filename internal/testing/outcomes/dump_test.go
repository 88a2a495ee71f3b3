//go:build outcomes

package outcomes

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/models/redis"
)

func TestChangesAddUpToWhatPostgreSQLHolds(t *testing.T) {
	t.Parallel()
	program, err := process.Load(t.Context(), "testdata/races/scribble.js", process.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, program.Runtime.Close()) }()
	const schema = "CREATE TABLE notes (id int PRIMARY KEY, body text); CREATE TABLE marks (id int, body text);"
	db := harness.Databases[database.PostgresName].Resource(database.Setup{Schema: schema})
	runs := runner.NewRunner(t.Context())
	defer runs.Close()
	for seed := 1; seed <= 5; seed++ {
		program.Args = []string{strconv.Itoa(seed)}
		target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{db}}.Target(program)
		target.Baseline = &judge.Baseline{}
		r := runs.Simulate(&target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, runner.MaxEvents)
		require.NoError(t, r.Err)
		require.Len(t, r.Processes[0].Output, 1)

		var rows []string
		spec := outcome.Spec{Scope: outcome.Scope{Judges: program.Judges}}
		for _, c := range spec.Trace(r.Log).Net() {
			var row map[string]any
			require.NoError(t, json.Unmarshal([]byte(*c.New), &row))
			table, _, _ := strings.Cut(c.Key, "/")
			rows = append(rows, fmt.Sprint(table, ":", row["id"], ":", row["body"]))
		}
		require.NotEmpty(t, rows)
		require.ElementsMatch(t, strings.Fields(r.Processes[0].Output[0]), rows, "seed %d", seed)
	}
}
