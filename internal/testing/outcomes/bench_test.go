//go:build outcomes

package outcomes

import (
	"encoding/json"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/simruntest"
)

// BenchmarkWaiterBehindDeadKey compares a program whose waiter would poll for a day with its correct twin.
func BenchmarkWaiterBehindDeadKey(b *testing.B) {
	cpu := func(program string, want int) time.Duration {
		cmd := exec.CommandContext(b.Context(), simruntest.Binary, "test", "testdata/waiter-behind-dead-key/"+program)
		output, err := cmd.CombinedOutput()
		require.Equal(b, want, cmd.ProcessState.ExitCode(), "%v\n%s", err, output)
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	var buggy, twin time.Duration
	for b.Loop() {
		buggy, twin = buggy+cpu("buggy.py", simruntest.Fail), twin+cpu("correct.py", simruntest.Pass)
	}
	b.ReportMetric(buggy.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(buggy.Seconds()/twin.Seconds(), "x-twin")
}

// BenchmarkSearch compares the runs per CPU second of the random search with those of the planned experiments.
func BenchmarkSearch(b *testing.B) {
	rate := func(args ...string) float64 {
		cmd := simruntest.Command(b, append([]string{"test", "--format", "json"}, args...)...)
		output, exit := cmd.Output()
		var r testreport.Result
		require.NoError(b, json.Unmarshal(output, &r), exit)
		return float64(r.Runs) / (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	}
	service := []string{"races/depot.js", "--postgres", "races/schema.sql", "--request", "POST /dispatch"}
	var planned, random float64
	for b.Loop() {
		planned, random = planned+rate(service...), random+rate(append(service, "--cases", "1-50")...)
	}
	b.ReportMetric(random/float64(b.N), "runs/cpu-s")
	b.ReportMetric(random/planned, "x-planner")
}
