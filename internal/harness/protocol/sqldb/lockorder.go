package sqldb

import (
	"regexp"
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
		isNew := !readsWhatItLocks || strings.HasPrefix(e.Key, c.server.product.LockPrefix)
		if isNew && e.Kind == evidence.Grant && !strings.HasPrefix(e.Key, leasePrefix) {
			b.keys = append(b.keys, strings.TrimPrefix(e.Key, rowPrefix))
		}
	}
	b.keys = distinct(b.keys)
	b.unordered = len(b.keys) > ordered
	return b
}

// These match a call that takes a named lock, and one that does not wait for it.
var (
	anyLock = regexp.MustCompile(`(?i)pg_(try_)?advisory_|get_lock`)
	tryLock = regexp.MustCompile(`(?i)pg_try_advisory_|get_lock\s*\([^(),]*,\s*0\s*\)`)
)

// mayDeadlock reports whether the call can wait for one lock of its batch while it has another.
func (c *Call) mayDeadlock() bool {
	if len(c.batch.keys) < 2 {
		return false
	}
	tries := len(tryLock.FindAllString(c.identity, -1))
	onlyTries := tries > 0 && tries == len(anyLock.FindAllString(c.identity, -1)) && !c.changedRows && !c.Tokens.LocksRows()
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

func (c *Call) sortsLike(rival *Call) bool {
	return len(c.Tokens.Order()) > 0 && slices.Equal(c.Tokens.Order(), rival.Tokens.Order())
}

// repeatsBatch is for an insert that skips the rows of a rival or fails at the first, and so does not show their order.
func (c *Call) repeatsBatch() bool {
	if !c.Tokens.Has("insert") || !c.Failed && !c.Tokens.Has("nothing", "ignore") {
		return false
	}
	differs := func(rival *Call, _ bool) bool {
		return rival.Tokens.Has("insert") && c.identity != rival.identity && !c.sortsLike(rival)
	}
	return slices.ContainsFunc(c.server.tablesOf(c), func(t *tableWrites) bool {
		return c.sharesBatch(slices.Compact(t.rowsRepeatedBy(c)), differs)
	})
}

// mayOpposeRival is for the orders that a run does not show, or that another plan would change.
func (c *Call) mayOpposeRival() bool {
	return c.mayDeadlock() && c.sharesBatch(c.batch.keys, func(rival *Call, opposite bool) bool {
		followsText := c.Tokens.Has("insert") && rival.Tokens.Has("insert") || !c.Tokens.LocksRows() && len(c.Tokens.Statements()) > 1
		switch {
		case opposite || followsText || c.sortsLike(rival):
			return false
		case strings.HasPrefix(c.batch.keys[len(c.batch.keys)-1], c.server.product.LockPrefix) && !c.changedRows:
			return c.identity != rival.identity
		case c.server.product.HidesLockedRows: // Rows are in the order of their key, so only another index changes that.
			return c.Shape != rival.Shape && (c.mayUseIndex() || rival.mayUseIndex())
		}
		return true // The plan and the places of the rows decide.
	})
}

func (c *Call) mayUseIndex() bool {
	return slices.ContainsFunc(c.server.tablesOf(c), func(t *tableWrites) bool {
		return slices.ContainsFunc(t.Indexes, func(index []string) bool { return c.locksThrough(t, index) })
	})
}

// crossesIndex reports whether the call and a rival lock a row and its entry in an index in opposite orders.
func (c *Call) crossesIndex(t *tableWrites) bool {
	return slices.ContainsFunc(t.Indexes, func(index []string) bool {
		return t.hasRival(c, markOf(movedInIndex, index, nil)) && c.locksThrough(t, index) ||
			t.hasRival(c, markOf(searchedIndex, index, nil)) && c.movesIn(t, index)
	})
}

// locksBySearch reports whether the call locks the rows that it passes on the way to those that it wants.
func (c *Call) locksBySearch() bool {
	return c.verb() == "UPDATE" || c.verb() == "DELETE" || c.Tokens.LocksRows()
}

func (c *Call) locksThrough(t *tableWrites, index []string) bool {
	return c.locksBySearch() && !c.neverWaits() && c.Tokens.Picks(index[0]) && !slices.ContainsFunc(t.Key, c.Tokens.Picks)
}

// movesIn leaves out a client that has come to the row through the index in an earlier statement of its transaction.
func (c *Call) movesIn(t *tableWrites, index []string) bool {
	hasEntry := func(search *Call) bool { return search.Client == c.Client && search.LeavesTransactionOpen }
	moves := func(ch change) bool { return ch.Old != nil && ch.Old.join(index) != ch.New.join(index) }
	return c.hasChanged(t, moves) && !c.locksThrough(t, index) && !slices.ContainsFunc(t.writers[markOf(searchedIndex, index, nil)], hasEntry)
}

// shiftsIn reports whether the call has changed a column of an index in some row, and kept those before it.
func (c *Call) shiftsIn(t *tableWrites, leading []string, column string) bool {
	return c.hasChanged(t, func(ch change) bool {
		return ch.Old != nil && ch.New != nil && ch.Old.join(leading) == ch.New.join(leading) && ch.Old.text(column) != ch.New.text(column)
	})
}

// scansShiftingRange reports whether the call locks a range of an index within which a rival may move a row.
func (c *Call) scansShiftingRange(t *tableWrites) bool {
	return !c.Failed && slices.ContainsFunc(t.Indexes, func(index []string) bool {
		return c.locksThrough(t, index) && slices.ContainsFunc(index, func(column string) bool {
			return t.hasRival(c, mark{shiftedInIndex, strings.Join(index, ","), column}) && !c.Tokens.Pins(t.Name, column)
		})
	})
}

// commitsRowByRow reports whether a transaction has locked two rows of a table in separate calls. Their order may follow
// from its input, as in a transfer between two accounts.
func (c *Call) commitsRowByRow() bool {
	if len(c.commits) < 2 {
		return false
	}
	endsWithBatch := len(c.batch.keys) > 1 && c.commits[0].call == c
	// No rival can have a row whose key the transaction has just drawn.
	pending, inserted := map[string]*Table{}, map[string]bool{}
	for _, ch := range c.commits {
		hasOuterLock := ch.call.isLocked() && !strings.HasPrefix(ch.call.Hold.Lock, rowPrefix+ch.place+"/")
		inserted[ch.key] = inserted[ch.key] || ch.Old == nil && !ch.Tokens.Has("conflict") && ch.table.generatesKey()
		isInBatch := len(c.server.batches[ch.key][c.Client]) > 0 || endsWithBatch && ch.call == c
		if ch.Old != nil && !inserted[ch.key] && !hasOuterLock && !isInBatch {
			pending[ch.key] = ch.table
		}
	}
	first := map[*Table]*Call{}
	for _, call := range c.transaction {
		keys := slices.Clone(call.batch.keys)
		for _, ch := range call.changed {
			keys = append(keys, ch.key)
		}
		for _, key := range keys {
			switch t := pending[key]; {
			case t == nil || call.onlyShares():
				continue
			case first[t] == nil:
				first[t] = call
			case first[t] != call && !call.neverWaits():
				return true
			}
			delete(pending, key)
		}
	}
	return false
}

func (c *Call) locksUniqueGaps(t *tableWrites) bool {
	isSecondary := func(key []string) bool { return hasKey(t.Indexes, key) }
	isBatch := len(c.changed) > 1 && len(c.changedTables) == 1 && c.Tokens.Has("conflict")
	return isBatch && slices.ContainsFunc(t.NaturalKeys, isSecondary) && t.hasRival(c, mark{kind: insertedAny})
}
