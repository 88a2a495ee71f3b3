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
	idle []*interpreted
	// processes counts those that have really run.
	processes int
	// first is the start of the first of them, and repetitions counts those that have had it.
	first       string
	repetitions int
}

// proven reports whether enough processes have run to rely on the cache.
func (p *pool) proven() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.processes >= uncachedProcesses
}

// take returns the interpreter that is furthest along the path of a process, or nil if a new one is needed.
func (p *pool) take(key, start string, path []step) *interpreted {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.processes++
	if p.first = cmp.Or(p.first, start); start == p.first {
		if p.repetitions++; p.repetitions <= freshProcesses {
			return nil
		}
	}
	best, least := -1, len(path)+1
	for i, c := range slices.Backward(p.idle) {
		if c.key != key {
			continue
		}
		if _, rest := c.snapshotsOn(path); len(rest) < least {
			best, least = i, len(rest)
		}
	}
	if best < 0 {
		return nil
	}
	found := p.idle[best]
	p.idle = slices.Delete(p.idle, best, best+1)
	return found
}

func (p *pool) put(c *interpreted) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle = append(p.idle, c); len(p.idle) > maxIdle {
		p.idle[0].child.kill()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.child.kill()
	}
	p.idle = nil
}
