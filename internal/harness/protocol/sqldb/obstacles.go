package sqldb

import (
	"slices"
	"strings"
)

// This file finds the waits for a row that would end otherwise with more rows or more clients.

// obstacles is what other sessions are known to have had when a call began to wait.
type obstacles struct {
	changes []change
	// rows holds the keys of those, and of the rows that their locking reads have returned.
	rows []string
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
		for _, lock := range x.locks {
			o.rows = append(o.rows, strings.TrimPrefix(lock.claim.Key, rowPrefix))
		}
	}
	waiter.current.obstacles = o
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
	return c.obstacles != nil && c.hasChanged(t, func(own change) bool {
		return own.Old == nil && slices.ContainsFunc(c.obstacles.changes, func(other change) bool {
			isSame := func(key []string) bool { return own.New.join(key) == other.New.join(key) }
			return other.table == t.Table && other.Old == nil && slices.ContainsFunc(t.NaturalKeys, isSame)
		})
	})
}
