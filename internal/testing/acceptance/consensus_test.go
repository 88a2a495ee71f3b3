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
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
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

func testConsensus(t *testing.T, code int, flags, args string) (r result) {
	require.NoError(t, json.Unmarshal([]byte(simrun(t, code, strings.Fields(flags+" --format json -- "+args)...)), &r))
	return r
}

// requireFinding requires a rule at a line with some code. The paths of the findings begin in a folder.
func (r result) requireFinding(t *testing.T, folder, rule, code, detail string) {
	i := slices.IndexFunc(r.Findings, func(f testreport.Finding) bool { return f.Rule == rule })
	require.GreaterOrEqual(t, i, 0, "%+v", r.Findings)
	found := r.Findings[i]
	if !filepath.IsAbs(found.File) {
		found.File = filepath.Join(folder, found.File)
	}
	require.Contains(t, strings.Split(read(t, found.File), "\n")[found.Line-1], code)
	require.Contains(t, found.Detail, detail)
}

// requireTwin requires a pass in which only a pause gives two holders.
func (r result) requireTwin(t *testing.T, dataAfterPause string) {
	require.Empty(t, r.Findings)
	require.NotContains(t, fmt.Sprint(r.NotTested), "TCP timeouts", "gRPC's files for Linux must build")
	require.False(t, r.fault(t, "sigterm").TwoHolders)
	require.True(t, r.fault(t, "pause").TwoHolders)
	require.EqualValues(t, dataAfterPause, r.fault(t, "pause").Data)
}

func command(t testing.TB, args ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), binary, args...)
}

func TestConsensusLeaderThatIgnoresFailedRenewals(t *testing.T) {
	t.Parallel()
	const testLease = "test ./lease --kubernetes --profile cuts --fail-fast"
	testConsensus(t, 1, testLease, "-bug").requireFinding(t, ".", "outlives-lease", "client.Post", "c2 has taken over")
	require.Empty(t, testConsensus(t, 0, testLease, "").Findings)
}

func TestConsensusLeaderThatIgnoresItsContext(t *testing.T) {
	pinned.Only(t) // Compiling client-go would be a tenth of CI.
	t.Parallel()
	r := testConsensus(t, 1, testLeader+"--profile cuts --fail-fast", "-bug ignore-context -kubeconfig -markers")
	r.requireFinding(t, ".", "outlives-lease", "http.Post", "c2 has taken over")
	require.Empty(t, testConsensus(t, 0, testLeader+"--profile cuts", "").Findings)
}

func TestConsensusMutexesThatShareASession(t *testing.T) {
	t.Parallel()
	r := testConsensus(t, 1, testMutex+"--profile everyday --fail-fast", "-bug shared-session -workers 2")
	r.requireFinding(t, ".", "shared-session", "mutex.Lock", "one session")
	require.Empty(t, testConsensus(t, 0, testMutex+"--profile everyday", "-workers 2").Findings)
}

func TestConsensusLeader(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	quoted.RequireVerdicts(t, "kubernetes.md", command) // Its correct program is the twin of the next bug too.
	t.Run("release on cancel", func(t *testing.T) {
		r := testConsensus(t, 1, testLeader+"--profile cuts --fail-fast", "-bug release-on-cancel -timeout 0")
		r.requireFinding(t, ".", "outlives-lease", "http.Post", "c2 has taken over")
	})
	t.Run("paused", func(t *testing.T) {
		testConsensus(t, 0, testLeader+"--profile pauses", "").requireTwin(t, "overwritten")
	})
}

func TestConsensusMutex(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	guide := quoted.RequireVerdicts(t, "etcd.md", command)
	result{guide[0]}.requireTwin(t, "overwritten")
	result{guide[1]}.requireTwin(t, "safe")
	result{guide[2]}.requireFinding(t, root, "ignores-lost-lock", "NewSession", "no longer holds")
	t.Run("election", func(t *testing.T) {
		testConsensus(t, 0, testMutex+"--profile pauses", "-fenced -election -markers").requireTwin(t, "safe")
	})
}

func TestConsensusReplay(t *testing.T) {
	pinned.Only(t)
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
	pinned.Only(t)
	for name, system := range map[string]models.System{"leader": kubernetes.LeaderElection{}, "mutex": etcd.Etcd{}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program, err := process.Load(t.Context(), consensusExamples+name, process.Options{})
			require.NoError(t, err)
			defer func() { require.NoError(t, program.Runtime.Close()) }()
			program.Args = []string{"-markers"}
			target := runner.Target{Program: program, System: system, Resources: []models.Resource{resource.Plain("doc")}}
			var traces []string
			for seed := range 3 {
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
func consensusTrace(t *testing.T, target runner.Target, seed int) string {
	var trace strings.Builder
	target.Program.Output = &trace
	spec, err := target.Spec(runner.Case{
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
