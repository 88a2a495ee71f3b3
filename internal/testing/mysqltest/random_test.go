//go:build mysql

package mysqltest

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
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/models"
	"locksim/trial"
)

// Each source draws twice in the schema, in a set-up, and in two clients.
func TestGeneratedValuesFollowFromTheSeed(t *testing.T) {
	sources := []string{"uuid()", "left(uuid(), 8)", "hex(uuid_to_bin(uuid(), 1))", "uuid_short()", "rand()", "hex(random_bytes(8))"}
	var rows []string
	for _, source := range sources {
		rows = append(rows, fmt.Sprintf("('%s', %[1]s), ('%[1]s', %[1]s)", source))
	}
	insert, drawn := "INSERT INTO drawn VALUES "+strings.Join(rows, ", ")+";", map[string][]string{}
	program := process.Program{Path: "program", Runtime: guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		s.try("%s", insert)
		p.Sleep(time.Second)
		for _, source := range sources {
			const query = "SELECT group_concat(value ORDER BY value SEPARATOR ' ') FROM drawn WHERE source = '%s'"
			drawn[source] = strings.Fields(s.try(query, source))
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
	schema := "CREATE TABLE drawn (source text, value text);" + insert
	target := runner.Target{Program: program, Resources: []models.Resource{database.MySQL{Schema: schema}}}
	elsewhere := draw(target, 0) // The set-up loads the schema into another server.
	target.Setup = []process.Program{program}
	target = discover.SetUp(t.Context(), target, discover.Options{})
	target.Program.After = 0 // Values must be unique even at the same time.
	first, varied, again := draw(target, 0), draw(target, 1), draw(target, 0)
	for _, source := range sources {
		t.Run(source, func(t *testing.T) {
			require.Equal(t, first[source], again[source])
			require.Subset(t, first[source], elsewhere[source])
			require.NotEqual(t, first[source], varied[source])
			require.Equal(t, 8, len(slices.Compact(first[source])), "unique values")
		})
	}
}

// A query that has waited looks at fewer rows, and so picks another than in series. Each seed lets other repeats agree by chance.
func TestRandomPickUnderARowLockIsNoBug(t *testing.T) {
	pinned.Only(t)
	for skipped := range 3 {
		result := testOnInvoices(t, func(s *session) {
			s.orExit("DO 0%s", strings.Repeat(", rand()", skipped))
			s.orExit("BEGIN")
			if id := s.orExit("SELECT id FROM invoices WHERE amount IS NULL ORDER BY rand() LIMIT 1 FOR UPDATE"); id != "none" {
				s.orExit("UPDATE invoices SET amount = 1 WHERE id = %s", id)
			}
			s.orExit("COMMIT")
		})
		require.Equal(t, testreport.Pass, result.Status, skipped)
		require.Contains(t, fmt.Sprint(result.NotTested), "random choices", skipped)
	}
}
