//go:build outcomes

package outcomes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// testedByTheJudge holds the folders of the programs in this file, races_test.go and collection_test.go.
var testedByTheJudge = []string{"two-lease-rows", "kept-after-error", "failed-read", "loser-releases", "reviving-renewal", "races", "collection"}

const stockSchema = " --postgres two-lease-rows/schema.sql --profile everyday"

func TestInnerLeaseRowIsFollowed(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const transfer = "two-lease-rows/transfer.js" + stockSchema
	twin := simruntest.Result(t, transfer+" --budget 4")
	require.Equal(t, []string{"lease:holds/left", "lease:holds/right"}, twin.Lock.Keys)
	require.Empty(t, twin.Findings, simruntest.Describe(twin))

	// The history alone shows only a long wait, so the replay and the saved run need the judge's ruling.
	saved := filepath.Join(t.TempDir(), "run.txt")
	shown := simruntest.Text(t, simruntest.Fail, transfer+" --fail-fast --show stranded-lock --save "+saved+" -- bug")
	const stalled = `progress +stalled.*\s+(.*\s+)?c1 exits without releasing lease:holds/right`
	require.Regexp(t, stalled, shown)
	replay := func() string {
		command := exec.CommandContext(t.Context(), simruntest.Binary, "run", saved)
		command.Dir = "testdata"
		output, err := command.CombinedOutput()
		require.NoError(t, err, "%s", output)
		return string(output)
	}
	require.Regexp(t, stalled, replay())

	text, err := os.ReadFile(saved)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(saved, []byte(strings.ReplaceAll(string(text), "arg=bug", "arg=fixed")), 0o600))
	require.Regexp(t, `(?s)differs from the one that was saved.*stranded-lock is fixed.*progress +ok`, replay())
}

func TestSessionLockThatAnErrorLeavesBehind(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const service = "kept-after-error/service.js --request kept-after-error/restock.http" + stockSchema
	r := simruntest.Result(t, service+" --fail-fast -- bug")
	found := simruntest.RequireFinding(t, r, "no-recovery", "pg_try_advisory_lock")
	require.Equal(t, judge.Progress, found.Verdict)
	require.Contains(t, found.Detail, "c1 still holds advisory-lock:7")
	twin := simruntest.Result(t, service)
	require.Equal(t, testreport.Pass, twin.Status, simruntest.Describe(twin))
	require.Contains(t, simruntest.Describe(twin), "mutual exclusion within one copy")
}

func TestRowLockThatBlocksItsOwner(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const job = "kept-after-error/refill.js" + stockSchema
	found := simruntest.RequireFinding(t, simruntest.Result(t, job+" --fail-fast -- bug"), "stranded-lock", "FOR UPDATE")
	require.Equal(t, rules.Error, found.Level)
	twin := simruntest.Result(t, job)
	require.Equal(t, testreport.Pass, twin.Status, simruntest.Describe(twin))
	require.Empty(t, twin.Findings, simruntest.Describe(twin))
}

func TestCheckFindsWhatNoComparisonCan(t *testing.T) {
	t.Parallel()
	const count = "failed-read/count.js --setup failed-read/seed.js --profile everyday --fail-fast"
	require.Equal(t, testreport.Pass, simruntest.Result(t, count).Status)
	r := simruntest.Result(t, count+" --check failed-read/check.js")
	require.Regexp(t, "It prints: calls is [12]$", simruntest.RequireFinding(t, r, "breaks-invariant", "redis.set('calls'").Detail)
}

func TestOneInterpreterGivenByItsPathRunsEachOfItsPrograms(t *testing.T) {
	t.Parallel()
	node, err := exec.LookPath("node")
	require.NoError(t, err)
	r := simruntest.Result(t, "failed-read/count.js --profile everyday --fail-fast"+
		" --setup '"+node+" failed-read/seed.js' --check '"+node+" failed-read/check.js'")
	simruntest.RequireFinding(t, r, "breaks-invariant", "redis.set('calls'")
}

func TestRefusedCallerIsBlamedForTheKeysThatItDeletes(t *testing.T) {
	t.Parallel()
	r := simruntest.Result(t, "loser-releases/app.js --request kept-after-error/restock.http --profile everyday --fail-fast")
	require.Len(t, r.Lock.Keys, 2)
	require.Len(t, r.Findings, 1, simruntest.Describe(r))
	simruntest.RequireFinding(t, r, "releases-foreign-lock", "redis.del(")
}

func TestCallerWhoseAcquireFailsMustNotReleaseByItsProcessToken(t *testing.T) {
	t.Parallel()
	const test = "loser-releases/token.js --request kept-after-error/restock.http --profile everyday --fail-fast"
	r := simruntest.Result(t, test)
	simruntest.RequireFinding(t, r, "releases-foreign-lock", "redis.eval(")
	require.Contains(t, r.Findings[0].Fix, "a token for each acquire")
	fixed := simruntest.Result(t, test+" -- fixed")
	require.Equal(t, testreport.Pass, fixed.Status)
	require.Empty(t, fixed.Findings, simruntest.Describe(fixed))
}

func TestAcquireFailsWhileItWaitsInTheServer(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const test = "loser-releases/session.js --request kept-after-error/restock.http --fail-fast" + stockSchema
	simruntest.RequireFinding(t, simruntest.Result(t, test), "releases-foreign-lock", "pg_advisory_unlock")
	fixed := simruntest.Result(t, test+" -- fixed")
	require.Equal(t, testreport.Pass, fixed.Status)
	require.Empty(t, fixed.Findings, simruntest.Describe(fixed))
}

func TestLeakedRenewalTakesTheReleasedLockAgain(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const test = "reviving-renewal/worker.js --profile everyday --fail-fast"
	simruntest.RequireFinding(t, simruntest.Result(t, test), "renews-after-release", "const renew")
	fixed := simruntest.Result(t, test+" -- fixed")
	require.Equal(t, testreport.Pass, fixed.Status)
	require.Empty(t, fixed.Findings, simruntest.Describe(fixed))
}

func TestWorkEndsWhileARenewalIsUnderWay(t *testing.T) {
	t.Parallel()
	const test = "reviving-renewal/rearmed.js --profile pauses --fail-fast"
	simruntest.RequireFinding(t, simruntest.Result(t, test), "renews-after-release", "redis.eval(extend")
	fixed := simruntest.Result(t, test+" -- fixed")
	require.Equal(t, testreport.Pass, fixed.Status)
	require.NotContains(t, simruntest.Describe(fixed), "renews-after-release")
}
