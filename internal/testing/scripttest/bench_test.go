//go:build interpreters && linux

package scripttest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkDefaultTest compares equivalent programs. It reports CPU time, its
// ratio to that of Go, and peak memory, all with child processes.
func BenchmarkDefaultTest(b *testing.B) {
	programs := map[string]string{"go": "examples/worker", "node": "examples/node/worker.js", "python": "examples/python/worker.py"}
	measure(b, simrunPath, programs["go"]) // This fills the build cache.
	cpu, peak := map[string]time.Duration{}, map[string]int{}
	for b.Loop() {
		for language, program := range programs {
			used, resident := measure(b, simrunPath, program)
			cpu[language] += used
			peak[language] = max(peak[language], resident)
		}
	}
	for language := range programs {
		b.ReportMetric(cpu[language].Seconds()/float64(b.N), language+"-cpu-s")
		b.ReportMetric(cpu[language].Seconds()/cpu["go"].Seconds(), language+"/go")
		b.ReportMetric(float64(peak[language]>>20), language+"-MB")
	}
}

// BenchmarkAgainstBaseline compares the CPU time of the examples with that under the simrun binary in
// LOCKSIM_BASELINE, in turn. Without one it compares this build with itself, which shows the noise.
func BenchmarkAgainstBaseline(b *testing.B) {
	baseline := cmp.Or(os.Getenv("LOCKSIM_BASELINE"), simrunPath)
	for _, program := range []string{
		"examples/worker", "examples/node/worker.js", "examples/node/redlock5.mjs", "examples/python/worker.py", "examples/python/renewing.py",
	} {
		b.Run(program, func(b *testing.B) {
			cpu := func(binary string) time.Duration {
				used, _ := measure(b, binary, program)
				return used
			}
			if program == "examples/worker" { // This fills the build caches.
				cpu(simrunPath)
				cpu(baseline)
			}
			var current, before time.Duration
			for b.Loop() {
				current, before = current+cpu(simrunPath), before+cpu(baseline)
			}
			b.ReportMetric(current.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(current.Seconds()/before.Seconds(), "x-baseline")
		})
	}
}

func measure(b *testing.B, binary, program string) (cpu time.Duration, peak int) {
	command := newest.simrun(b, "test", program)
	command.Path = binary
	require.NoError(b, command.Start())
	done := make(chan error)
	go func() { done <- command.Wait() }()
	for samples := time.Tick(250 * time.Millisecond); ; {
		select {
		case <-samples:
			peak = max(peak, residentBytes(b, command.Process.Pid))
		case err := <-done:
			require.NoError(b, err)
			return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), peak
		}
	}
}

// residentBytes adds up a process and its descendants, so shared pages count repeatedly.
func residentBytes(b *testing.B, root int) (total int) {
	parents, kilobytes := map[int]int{}, map[int]int{}
	for line := range strings.Lines(outputOf(b, exec.Command("ps", "-e", "-o", "pid=,ppid=,rss="), 0)) {
		var pid, parent, resident int
		_, err := fmt.Sscan(line, &pid, &parent, &resident)
		require.NoError(b, err)
		parents[pid], kilobytes[pid] = parent, resident
	}
	for pid, parent := range parents {
		if pid == root || parent == root || parents[parent] == root {
			total += kilobytes[pid] << 10
		}
	}
	return total
}
