package process

import (
	"crypto/sha256"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
	"locksim/internal/testing/thorough"
	"locksim/trial"
)

// job is a runtime that works for ten seconds, and then exits with a status.
type job struct {
	guest.Runtime
	status         int
	ignoresSignals bool
	// The remaining fields are what its processes have done.
	args []string
	took time.Duration
	host *host
}

func (*job) Sum() (sum [sha256.Size]byte) { return sum }

func (j *job) Run(h guest.Host) guest.Exit {
	j.args, j.host = append(j.args, h.Args()...), h.(asGuestSeesIt).host
	for j.took = 0; j.took < 10*time.Second && (!h.TakeSignal() || j.ignoresSignals); j.took = h.Monotonic() {
		h.Wait(func() bool { return false }, 10*time.Second-j.took)
	}
	return guest.Exit{Code: j.status}
}

// runIn runs two copies behind a script that calls them $JOB, and returns what was not simulated.
func (j *job) runIn(t *testing.T, script, schedule string) string {
	t.Helper()
	for _, tool := range []string{"bash", "hostname", "timeout"} {
		if _, err := exec.LookPath(tool); err != nil {
			require.False(t, thorough.On(), "a thorough test may not skip this: %v", err)
			t.Skip(err)
		}
	}
	executable, err := os.Executable()
	require.NoError(t, err)
	x := Program{Path: "job", Runtime: j, Options: Options{Args: []string{"-c", script}, Env: []string{"JOB=" + executable}}}
	in, err := lockstep.CommandInvocation("bash", x.Args)
	require.NoError(t, err)
	x.wrapped, err = x.unwrap(t.Context(), in)
	if err != nil && (strings.Contains(err.Error(), "cannot be kept from") || strings.Contains(err.Error(), "under ptrace")) {
		require.False(t, thorough.On(), "a thorough test may not skip this: %v", err)
		t.Skip(err)
	}
	require.NoError(t, err)
	spec := specOf(nil, 2, schedule)
	spec.Cast.Programs = []trial.Program{named{x}}
	spec.Cast.Clients[1].Script = trial.MustScript("until 20s; program job")
	_, err = trial.Run(spec)
	require.NoError(t, err)
	return strings.Join(j.host.log.Unsupported, "\n")
}

// named spares a script the options in a program's name.
type named struct{ Program }

func (n named) Name() string { return n.Path }

func TestWrapperThatGoesOnAfterAFailureIsNotJudged(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for script, want := range map[string]string{
		"$JOB || $JOB unlock":                             " unlock)",
		"if ! $JOB; then sleep 99; $JOB unlock; fi":       " unlock)",
		"trap '$JOB unlock' ERR; $JOB; true":              " unlock)",
		"$JOB; case $? in 75) $JOB unlock; esac":          " unlock)",
		"until $JOB again; do sleep 99; done":             " again)",
		"$JOB || $JOB keys | cat":                         "it needs the output",
		"$JOB || echo failed > " + t.TempDir() + "/state": "it writes to",
	} {
		require.Contains(t, (&job{status: 75}).runIn(t, script, ""), want, script)
	}
	require.Contains(t, new(job).runIn(t, "$JOB || $JOB unlock", "at 1s kill c1"), " unlock)")
	require.Empty(t, new(job).runIn(t, "$JOB || $JOB unlock", ""), "no copy fails")
	for _, script := range []string{
		"set -e; $JOB; echo done", "$JOB || exit 1", "$JOB || echo failed", "sleep 99; $JOB || sleep 99", "$JOB; case $? in 3) $JOB unlock; esac",
	} {
		require.Empty(t, (&job{status: 75}).runIn(t, script, ""), script)
	}
}

func TestWrapperSeesTheNameOfItsCopy(t *testing.T) {
	t.Parallel()
	var j job
	j.runIn(t, "read n < /proc/sys/kernel/hostname; $JOB $n,$(uname -n),$(hostname),$(cat /etc/hostname),$(uname -s)", "")
	require.Equal(t, []string{"c1,c1,c1,c1,Linux", "c2,c2,c2,c2,Linux"}, j.args)
}

func TestTimeoutCountsSimulatedTime(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for limit, want := range map[string]time.Duration{"-s KILL 1m": 10 * time.Second, "-k 1 4": 4 * time.Second, "0.001": time.Millisecond} {
		var j job
		require.Empty(t, j.runIn(t, "timeout "+limit+" $JOB", ""), limit)
		require.Equal(t, want, j.took, limit)
	}
	require.Contains(t, new(job).runIn(t, "timeout 4 $JOB; case $? in 124) $JOB unlock; esac", ""), " unlock)")
	require.Contains(t, new(job).runIn(t, "timeout -s KILL 4 $JOB", ""), "timeout -s KILL")
	require.Contains(t, (&job{ignoresSignals: true}).runIn(t, "timeout -k 1 4 $JOB", ""), "timeout -k")
}

func TestSignalThatSkipsTheWrapperIsNamed(t *testing.T) {
	t.Parallel()
	for schedule, want := range map[string]int{"at 1s sigterm c1": 1, "": 0} {
		var j job
		j.runIn(t, "trap '$JOB unlock' TERM; $JOB", schedule)
		require.Len(t, j.host.log.Omissions, want, schedule)
	}
}
