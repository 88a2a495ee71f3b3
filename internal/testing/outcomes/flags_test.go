//go:build outcomes

package outcomes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

func TestOnceFillsAColumn(t *testing.T) {
	pinned.Only(t) // TestBugsAreFound and TestCorrectProgramsPass have this flag too.
	t.Parallel()
	const digest = "flags/digest.py --profile pauses --verbose"
	text := simruntest.Text(t, simruntest.Pass, digest+" --once mail/*")
	require.Regexp(t, `Two holders +Data +--once\n`, text)
	require.Regexp(t, `Holder paused beyond its TTL +yes .* repeated\n`, text)
	require.NotContains(t, simruntest.Text(t, simruntest.Pass, digest), "repeated\n")
	unmatched := simruntest.Text(t, simruntest.Inconclusive, "flags/digest.py --profile everyday --once sms/*")
	require.Contains(t, unmatched, "--once sms/*: running alone")

	// A key that is claimed before the payout survives a reset, but not a restart of its server.
	r := simruntest.Result(t, "idempotency-key/good.py --once * --profile crashes")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
	repeated := map[string]bool{}
	for _, f := range r.Faults {
		repeated[f.ID] = f.Repeated
	}
	require.Subset(t, repeated, map[string]bool{"reset": false, "restart": true})
}

func TestIgnoreDataExemptsOnlyWhatMatches(t *testing.T) {
	t.Parallel()
	const average = "correct/smoothed-duration.py --profile everyday --ignore-data "
	r := simruntest.Result(t, average+"stats:*")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
	require.Equal(t, []string{"stats:average"}, r.Lock.Ignored)
	require.Empty(t, r.Findings)
	require.Contains(t, simruntest.Text(t, simruntest.Pass, average+"other:*"), "warning[lost-update]")
	require.Contains(t, simruntest.Text(t, simruntest.Fail, average+"other:* --data stats:* --fail-fast"), "error[works-without-lock]")
}

func TestRequireDataSafe(t *testing.T) {
	t.Parallel()
	const required = " --profile pauses --require data-safe"
	r := simruntest.Result(t, "flags/guarded.py"+required)
	require.Equal(t, testreport.Fail, r.Status)
	require.Contains(t, r.Unmet, "(overwritten)")
	simruntest.Text(t, simruntest.Pass, "flags/guarded.py"+required+" -- checked")
	require.Contains(t, simruntest.Result(t, "fail-open/fixed.py"+required).Unmet, "not seen to write any data")
}

func TestBudgetEndsTheTestAndRepeats(t *testing.T) {
	pinned.Only(t) // Package explore tests budgets too.
	t.Parallel()
	const short = "flags/guarded.py --budget 1"
	text := simruntest.Text(t, simruntest.Inconclusive, short)
	require.Contains(t, text, "the budget of 1 runs")
	require.Equal(t, text, simruntest.Text(t, simruntest.Inconclusive, short))
	require.Less(t, simruntest.Result(t, short).Runs, simruntest.Result(t, "flags/guarded.py --budget 2").Runs)
	require.Contains(t, simruntest.Text(t, simruntest.Fail, "key-name/buggy.py --budget 1"), "[lost-update]", "a bug outweighs what is left")
}

func TestBadFlags(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{
		"--once=":           "want a pattern",
		"--ignore-data=":    "want a pattern",
		"--require=safe":    "--require safe: want data-safe",
		"--for=0s":          "--for 0s: want a positive duration",
		"--budget=0":        "--budget 0: want 1 to 1000000 runs",
		"--budget=-5":       "--budget -5: want 1 to",
		"--budget=1000001":  "--budget 1000001: want 1 to",
		"--budget=infinite": "--budget infinite: want a whole number",
	} {
		code, stdout, stderr := simruntest.Run(t, "flags/guarded.py "+flag)
		require.Equal(t, simruntest.BadUsage, code, flag)
		require.Empty(t, stdout, flag)
		require.Contains(t, stderr, want)
	}
}
