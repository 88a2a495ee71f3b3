package testreport

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/tell"
)

func TestClaimsFollowWhatWasSimulated(t *testing.T) {
	const safe = " The data is safe."
	vital := evidence.Omission{What: "x", Vital: true}
	volatile := evidence.Omission{What: "x", Faults: []string{"restart"}}
	assumed := evidence.Omission{What: "x", Faults: []string{"restart"}, Assumption: "it holds"}
	for _, c := range []struct {
		gap              runner.Gap
		harmless, safety string
		status           Status
	}{
		{findings.OmissionGap(vital, false), "kill, restart", safe, Pass},
		{findings.OmissionGap(vital, true), "", "", Inconclusive},
		{findings.UnsupportedGap("y"), "", "", Inconclusive},
		{runner.Gap{What: "x", Blocking: true}, "Not affected (if the untested parts hold no bug) by: kill, restart", "", Inconclusive},
		{findings.OmissionGap(volatile, false), "kill, restart", safe, Pass},
		{findings.OmissionGap(volatile, true), "kill", "", Fail},
		{findings.OmissionGap(assumed, true), "kill. Not affected (if it holds) by: restart", " The data is safe (if it holds).", Pass},
	} {
		report := &findings.Report{Lock: findings.Lock{Data: []string{"n"}}}
		for _, id := range []string{"kill", "restart"} {
			row := findings.Row{Fault: id, Title: id}
			row.Tested = 1
			report.Rows = append(report.Rows, row)
		}
		// Runs in which the omission touches nothing come before and after.
		for _, gap := range []runner.Gap{{What: "x"}, c.gap, {What: "x"}} {
			report.AddGap(gap)
		}
		r := New(report, Options{RequireDataSafe: true})
		harmless := strings.TrimSuffix(strings.TrimPrefix(strings.Join(r.harmless(), " "), "Not affected by: "), ".")
		require.Equal(t, []any{c.harmless, c.safety, c.status}, []any{harmless, r.safetyClaim(), r.Status}, c.gap)
		require.Len(t, slices.DeleteFunc(r.NotTested, func(g runner.Gap) bool { return g.What != "x" }), 1)
	}
}

func TestCauseOfACrashHasNoTTLThatTheLockLacks(t *testing.T) {
	for ttl, want := range map[time.Duration]string{0: "Holder paused for long", time.Second: "Holder paused beyond its TTL"} {
		report := &findings.Report{Lock: findings.Lock{TTL: ttl}, Crash: &findings.Crash{Cause: "Holder paused beyond its TTL"}}
		require.Equal(t, want, New(report, Options{Replay: func(id string) string { return id }}).Crash.cause)
	}
}

func TestKillThatLeavesTheLockTakenIsHarmlessOnlyOnACondition(t *testing.T) {
	for stuck, want := range map[bool]string{
		false: "Not affected by: kill.", true: "Not affected (if nobody needs a dead holder's lock) by: kill.",
	} {
		row := findings.Row{Fault: "kill", Title: "kill"}
		row.Tested = 1
		require.Equal(t, []string{want}, New(&findings.Report{Stuck: stuck, Rows: []findings.Row{row}}, Options{}).harmless())
	}
}

func TestResultWithAnErrorDoesNotCallTheDataSafe(t *testing.T) {
	for level, want := range map[rules.Level]string{rules.Warning: " The data is safe.", rules.Error: ""} {
		require.Equal(t, want, (&Result{Findings: []Finding{{Level: level}}}).safetyClaim())
	}
}

func TestCutQueryKeepsABriefReply(t *testing.T) {
	require.Equal(t, "SELECT count(*) FR… -> 4", withReply("SELECT count(*) FROM students -> 4", 24))
	require.Equal(t, "SELECT * FROM students -> 1, ann, 7", withReply("SELECT * FROM students -> 1, ann, 7", 24))
}

func TestBoundOnADeadHolderLeavesOutUnfinishedRuns(t *testing.T) {
	for flaw, want := range map[experiment.Flaw]string{
		experiment.NoContender: "at most 10 s.", experiment.Unfinished: "at most 10 s, in the runs that have finished.",
	} {
		row := findings.Row{Fault: "kill", Title: "kill"}
		row.Count(runner.Reasons[flaw], 1)
		require.Contains(t, New(&findings.Report{Recovery: 10 * time.Second, Rows: []findings.Row{row}}, Options{}).recovery, want)
	}
}

func TestBoundOnADeadHolderNamesTheMachineThatItNeeds(t *testing.T) {
	for assumption, want := range map[string]string{
		evidence.MachineSurvives: "at most 16 s (if no holder's machine is lost).", "it holds": "at most 16 s.",
	} {
		report := &findings.Report{Recovery: 16 * time.Second}
		report.AddGap(runner.Gap{What: "x", Faults: []string{"kill"}, Assumption: assumption})
		require.Contains(t, New(report, Options{}).recovery, want)
	}
}

func TestGapOfProgressLeavesTheDataAlone(t *testing.T) {
	for ofProgress, assumptions := range map[bool][]string{true: nil, false: {"it resumes"}} {
		report := &findings.Report{Gaps: []runner.Gap{{Faults: []string{"kill"}, Assumption: "it resumes", OfProgress: ofProgress}}}
		f := Fault{ID: "kill", Bound: boundOf(report, findings.Row{Fault: "kill"})}
		f.qualify(report)
		require.Equal(t, assumptions, f.Assumptions)
		require.Equal(t, ofProgress, f.Bound == "it resumes")
		require.Empty(t, boundOf(report, findings.Row{Fault: "reset"}))
	}
}

func TestPassSaysThatTheSerialRunsCountAsRight(t *testing.T) {
	for isPass, gaps := range map[bool][]runner.Gap{true: nil, false: {findings.UnsupportedGap("y")}} {
		r := New(&findings.Report{Gaps: gaps}, Options{})
		var brief, verbose strings.Builder
		require.NoError(t, r.WriteBrief(&brief, tell.Options{}))
		require.NoError(t, r.WriteText(&verbose, tell.Options{}))
		page, err := r.Page(nil)
		require.NoError(t, err)
		for _, text := range []string{brief.String(), verbose.String(), string(page.Body)} {
			require.Equal(t, isPass, strings.Contains(text, "serial runs count as right"), text)
		}
	}
}
