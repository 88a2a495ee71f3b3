package scenarios_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/scenarios"
)

const runHeader = "-- spec --\nclients:\n  c1: work 1s\n  alice: work 1s\n-- run safe --\n"

func TestLooselyWrittenExpectationsAreChecked(t *testing.T) {
	t.Parallel()
	for _, clean := range []string{
		"belief exclusive", "belief overlapping: 1.5s", "promise broken: double-grant, 2 x lost-lease", "progress ok",
		"damage damaged: stale-write by c1", "longest wait 8s", "idle 0s", "granted c1..c3, alice", "rejected nobody",
		"tokens 1, 2", "releases c1 ok, c2 not held", "owners alice", "effects c1 report", "beliefs c1 9.792s",
		"last write c2", "wake-ups 3", "share 37 % of 2000 runs: granted nobody",
	} {
		want, err := scenarios.ParseFile("a.txt", runHeader+clean)
		require.NoError(t, err)
		for _, loose := range []string{
			strings.Replace(clean, " ", "\t", 1), "  " + clean, "\t" + clean + "  # why", strings.ToUpper(clean[:1]) + clean[1:],
			"because: it is fine\n  " + clean, "A title.\n " + clean + "\nMore text.",
		} {
			got, err := scenarios.ParseFile("a.txt", runHeader+loose)
			require.NoError(t, err, loose)
			require.NotNil(t, got.Runs[0].Expected, loose)
			got.Runs[0].Expected.Because = ""
			assert.Equal(t, want.Runs[0].Expected, got.Runs[0].Expected, loose)
		}
	}
}

func TestExpectationAboveTheSpecIsChecked(t *testing.T) {
	t.Parallel()
	f, err := scenarios.ParseFile("a.txt", "belief exclusive\ngranted leases expire\n-- spec --\nclients: {c1: work 1s}\n")
	require.NoError(t, err)
	require.Equal(t, &scenarios.Expectation{Lines: []scenarios.Line{{Of: "belief", Want: "exclusive"}}}, f.Runs[0].Expected)
}

func TestMisspelledExpectationsAreErrors(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"beleif exclusive":                "belief exclusive",
		"Belief exclusiv":                 "belief exclusive",
		"  damage non":                    "damage none",
		"because: x\n  promis kept":       "promise kept",
		"Belief: exclusive":               "belief exclusive",
		"belief: overlapping":             "belief overlapping",
		"belief=exclusive":                "belief exclusive",
		"- progress ok":                   "progress ok",
		"granetd c1, c2":                  "granted c1, c2",
		"longest wiat 8s":                 "longest wait 8s",
		"Damage none\nbeleif exclusive\n": "belief exclusive",
	} {
		_, err := scenarios.ParseFile("a.txt", runHeader+line)
		assert.ErrorContains(t, err, `want "`+want+`"`, line)
	}
}

func TestProseStaysADescription(t *testing.T) {
	t.Parallel()
	for _, prose := range []string{
		"Granted leases expire", "Granted twice", "Damage done", "Belief exclusive.", "Progress ok: nobody waits", "Idle clients",
		"Messages arrive late", "Release fails", "Effects are duplicated", "Last write wins", "Owners change", "Tokens 1 and 2 swap",
		"Promise broken: the lock is granted twice", "because: c1\n  releases it at 12.5s.", "because: it is\n  granted 10s",
	} {
		f, err := scenarios.ParseFile("a.txt", runHeader+prose)
		require.NoError(t, err, prose)
		assert.Nil(t, f.Runs[0].Expected, prose)
	}
	f, err := scenarios.ParseFile("a.txt", runHeader+"Promise broken\npromise broken: double-grant\n")
	require.NoError(t, err)
	assert.Equal(t, []scenarios.Line{{Of: "promise", Want: "broken: double-grant"}}, f.Runs[0].Expected.Lines)
}

func TestConflictingLooseLinesAreAnError(t *testing.T) {
	t.Parallel()
	_, err := scenarios.ParseFile("a.txt", runHeader+"Belief exclusive\n  belief overlapping: 1s\n")
	require.ErrorContains(t, err, "want one line belief")
}

func TestSQLCommentIsNoHeader(t *testing.T) {
	t.Parallel()
	const spec = "clients: {c1: work 1s}\nresources:\n- postgres:\n    schema: |\n      -- run once --\n      SELECT 1;\n"
	for _, text := range []string{spec, "-- spec --\n" + spec} {
		_, err := canonicalSpec(text)
		assert.NoError(t, err)
	}
}
