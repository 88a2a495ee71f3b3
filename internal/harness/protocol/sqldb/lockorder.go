package sqldb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// lockBatch holds the rows and named locks that a call has taken with no seam between them.
type lockBatch struct {
	keys []string
	// unordered means that the server does not show in which order.
	unordered bool
}

func (c *Call) lockBatch() (b lockBatch) {
	readsWhatItLocks := c.server.product.HidesLockedRows
	if readsWhatItLocks && c.Tokens.LocksRows() {
		for _, read := range c.reads {
			b.keys = append(b.keys, read.key)
		}
	}
	oneStep := func(i, j int) bool {
		return i >= 0 && j < len(c.changed) && c.changed[i].table == c.changed[j].table && c.changed[i].Statement == c.changed[j].Statement
	}
	for i, ch := range c.changed {
		canCollide := ch.Old != nil || len(ch.table.Key) > 0
		if canCollide && (len(c.seams) == 0 || oneStep(i-1, i) || oneStep(i, i+1)) {
			b.keys = append(b.keys, ch.key)
		}
	}
	b.keys = distinct(b.keys)
	ordered := len(b.keys)
	for _, e := range c.Effects {
		if !readsWhatItLocks && e.Kind == evidence.Grant && !strings.HasPrefix(e.Key, leasePrefix) {
			b.keys = append(b.keys, strings.TrimPrefix(e.Key, rowPrefix))
		}
	}
	b.keys = distinct(b.keys)
	b.unordered = len(b.keys) > ordered
	return b
}

// mayDeadlock reports whether the call can wait for one lock of its batch while it has another.
func (c *Call) mayDeadlock() bool {
	if len(c.batch.keys) < 2 {
		return false
	}
	onlyTries := strings.Contains(c.Shape, "pg_try_") && !strings.Contains(c.Shape, "pg_advisory_") && !c.changedRows && !c.Tokens.LocksRows()
	return !onlyTries && !c.neverWaits() || len(c.Tokens.Statements()) > 1
}

func (c *Call) onlyShares() bool {
	return c.Tokens.Has("share") && !c.Tokens.Has("update") && !c.changedRows
}

// batchesPerKey bounds the work for a hot row. A batch is forgotten once its client has had its rows in that many different ones.
const batchesPerKey = 32

// batchIndex holds the batches of a run by key and client.
type batchIndex map[string]map[string][]batchEntry

type batchEntry struct {
	call     *Call
	position int
}

func (index batchIndex) add(c *Call) {
	if !c.mayDeadlock() {
		return
	}
	isSame := func(e batchEntry) bool {
		return e.call.party() == c.party() && e.call.Shape == c.Shape && slices.Equal(e.call.batch.keys, c.batch.keys)
	}
	if slices.ContainsFunc(index[c.batch.keys[0]][c.Client], isSame) {
		return
	}
	for i, key := range c.batch.keys {
		if index[key] == nil {
			index[key] = map[string][]batchEntry{}
		}
		entries := append(index[key][c.Client], batchEntry{c, i})
		index[key][c.Client] = entries[max(0, len(entries)-batchesPerKey):]
	}
}

// sharesBatch reports whether a rival that matches has taken two of some keys. Opposite means that it is known to have
// done so in another order.
func (c *Call) sharesBatch(keys []string, matches func(rival *Call, opposite bool) bool) bool {
	positions := map[*Call][]int{}
	for _, key := range keys {
		for _, entries := range c.server.batches[key] {
			for _, e := range entries {
				if c.rivals(e.call) {
					positions[e.call] = append(positions[e.call], e.position)
				}
			}
		}
	}
	for rival, shared := range positions {
		opposite := !c.batch.unordered && !rival.batch.unordered && !slices.IsSorted(shared)
		if len(shared) > 1 && !(c.onlyShares() && rival.onlyShares()) && matches(rival, opposite) {
			return true
		}
	}
	return false
}

func (c *Call) opposesRival() bool {
	return c.mayDeadlock() && c.sharesBatch(c.batch.keys, func(_ *Call, opposite bool) bool { return opposite })
}

// mayOpposeRival is for the orders that a run does not show, or that another plan would change.
func (c *Call) mayOpposeRival() bool {
	sortsAlike := func(rival *Call) bool {
		return len(c.Tokens.Order()) > 0 && slices.Equal(c.Tokens.Order(), rival.Tokens.Order())
	}
	if c.Tokens.Has("insert") && (c.Failed || c.Tokens.Has("nothing")) {
		differs := func(rival *Call, _ bool) bool {
			return rival.Tokens.Has("insert") && c.identity != rival.identity && !sortsAlike(rival)
		}
		for _, t := range c.server.tablesOf(c) {
			if c.sharesBatch(slices.Compact(t.rowsRepeatedBy(c)), differs) {
				return true
			}
		}
	}
	return c.mayDeadlock() && c.sharesBatch(c.batch.keys, func(rival *Call, opposite bool) bool {
		followsText := c.Tokens.Has("insert") && rival.Tokens.Has("insert") || !c.Tokens.LocksRows() && len(c.Tokens.Statements()) > 1
		switch {
		case opposite || followsText || sortsAlike(rival):
			return false
		case strings.HasPrefix(c.batch.keys[len(c.batch.keys)-1], c.server.product.LockPrefix) && !c.changedRows:
			return c.identity != rival.identity
		}
		return true // The plan and the places of the rows decide.
	})
}
