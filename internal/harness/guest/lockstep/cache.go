package lockstep

import (
	"encoding/json"
	"fmt"
	"sync"
)

const (
	// cacheLimit bounds the memory of a program's cache, in bytes.
	cacheLimit = 96 << 20
	// turnOverhead estimates the memory of a turn without its text.
	turnOverhead = 300
)

// turn is the request that a process makes after a certain series of answers. A
// deterministic program makes the same one every time. A turn is immutable.
type turn struct {
	line string
	request
}

// edge leads from a turn, or from nil for the start, to the next turn.
type edge struct {
	from   *turn
	answer string
}

// cache is the tree of the known dialogues. When it is full, it forgets the edges that have not been used
// since it was last full. Those near the start, which lead to the most valuable snapshots, therefore stay.
type cache struct {
	mu          sync.Mutex
	recent, old map[edge]*turn
	// size is that of recent, which gets half of the limit.
	size, limit int
}

// lookup returns the turn that an edge leads to, or nil.
func (c *cache) lookup(e edge) *turn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.find(e)
}

// record notes the request that an edge has led to. It fails if the same edge
// has led to another request before.
func (c *cache) record(e edge, line string) (*turn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.find(e); known != nil {
		return known, known.verify(line)
	}
	t, err := parseTurn(line)
	if err == nil {
		c.add(e, t)
	}
	return t, err
}

func (c *cache) find(e edge) *turn {
	t := c.recent[e]
	if t == nil {
		if t = c.old[e]; t != nil {
			c.add(e, t)
		}
	}
	return t
}

func (c *cache) add(e edge, t *turn) {
	size := turnOverhead + len(e.answer) + 2*len(t.line)
	if c.recent == nil || c.size+size > c.limit/2 {
		c.recent, c.old, c.size = map[edge]*turn{}, c.recent, 0
	}
	c.recent[e] = t
	c.size += size
}

func parseTurn(line string) (*turn, error) {
	t := &turn{line: line}
	if err := json.Unmarshal([]byte(line), &t.request); err != nil {
		return nil, fmt.Errorf("its interpreter sent the invalid request %.80q: %w", line, err)
	}
	return t, nil
}

// mayBranch reports whether a turn is a place for a snapshot, given whether a dialogue has just left the known ones there.
// The answers to other requests rarely differ.
func (t *turn) mayBranch(branches bool) bool {
	return t.Op == "wait" || t.Op == "write" || t.Op == "read" || t.Op == "preload" || t.Op == "listen" || t.Op == "wall" && branches
}

// verify checks that a process has repeated the request of a turn.
func (t *turn) verify(line string) error {
	if line == t.line {
		return nil
	}
	other, err := parseTurn(line)
	if err != nil {
		return err
	}
	what := "the same input led to " + difference(t, other)
	return &leak{
		cause:   "input from outside the simulation (" + what + ")",
		message: "it is not deterministic: " + what + " (if state survives in the interpreter, set LOCKSIM_REUSE=off)",
	}
}
