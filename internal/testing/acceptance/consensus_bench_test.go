//go:build consensus && linux

package acceptance

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// BenchmarkConsensus compares the CPU time of the default test of a built
// program with that of the Redis example.
func BenchmarkConsensus(b *testing.B) {
	for name, command := range map[string]string{"kubernetes": testLeader, "etcd": testMutex} {
		b.Run(name, func(b *testing.B) {
			args, redis := strings.Fields(command), []string{"test", root + "/examples/worker"}
			simrun(b, 0, strings.Fields(command+"--profile everyday")...)
			simrun(b, 0, redis...)
			var test, reference time.Duration
			var peakKB int64
			for b.Loop() {
				_, state := simrunIn(b, ".", 0, args...)
				test += state.UserTime() + state.SystemTime()
				peakKB = max(peakKB, int64(state.SysUsage().(*syscall.Rusage).Maxrss))
				_, state = simrunIn(b, ".", 0, redis...)
				reference += state.UserTime() + state.SystemTime()
			}
			b.ReportMetric(test.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(test)/float64(reference), "x-redis-example")
			b.ReportMetric(float64(peakKB)/1024, "peak-MB")
		})
	}
}
