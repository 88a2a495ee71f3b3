package postgres

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/models"
	"locksim/trial"
)

// Each source draws twice in the schema, in two set-ups, and in two clients.
func TestGeneratedValuesFollowFromTheSeed(t *testing.T) {
	t.Parallel()
	sources := []string{"uuid_generate_v4()", "uuid_generate_v1()", "uuid_generate_v1mc()", "gen_random_uuid()", "random()",
		"gen_random_bytes(8)", "gen_salt('bf')", "uuidv7()"}
	var rows []string
	for _, source := range sources {
		rows = append(rows, fmt.Sprintf("($$%s$$, %[1]s), ($$%[1]s$$, %[1]s)", source))
	}
	insert, drawn := "INSERT INTO drawn VALUES "+strings.Join(rows, ", ")+";", map[string][]string{}
	program := process.Program{Path: "program", Runtime: guesttest.Program(func(p *guesttest.Process) {
		s := &session{Process: p}
		s.connect()
		s.try("%s", insert)
		p.Sleep(time.Second)
		for _, source := range sources {
			drawn[source] = strings.Fields(s.try("SELECT string_agg(value, ' ' ORDER BY value) FROM drawn WHERE source = $$%s$$", source))
		}
	})}
	draw := func(target runner.Target, seed uint64) map[string][]string {
		spec, err := target.Spec(runner.Case{Starts: []time.Duration{0, 0}})
		require.NoError(t, err)
		spec.Seed = seed
		worlds := trial.NewRunner()
		defer worlds.Close()
		_, err = worlds.Run(&spec)
		require.NoError(t, err)
		require.NotContains(t, fmt.Sprint(process.Evidence(worlds.World()).Omissions), "this build")
		return maps.Clone(drawn)
	}
	schema := `CREATE EXTENSION "uuid-ossp"; CREATE EXTENSION pgcrypto;` +
		"CREATE FUNCTION public.uuidv7() RETURNS uuid RETURN gen_random_uuid();" + // That of PostgreSQL 18 hides it.
		"CREATE TABLE drawn (source text, value text);" + insert
	target := runner.Target{Program: program, Resources: []models.Resource{database.Postgres{Schema: schema}}}
	elsewhere := draw(target, 0) // The set-up loads the schema into another server.
	target.Setup = []process.Program{program, program}
	target = discover.SetUp(t.Context(), target, discover.Options{})
	target.Program.After = 0 // Values must be unique even at the same time.
	first, varied, again := draw(target, 0), draw(target, 1), draw(target, 0)
	for _, source := range sources {
		t.Run(source, func(t *testing.T) {
			require.Equal(t, first[source], again[source])
			require.Subset(t, first[source], elsewhere[source])
			require.NotEqual(t, first[source], varied[source])
			require.Equal(t, 10, len(slices.Compact(first[source])), "unique values")
		})
	}
}
