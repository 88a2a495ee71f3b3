// Package memlimit keeps garbage from doubling the memory of a large computation.
//
// By default, Go collects when the heap has doubled. A fixed soft limit avoids that, but makes the
// collector run continuously once the live heap reaches it. The limit here moves up in that case.
package memlimit

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// unlimited is the runtime's limit if GOMEMLIMIT is not set.
const unlimited = math.MaxInt64

// Set asks the runtime to keep the whole process within target bytes, or a little above the live
// heap if that is more, until restore is called. A limit that is already in force takes precedence.
func Set(target int64) (restore func()) {
	if debug.SetMemoryLimit(-1) != unlimited {
		return func() {}
	}
	l := &limiter{target: target}
	l.adjust()
	return l.stop
}

type limiter struct {
	target  int64
	mu      sync.Mutex
	stopped bool
}

// adjust sets the limit, and arranges to be called again after the next collection.
func (l *limiter) adjust() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped {
		return
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	live := int64(sample[0].Value.Uint64())
	debug.SetMemoryLimit(max(l.target, live+live/6))
	// The sentinel holds a pointer, because tiny objects without one may share a live allocation.
	runtime.AddCleanup(new(*byte), (*limiter).adjust, l)
}

func (l *limiter) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	debug.SetMemoryLimit(unlimited)
}
