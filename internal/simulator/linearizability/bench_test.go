package linearizability_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/check"
	"locksim/internal/simulator/linearizability"
)

// BenchmarkCheckers compares porcupine with the sweep on sequential grants of one lock.
func BenchmarkCheckers(b *testing.B) {
	for _, count := range []int32{10, 10_000} {
		h := grants(count, time.Second)
		b.Run(fmt.Sprintf("sweep/%d", count), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				check.Verdict(h)
			}
		})
		b.Run(fmt.Sprintf("porcupine/%d", count), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := linearizability.Check(h, check.Kept); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
