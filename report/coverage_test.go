package report_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/models/sql"
	"locksim/report"
	"locksim/search"
)

func TestUntestedFaultIsNeverShownAsHarmless(t *testing.T) {
	t.Parallel()
	system := sql.JobRuns{}
	table, err := search.Look(t.Context(), search.Renewing(system), nil)
	require.NoError(t, err)
	row := func() string { return report.LocksMarkdown([]string{"job-runs"}, []*search.Table{table}) }
	require.Contains(t, row(), "| job-runs | – | ✓ |")
	require.Contains(t, row(), "| ✓ | n/m | ✓ | ✓ |", "failover without a standby")

	table.Answers[0].NotTested = "the run failed: boom"
	shown := report.FaultTable(table, system.About(), "")
	notes := strings.Join(shown.Notes, "\n")
	require.Contains(t, shown.Conclusion, "Inconclusive")
	require.Contains(t, notes, "Not tested: concurrent acquires (the run failed: boom).")
	require.Equal(t, 1, strings.Count(notes, "concurrent acquires"))
	require.Contains(t, row(), "| job-runs | – | ? |")
}

func TestPartlyTestedFaultIsNeverShownAsSafe(t *testing.T) {
	t.Parallel()
	pause := search.Answer{Danger: search.Danger{Name: "pause", Sized: true}, Two: search.Limit{Yes: true, Size: 105 * time.Minute}}
	pause.Coverage = search.Coverage{Tested: 1, Untested: []search.Untested{{Reason: "the run hit the event limit", Runs: 1}}}
	system := sql.JobRuns{}
	probe, err := search.NewProbe(search.Renewing(system))
	require.NoError(t, err)
	defer probe.Close()

	shown := report.FaultTable(&search.Table{Probe: probe, Answers: []search.Answer{pause}}, system.About(), "")
	require.Equal(t, "unknown", shown.Faults[0].Data)
	require.Equal(t, "yes", shown.Faults[0].TwoHolders)
	require.Contains(t, shown.Faults[0].Text, "over 1.7\u00a0h", "a threshold is rounded down")
	require.Contains(t, shown.Conclusion, "Inconclusive")
	require.Contains(t, shown.Conclusion, "Data safety is unknown")
	require.Contains(t, strings.Join(shown.Notes, "\n"), "Only partly tested")
}
