package lockstep

import (
	"cmp"
	"slices"
	"sync"
)

const (
	// maxIdle bounds the interpreters that wait for another process.
	maxIdle = 16
	// The first process and its first repetition run on new interpreters, and a few processes run
	// without the cache. Comparing them exposes a program that is not deterministic.
	freshProcesses    = 2
	uncachedProcesses = 8
)

// pool holds the idle interpreters of a program.
type pool struct {
	mu sync.Mutex
	// idle is ordered by last use, the oldest first.
	idle []idleChild
	// processes counts those that have really run.
	processes int
	// first is the start of the first of them, and repetitions counts those that have had it.
	first       string
	repetitions int
}

type idleChild struct {
	key string
	*child
}

// proven reports whether enough processes have run to rely on the cache.
func (p *pool) proven() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.processes >= uncachedProcesses
}

// take returns an interpreter for a process, or nil if a new one is needed.
func (p *pool) take(key, start string) *child {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.processes++
	if p.first = cmp.Or(p.first, start); start == p.first {
		if p.repetitions++; p.repetitions <= freshProcesses {
			return nil
		}
	}
	for i, c := range slices.Backward(p.idle) {
		if c.key == key {
			p.idle = slices.Delete(p.idle, i, i+1)
			return c.child
		}
	}
	return nil
}

func (p *pool) put(key string, c *child) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle = append(p.idle, idleChild{key, c}); len(p.idle) > maxIdle {
		p.idle[0].kill()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.kill()
	}
	p.idle = nil
}
