package lockstep

import (
	"encoding/json"
	"fmt"
	"sync"
)

const (
	// cacheLimit bounds the memory of a program's cache, in bytes.
	cacheLimit = 48 << 20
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

// cache is the tree of all known dialogues. It starts over when it is full.
type cache struct {
	mu          sync.Mutex
	next        map[edge]*turn
	size, limit int
}

// lookup returns the turn that an edge leads to, or nil.
func (c *cache) lookup(e edge) *turn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.next[e]
}

// record notes the request that an edge has led to. It fails if the same edge
// has led to another request before.
func (c *cache) record(e edge, line string) (*turn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.next[e]; known != nil {
		return known, known.verify(line)
	}
	t, err := parseTurn(line)
	if err != nil {
		return nil, err
	}
	size := turnOverhead + len(e.answer) + 2*len(line)
	if c.next == nil || c.size+size > c.limit {
		c.next, c.size = map[edge]*turn{}, 0
	}
	c.next[e] = t
	c.size += size
	return t, nil
}

func parseTurn(line string) (*turn, error) {
	t := &turn{line: line}
	if err := json.Unmarshal([]byte(line), &t.request); err != nil {
		return nil, fmt.Errorf("its interpreter sent the invalid request %.80q: %w", line, err)
	}
	return t, nil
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
