//go:build aws

package awstest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
	"locksim/trial"
)

// pair returns a program with its planted bug, and its correct twin.
func pair(t *testing.T, path string) (bug, twin runner.Target) {
	program, err := process.Load(t.Context(), path, process.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	twin = harness.Deployment{System: redis.SetNX{}}.Target(program)
	bug = twin
	bug.Program.Env = []string{"BUG=1"}
	return bug, twin
}

func TestLockInS3WithTheSDKForJavaScript(t *testing.T) {
	t.Chdir("testdata")
	test := func(target runner.Target) testreport.Result {
		report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday, FailFast: true})
		require.NoError(t, err)
		return *testreport.New(report, testreport.Options{Replay: func(id string) string { return id }})
	}
	bug, twin := pair(t, "lock.mjs")
	failed, passed := test(bug), test(twin)
	require.Equal(t, testreport.Pass, passed.Status, simruntest.Describe(passed))
	t.Chdir("..")
	simruntest.RequireFinding(t, failed, "works-without-lock", "Key: 'n', Body")
}

// A whole test of pauses would take over 100 runs of boto3, so this is only the one that needs the fence:
// c1 creates the counter, c2 is paused beyond its TTL after reading it, and c3 increments it meanwhile.
func TestIfMatchFencesAPausedHolderWithBoto3(t *testing.T) {
	run := func(target runner.Target) (trial.Result, string) {
		var output strings.Builder
		target.Program.Output = &output
		spec, err := target.Spec(runner.Case{
			Starts:  []time.Duration{0, 2 * time.Second, 13 * time.Second},
			Faults:  guesttest.Schedule(t, "at 2500ms pause c2 gc 15s"),
			Horizon: time.Minute,
		})
		require.NoError(t, err)
		runner := trial.NewRunner()
		defer runner.Close()
		result, err := runner.Run(&spec)
		require.NoError(t, err)
		require.Empty(t, process.Evidence(runner.World()).Unsupported)
		return result, output.String()
	}
	bug, twin := pair(t, "testdata/fence.py")
	result, output := run(bug)
	require.Contains(t, output, "c2: stored 2")
	require.Equal(t, check.Damaged, result.Damage.Status)
	result, output = run(twin)
	require.Contains(t, output, "c3: stored 2")
	require.Contains(t, output, "c2: PreconditionFailed")
	require.NotEqual(t, check.Damaged, result.Damage.Status)
}
