package sqldb

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the queries that rely on an order of rows which holds only with the few rows and clients of a run.

// appendsWithEarlyTime finds a transaction that takes a lock, looks for the newest row, and adds one with a time from before the lock.
// The harm takes two clients that overtake each other, and a third that reads their rows.
func (c *Call) appendsWithEarlyTime(t *tableWrites) bool {
	return c.hasChanged(t, func(ch change) bool {
		return ch.Old == nil && slices.ContainsFunc(t.Columns, func(column string) bool {
			seeksNewest := func(q *Call) bool {
				return q.Tokens.Has(t.Name) && q.Tokens.Has("desc", "max") && q.Tokens.Ranks(column) && !q.skipsLocked()
			}
			return ch.New.hasTime(column) && ch.precedesLock(column) && slices.ContainsFunc(c.transaction, seeksNewest)
		})
	})
}

// precedesLock reports whether a stored time is from between the start of its transaction and the first lock, or just before that.
func (ch change) precedesLock(column string) bool {
	calls := ch.call.transaction
	i := slices.IndexFunc(calls, func(q *Call) bool { return q.Has(evidence.Grant) })
	if i < 0 || calls[0].isLocked() {
		return false
	}
	stored, _ := ch.New.time(column)
	taken := ch.call.server.now().At - (ch.wall - stored)
	return calls[0].Sent.At-time.Second < taken && taken <= calls[i].Executed.At
}

// limitsArbitrarily reports whether a query has a LIMIT, and no unique key of a table decides which rows are within it.
func (c *Call) limitsArbitrarily(t *tableWrites) bool {
	if c.Failed || !c.Tokens.Has("limit", "fetch") || !c.Tokens.IsPlain() || len(c.RowsRead(t.Table)) == 0 {
		return false
	}
	order := c.Tokens.Order()
	isFixed := func(column string) bool { return order.Has(column) || c.Tokens.Seeks(column) }
	return !slices.ContainsFunc(append(slices.Clip(t.NaturalKeys), t.Key), func(key []string) bool {
		return len(key) > 0 && len(filter(key, isFixed)) == len(key)
	})
}

// readsPage leaves out the LIMIT 1 OFFSET 0 with which an ORM looks for one row.
func (c *Call) readsPage(t *tableWrites) bool {
	if !c.Tokens.Has("offset") || !c.limitsArbitrarily(t) {
		return false
	}
	size, values := slices.Index(sqltext.Split(c.identity), "limit")+1, sqltext.Values(c.identity, nil)
	return size < len(values) && values[size] != "1"
}

// updatesPage leaves out a client that only shows a page, and updates a row for some later request.
func (c *Call) updatesPage(t *tableWrites) bool {
	page := t.pages[c.Client]
	isSameWork := page != nil && (c.Hold != nil && c.Hold == page.Hold || slices.Contains(c.transaction, page))
	return isSameWork && c.hasChanged(t, func(ch change) bool { return ch.Old != nil })
}

// commitsUnderArbitraryRow finds a row that only serves as a mutex. Any will do for a transaction that changes it, as with a job.
func (c *Call) commitsUnderArbitraryRow() bool {
	return c.verb() == "COMMIT" && slices.ContainsFunc(c.transaction, func(q *Call) bool {
		if !q.Tokens.LocksRows() || q.skipsLocked() || q.Tokens.Has("order") {
			return false
		}
		return slices.ContainsFunc(c.server.tablesOf(q), func(t *tableWrites) bool {
			replacesRow := func(ch change) bool { return ch.table == t.Table && ch.Old != nil }
			return q.limitsArbitrarily(t) && !slices.ContainsFunc(c.commits, replacesRow)
		})
	})
}
