package experiment

import (
	"context"
	"fmt"
	"iter"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// Pool runs numbered jobs on all processors. A job stores its result under its number, so that the
// outcome does not depend on which worker ran it.
type Pool struct {
	// MaxWorkers limits the number of workers, unless it is zero.
	MaxWorkers int
	// Progress, unless nil, is called with the number of finished jobs. Calls do not overlap.
	Progress func(finished int)
}

// Run runs the jobs 0 to n-1, and starts no more once ctx has ended. It calls worker on several
// goroutines, each of which may set up its own state and must then range over its jobs.
//
// A worker's panic becomes that of Run. It does not wait for the others, which may need a lock that the worker has left taken.
func (p Pool) Run(ctx context.Context, n int, worker func(jobs iter.Seq[int])) {
	var (
		started  atomic.Int64
		progress sync.Mutex
		finished int
	)
	jobs := func(yield func(int) bool) {
		for ctx.Err() == nil {
			job := int(started.Add(1) - 1)
			if job >= n || !yield(job) {
				return
			}
			progress.Lock()
			if finished++; p.Progress != nil {
				p.Progress(finished)
			}
			progress.Unlock()
		}
	}
	count := min(n, runtime.GOMAXPROCS(0))
	if p.MaxWorkers > 0 {
		count = min(count, p.MaxWorkers)
	}
	panics := make(chan string, max(0, count))
	for range count {
		go func() {
			defer func() { panics <- withStack(recover()) }()
			worker(jobs)
		}()
	}
	for range count {
		if text := <-panics; text != "" {
			started.Store(int64(n))
			panic(text)
		}
	}
}

// withStack describes a recovered panic, or returns "" for none.
func withStack(recovered any) string {
	if recovered == nil {
		return ""
	}
	return fmt.Sprintf("%v\n%s", recovered, debug.Stack())
}
