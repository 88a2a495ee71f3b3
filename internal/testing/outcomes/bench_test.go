//go:build outcomes

package outcomes

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
