//go:build consensus

package acceptance

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/quoted"
	"locksim/models"
	"locksim/models/etcd"
	"locksim/models/kubernetes"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

const (
	consensusExamples = root + "/examples/consensus/"
	testLeader        = "test " + consensusExamples + "leader --kubernetes "
	testMutex         = "test " + consensusExamples + "mutex --etcd "
)

func testConsensus(t *testing.T, code int, command, args string) (r result) {
	require.NoError(t, json.Unmarshal([]byte(simrun(t, code, strings.Fields(command+" --format json -- "+args)...)), &r))
	return r
}

func TestConsensusBugs(t *testing.T) {
	for _, c := range []struct{ command, args, rule, code, detail string }{
		{testLeader + "--profile cuts", "-bug release-on-cancel -timeout 0", "outlives-lease", "http.Post", "c2 has taken over"},
		{testLeader + "--profile cuts", "-bug ignore-context -kubeconfig -markers", "outlives-lease", "http.Post", "c2 has taken over"},
		{testMutex + "--profile everyday", "-bug shared-session -workers 2", "shared-session", "mutex.Lock", "one session"},
		{testMutex + "--profile pauses", "-bug ignore-done", "ignores-lost-lock", "NewSession", "no longer holds"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			findings := testConsensus(t, 1, c.command, c.args).Findings
			i := slices.IndexFunc(findings, func(f testreport.Finding) bool { return f.Rule == c.rule })
			require.GreaterOrEqual(t, i, 0)
			require.Contains(t, strings.Split(read(t, findings[i].File), "\n")[findings[i].Line-1], c.code)
			require.Contains(t, findings[i].Detail, c.detail)
		})
	}
}

func TestConsensusTwins(t *testing.T) {
	for _, c := range []struct{ command, args, dataAfterPause string }{
		{testLeader + "--profile pauses", "", "overwritten"},
		{testMutex + "--profile pauses", "-workers 2", "overwritten"},
		{testMutex + "--profile pauses", "-fenced -election -markers", "safe"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			r := testConsensus(t, 0, c.command, c.args)
			require.Empty(t, r.Findings)
			require.NotContains(t, fmt.Sprint(r.NotTested), "TCP timeouts", "gRPC's files for Linux must build")
			require.False(t, r.fault(t, "sigterm").TwoHolders)
			require.True(t, r.fault(t, "pause").TwoHolders)
			require.EqualValues(t, c.dataAfterPause, r.fault(t, "pause").Data)
		})
	}
}

func TestConsensusGuides(t *testing.T) {
	for _, guide := range []string{"etcd.md", "kubernetes.md"} {
		quoted.RequireVerdicts(t, guide, func(t testing.TB, args ...string) *exec.Cmd {
			return exec.CommandContext(t.Context(), binary, args...)
		})
	}
}

func TestConsensusReplay(t *testing.T) {
	saved := filepath.Join(t.TempDir(), "saved.txt")
	args := slices.Concat(strings.Fields(testMutex+"--profile pauses --show 1 --save"), []string{saved})
	require.Contains(t, simrun(t, 0, args...), "lost-update")
	require.Contains(t, simrun(t, 0, "run", saved), "lost-update")
}

func TestConsensusFlags(t *testing.T) {
	require.Contains(t, simrun(t, 2, "test", ".", "--etcd", "--kubernetes"), "want one of them")
	require.Contains(t, simrun(t, 2, "test", ".", "--etcd", "--replicas", "1"), "describes Redis")
}

func TestConsensusSeedsRepeat(t *testing.T) {
	for name, system := range map[string]models.System{"leader": kubernetes.LeaderElection{}, "mutex": etcd.Etcd{}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program, err := process.Load(t.Context(), consensusExamples+name, process.Options{})
			require.NoError(t, err)
			defer func() { require.NoError(t, program.Runtime.Close()) }()
			program.Args = []string{"-markers"}
			target := explore.Target{Program: program, System: system, Resources: []models.Resource{resource.Plain("doc")}}
			var traces []string
			for seed := range 5 {
				trace := consensusTrace(t, target, seed)
				require.False(t, slices.Contains(traces, trace), "seed %d changes nothing", seed)
				traces = append(traces, trace)
			}
			for seed, trace := range slices.Backward(traces) {
				require.True(t, trace == consensusTrace(t, target, seed), "seed %d does not repeat", seed)
			}
		})
	}
}

// consensusTrace returns the output and history of a run with a paused holder and a restart.
func consensusTrace(t *testing.T, target explore.Target, seed int) string {
	var trace strings.Builder
	target.Program.Output = &trace
	spec, err := target.Spec(explore.Case{
		Starts: []time.Duration{0, time.Second}, Horizon: 45 * time.Second,
		Faults: guesttest.Schedule(t, "at 2s pause c1 gc 35s", "at 4s restart n1 kill"),
	})
	require.NoError(t, err)
	spec.Seed, spec.Latency = uint64(seed), sim.Latency{}
	runner := trial.NewRunner()
	defer runner.Close()
	verdicts, err := runner.Run(&spec)
	require.NoError(t, err)
	require.Equal(t, check.Kept, verdicts.Promise.Status)
	require.Equal(t, check.Overlapping, verdicts.Belief.Status)
	fmt.Fprintf(&trace, "%#v", runner.World().History().Events)
	return trace.String()
}
