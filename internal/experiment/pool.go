package experiment

import (
	"context"
	"iter"
	"runtime"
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
	var workers sync.WaitGroup
	for range count {
		workers.Go(func() { worker(jobs) })
	}
	workers.Wait()
}
