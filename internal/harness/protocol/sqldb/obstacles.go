package sqldb

import (
	"slices"
	"strings"
)

// This file finds the waits for a row, and the refusals of one, that would end otherwise with more rows or more clients.

// obstacles is what other sessions are known to have had when a call began to wait.
type obstacles struct {
	changes []change
	// rows holds the keys of those, and of the rows that their locking reads have returned.
	rows []string
	// holders holds the calls that have locked those.
	holders []*Call
}

// Scanning is an [Instance] whose searches lock the rows that they pass.
type Scanning interface {
	// CountLocked returns how many rows of a table all sessions have locked by searching.
	CountLocked(t *Table) (int, error)
}

func (s *Server) noteObstacles(waiter *Session) {
	if waiter.current.obstacles != nil {
		return
	}
	o := &obstacles{}
	for _, x := range s.sessions {
		if x == waiter {
			continue
		}
		for _, ch := range x.uncommitted {
			o.changes, o.rows = append(o.changes, ch), append(o.rows, ch.key)
		}
		for _, c := range x.calls {
			if !x.exited && (c.changedRows || c.locksBySearch()) {
				o.holders = append(o.holders, c)
			}
		}
		for _, lock := range x.locks {
			o.rows = append(o.rows, strings.TrimPrefix(lock.claim.Key, rowPrefix))
		}
	}
	waiter.current.obstacles = o
}

func (c *Call) meetsOtherRows(t *tableWrites) bool {
	if c.neverWaits() {
		return c.yieldsToScan(t)
	}
	return c.waitsForOtherRows(t)
}

func (c *Call) picksByKey(t *tableWrites) bool {
	return slices.ContainsFunc(append(slices.Clip(t.NaturalKeys), t.Key), func(key []string) bool {
		return len(key) > 0 && len(filter(key, c.Tokens.Picks)) == len(key)
	})
}

// yieldsToScan reports whether NOWAIT has failed, or SKIP LOCKED may have skipped, at a row that one of two sessions has only passed.
func (c *Call) yieldsToScan(t *tableWrites) bool {
	db, scans := c.server.db.Instance.(Scanning)
	if !scans || c.Failed == c.skipsLocked() {
		return false
	}
	matched, hasHolder := c.RowsRead(t.Table), false
	competes := len(matched) > 0 && c.picksByKey(t) && !c.Failed
	for _, holder := range c.obstacles.holders {
		rows := slices.Clone(holder.reads)
		for _, ch := range holder.changed {
			rows = append(rows, ch.Report)
		}
		rows = slices.DeleteFunc(rows, func(r Report) bool { return r.table != t.Table })
		// A sort without an index locks all candidates before the LIMIT picks some.
		if c.skipsLocked() && holder.Tokens.Has("limit") && holder.ResultRows > 0 && len(distinct(holder.RowsRead(t.Table))) > holder.ResultRows {
			return true
		}
		hasHolder = hasHolder || holder.Tokens.Has(t.Name)
		for _, row := range rows {
			matched = append(matched, row.key)
			competes = competes || holder.identity == c.identity || c.asksFor(t, row.Old) || c.asksFor(t, row.New)
		}
	}
	if !hasHolder || competes {
		return false
	}
	if c.Failed {
		return true
	}
	locked, err := db.CountLocked(t.Table)
	c.server.must(err)
	return locked > len(distinct(matched))
}

// asksFor reports whether the call's text has a row's value of each column by which it picks, other than by size.
func (c *Call) asksFor(t *tableWrites, r Row) bool {
	conditions, _, _ := strings.Cut(strings.ToLower(c.identity), " limit ")
	words := wordsOf(conditions)
	columns := filter(t.Columns, func(column string) bool { return c.Tokens.Picks(column) && !c.Tokens.Orders(column) })
	isAbsent := func(word string) bool { return !slices.Contains(words, word) }
	return r != nil && len(columns) > 0 && !slices.ContainsFunc(wordsOf(strings.ToLower(r.join(columns))), isAbsent)
}

// waitsForOtherRows reports whether a search has waited although it has no row in common with another session.
func (c *Call) waitsForOtherRows(t *tableWrites) bool {
	if c.obstacles == nil || c.Failed || !c.locksBySearch() || c.waitsForDeletedRow(t) {
		return false
	}
	refers := func(ch change) bool {
		return slices.ContainsFunc(ch.table.ForeignKeys, func(key ForeignKey) bool { return key.Parent == t.Name })
	}
	isTaken := func(key string) bool {
		return slices.Contains(c.obstacles.rows, key) || len(t.writers[mark{kind: sharedRow, value: key}]) > 0
	}
	if slices.ContainsFunc(c.obstacles.changes, refers) || slices.ContainsFunc(c.batch.keys, isTaken) {
		return false
	}
	// It may have wanted a row that no longer matches, and so have found none or the next.
	mayHaveLostRow := len(c.batch.keys) == 0 || c.Tokens.Has("limit")
	isInTable := func(key string) bool { return strings.HasPrefix(key+"/", c.server.placeOf(t.Table)+"/") }
	return !mayHaveLostRow || !slices.ContainsFunc(c.obstacles.rows, isInTable)
}

// inheritsKey reports whether an insert has waited for another of the same key, and has then succeeded.
func (c *Call) inheritsKey(t *tableWrites) bool {
	return c.obstacles != nil && c.Blocked.Happened() && c.hasChanged(t, func(own change) bool {
		return own.Old == nil && slices.ContainsFunc(c.obstacles.changes, func(other change) bool {
			isSame := func(key []string) bool { return own.New.join(key) == other.New.join(key) }
			return other.table == t.Table && other.Old == nil && slices.ContainsFunc(t.NaturalKeys, isSame)
		})
	})
}
