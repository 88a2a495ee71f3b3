package sqldb

import "slices"

// A search that locks goes by the newest version of each row. Unless it keeps what it has passed locked, a rival can commit behind it
// and ahead of it at once.

// indexBatches marks the tables of which a call has committed several rows.
func (s *Server) indexBatches(c *Call) {
	first := map[*Table]string{}
	for _, ch := range c.commits {
		key, isSeen := first[ch.table]
		switch {
		case !isSeen:
			first[ch.table] = ch.key
		case ch.call.isTested() && (key != ch.key || len(ch.table.Key) == 0): // Rows without a key share one name.
			s.writesTo(ch.table).add(ch.call, mark{kind: changedSeveral})
		}
	}
}

// SearchesRivalsBatch reports whether the call looks for rows to lock in a table of which a rival has committed several together.
func (c *Call) SearchesRivalsBatch() bool {
	return c.isTested() && slices.ContainsFunc(c.server.tablesOf(c), c.searchesBatchIn)
}

func (c *Call) searchesBatchIn(t *tableWrites) bool {
	pins := func(column string) bool { return c.Tokens.Pins(t.Name, column) }
	isPinned := func(key []string) bool { return len(key) > 0 && len(filter(key, pins)) == len(key) }
	return !c.Failed && c.locksBySearch() && !c.skipsLocked() && t.hasRival(c, mark{kind: changedSeveral}) &&
		!isPinned(t.Key) && !slices.ContainsFunc(t.NaturalKeys, isPinned)
}

func (c *Call) seesHalfACommit(t *tableWrites) bool { return c.UnlocksMisses && c.searchesBatchIn(t) }
