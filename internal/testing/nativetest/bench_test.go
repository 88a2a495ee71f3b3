//go:build native && linux && amd64

package nativetest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkDefaultTest runs the default test of correct programs, each in turn with that of examples/worker.
// It reports CPU time, its ratio to that of Go, and peak memory, all with child processes.
func BenchmarkDefaultTest(b *testing.B) {
	const worker = "../../../../examples/worker"
	measure(b, worker) // This fills the build cache.
	for _, program := range []struct {
		name string
		args []string
	}{
		{"Jedis", onJava(b, "", "WithJedis", "none")},
		{"PHP", []string{"scripts/planted.php", "--", "none"}},
		{"Ruby", []string{rubyExample, "--", "none"}},
		{"Redisson", onJava(b, "", "WithRedisson", "none")},
		{"SpringBoot", []string{example + "/target/worker.jar", "--", "--fixed"}},
	} {
		b.Run(program.name, func(b *testing.B) {
			var cpu, goCPU time.Duration
			peak := 0
			for b.Loop() {
				reference, _ := measure(b, worker)
				used, memory := measure(b, program.args...)
				cpu, goCPU, peak = cpu+used, goCPU+reference, max(peak, memory)
			}
			b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(cpu.Seconds()/goCPU.Seconds(), "x-go")
			b.ReportMetric(float64(peak>>10), "MB")
		})
	}
}

func measure(b *testing.B, args ...string) (cpu time.Duration, peakKilobytes int) {
	command := simrun(b, append([]string{"test"}, args...)...)
	var output bytes.Buffer
	command.Stdout, command.Stderr = &output, &output
	require.NoError(b, command.Start())
	done := make(chan error)
	go func() { done <- command.Wait() }()
	for samples := time.Tick(time.Second); ; {
		select {
		case <-samples:
			peakKilobytes = max(peakKilobytes, kilobytesOf(b, strconv.Itoa(command.Process.Pid)))
		case err := <-done:
			require.NoError(b, err, "%s", &output)
			return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), peakKilobytes
		}
	}
}

// kilobytesOf adds up the proportional set sizes of a process and its children, so that forks share their common
// pages. A file that cannot be read belongs to a process that has just ended.
func kilobytesOf(b *testing.B, pid string) (total int) {
	processes, err := filepath.Glob("/proc/[0-9]*")
	require.NoError(b, err)
	for _, folder := range processes {
		if status, _ := os.ReadFile(folder + "/status"); filepath.Base(folder) != pid && !bytes.Contains(status, []byte("\nPPid:\t"+pid+"\n")) {
			continue
		}
		memory, _ := os.ReadFile(folder + "/smaps_rollup")
		if _, rest, found := strings.Cut(string(memory), "\nPss:"); found {
			kilobytes := 0
			_, err := fmt.Sscan(rest, &kilobytes)
			require.NoError(b, err)
			total += kilobytes
		}
	}
	return total
}
