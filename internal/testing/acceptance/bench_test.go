//go:build linux

package acceptance

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// BenchmarkTest compares the CPU time of simrun test on a built program, the go
// command included, with that of simrun break redis.
func BenchmarkTest(b *testing.B) {
	for _, c := range []struct{ name, args string }{
		{"worker", root + "/examples/worker"},
		{"service", "./service -- -shape production"},
		{"ticker", "./service -- -shape ticker"},
		{"leader", "./service -- -shape leader"},
	} {
		b.Run(c.name, func(b *testing.B) {
			args := strings.Fields("test " + c.args)
			simrun(b, 0, args...)
			var test, reference time.Duration
			var peakKB int64
			for b.Loop() {
				_, state := simrunIn(b, ".", 0, args...)
				test += state.UserTime() + state.SystemTime()
				peakKB = max(peakKB, int64(state.SysUsage().(*syscall.Rusage).Maxrss))
				_, state = simrunIn(b, ".", 0, "break", "redis")
				reference += state.UserTime() + state.SystemTime()
			}
			b.ReportMetric(test.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(test)/float64(reference), "x-break-redis")
			b.ReportMetric(float64(peakKB)/1024, "peak-MB")
		})
	}
}
