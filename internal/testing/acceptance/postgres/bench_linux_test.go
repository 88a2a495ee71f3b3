package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkExample compares the default test of the PostgreSQL example, servers
// included, with that of the Redis example. Both programs are already built.
func BenchmarkExample(b *testing.B) {
	withPostgres := []string{"test", example, "--postgres", example + "/schema.sql"}
	withRedis := []string{"test", root + "/examples/worker"}
	simrun(b, 0, withPostgres...)
	simrun(b, 0, withRedis...)
	var total, reference time.Duration
	peakKB := 0
	for b.Loop() {
		cpu, kB := measure(b, withPostgres)
		total, peakKB = total+cpu, max(peakKB, kB)
		cpu, _ = measure(b, withRedis)
		reference += cpu
	}
	b.ReportMetric(total.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(float64(total)/float64(reference), "x-redis-example")
	b.ReportMetric(float64(peakKB)/1024, "peak-MB")
}

// measure returns the CPU time and the sampled peak memory of simrun and its descendants.
func measure(b *testing.B, args []string) (cpu time.Duration, peakKB int) {
	cmd := exec.CommandContext(b.Context(), binary, args...)
	require.NoError(b, cmd.Start())
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for samples := time.Tick(50 * time.Millisecond); ; {
		select {
		case <-samples:
			peakKB = max(peakKB, residentKB(fmt.Sprint(cmd.Process.Pid)))
		case err := <-done:
			require.NoError(b, err)
			return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peakKB
		}
	}
}

// residentKB adds up a process tree, counting shared pages for each process.
// Processes that exit meanwhile count as 0.
func residentKB(pid string) int {
	var size, pages int
	statm, _ := os.ReadFile("/proc/" + pid + "/statm")
	if _, err := fmt.Sscan(string(statm), &size, &pages); err != nil {
		return 0
	}
	total := pages * os.Getpagesize() / 1024
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			total += residentKB(child)
		}
	}
	return total
}
