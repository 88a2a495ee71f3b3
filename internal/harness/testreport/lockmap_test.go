package testreport

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/tell"
)

// largeMap has 300 operations on 40 tables, of which the last is marked.
func largeMap() *Result {
	m := &findings.LockMap{Data: make([]findings.Datum, 40)}
	for i := range 300 {
		d := &m.Data[i%len(m.Data)]
		d.Name = fmt.Sprint("table_", i%len(m.Data))
		access := findings.Access{Operation: fmt.Sprintf("POST /api/v2/organizations/7/warehouses/12/%s/%d", d.Name, i), Kind: findings.Read}
		if i%5 == 4 || i < len(m.Data) {
			access.Kind, access.Locks = findings.Write, []outcome.Lock{{Key: "lock:organization:7:warehouse:12"}, {Key: "index", Shared: true}}
		}
		m.Operations, d.Accesses = append(m.Operations, access.Operation), append(d.Accesses, access)
	}
	m.Data[39].Mark, m.Data[39].Accesses[5].Locks = findings.Unlocked, nil
	return New(&findings.Report{LockMap: m}, Options{Program: "server.js"})
}

func TestLargeLockMapFitsTheScreenAndBeginsWithItsMarks(t *testing.T) {
	var text strings.Builder
	require.NoError(t, largeMap().WriteText(&text, tell.Options{}))
	require.Contains(t, text.String(), "operations\n! table_39\n")
	require.Contains(t, text.String(), "20 more without a mark")
	for line := range strings.SplitSeq(text.String(), "\n") {
		require.LessOrEqual(t, tell.Cells(line), 80, line)
	}
}

// harmedTables has an error and a warning about one table, and only the warning about another.
func harmedTables() *Result {
	return New(&findings.Report{
		LockMap: &findings.LockMap{Data: []findings.Datum{{ID: "a", Name: "a"}, {ID: "b", Name: "b"}}},
		Findings: []findings.Finding{
			{Rule: "lost-update", Level: rules.Warning, Harmed: []string{"a", "b"}}, {Rule: "accepts-twice", Harmed: []string{"a"}},
		},
	}, Options{Replay: func(id string) string { return "--show " + id }})
}

func TestWarningConfirmsNoHarm(t *testing.T) {
	var text strings.Builder
	require.NoError(t, harmedTables().WriteText(&text, tell.Options{}))
	require.Contains(t, strings.Join(strings.Fields(text.String()), " "),
		"a Harm confirmed: accepts-twice Possible harm: lost-update b Possible harm: lost-update")
}
