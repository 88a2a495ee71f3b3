package simruntest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Benchmark runs a test that passes, in turn with the default test of examples/worker, once both
// programs are built. It reports CPU time, the ratio of the two, and peak memory, all with child processes.
func Benchmark(b *testing.B, args ...string) {
	_, source, _, _ := runtime.Caller(0)
	worker := filepath.Join(filepath.Dir(source), "../../../examples/worker")
	measure(b, worker)
	if info, err := os.Stat(filepath.Join("testdata", args[0])); err == nil && info.IsDir() {
		measure(b, args...)
	}
	var cpu, reference time.Duration
	peak := 0
	for b.Loop() {
		used, kilobytes := measure(b, args...)
		cpu, peak = cpu+used, max(peak, kilobytes)
		used, _ = measure(b, worker)
		reference += used
	}
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(cpu.Seconds()/reference.Seconds(), "x-worker")
	b.ReportMetric(float64(peak>>10), "peak-MB")
}

func measure(b *testing.B, args ...string) (cpu time.Duration, peakKilobytes int) {
	var output bytes.Buffer
	cmd := exec.CommandContext(b.Context(), Binary, append([]string{"test"}, args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "testdata", &output, &output
	require.NoError(b, cmd.Start())
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for samples := time.Tick(250 * time.Millisecond); ; {
		select {
		case <-samples:
			peakKilobytes = max(peakKilobytes, kilobytesOf(fmt.Sprint(cmd.Process.Pid)))
		case err := <-done:
			require.NoError(b, err, "%s", &output)
			return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peakKilobytes
		}
	}
}

// kilobytesOf adds up the proportional set sizes of a process tree, so that forks share their common
// pages. A file that cannot be read belongs to a process that has just ended, and counts as empty.
func kilobytesOf(pid string) (total int) {
	memory, _ := os.ReadFile("/proc/" + pid + "/smaps_rollup")
	_, rest, _ := strings.Cut(string(memory), "\nPss:")
	if _, err := fmt.Sscan(rest, &total); err != nil {
		return 0
	}
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children") // Only a malformed pattern is an error.
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			total += kilobytesOf(child)
		}
	}
	return total
}
