package sqldb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/sim"
)

// This file finds what a program uses up with each attempt or with each row. No run has enough of those to reach the limit.

const smallID = "the maximum of a small ID column in "

// Capacity declares the limits that every SQL database has.
var Capacity = &declared.List{
	Title: "limit that no run reaches",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: smallID + "*",
			Reason: "each acquire, and each insert that meets a duplicate, uses up an ID, and after the last one all fail; use BIGINT",
			Faults: []string{"contention"}, Assumption: "no table runs out of IDs"},
	},
}

// NoteSmallID is for a call that has ended, and has drawn an ID for a table from a counter that is narrower than 32 bits.
// An ID that stays with a row of data is what the user has sized the column for.
func (c *Call) NoteSmallID(t *Table) {
	addsRow := slices.ContainsFunc(c.changed, func(ch change) bool { return ch.table == t && ch.Old == nil })
	isLease := c.isTested() && c.server.layoutOf(c, t) != nil
	Capacity.CheckIf(isLease || c.isTested() && !addsRow, c.Use(), smallID+t.Name)
}

// largestBatch is the highest LIMIT that counts as a bound.
const largestBatch = 1000

// unboundedTable returns the name of a table that a call reads with no key and no limit to bound the rows, or "".
func (c *Call) unboundedTable() string { return c.tableReadBeyond(largestBatch) }

// tableReadBeyond is like unboundedTable, for the highest LIMIT that counts as a bound.
func (c *Call) tableReadBeyond(limit int) string {
	size, _ := sqltext.Page(c.identity) // One that is not known is taken for a small one.
	for _, s := range c.Tokens.Statements() {
		if s.IsLimited() && size <= limit && s[0] != "fetch" {
			continue
		}
		tables := slices.DeleteFunc(slices.Clone(c.server.db.Tables()), func(t *Table) bool {
			return !s.Has(t.Name) && !s.Has(t.readers...) && (s[0] != "fetch" && s[0] != "call" || len(c.RowsRead(t)) == 0)
		})
		// One table that is bounded bounds its joins. The condition of a join has a key too, but picks several rows.
		where := s.Filter()
		where = where[max(0, slices.Index(where, "where")):]
		isBounded := func(t *Table) bool {
			return where.Has("where") && t.hasKeyOf(where.Seeks) && len(distinct(c.RowsRead(t))) <= 1
		}
		if len(tables) > 0 && !slices.ContainsFunc(tables, isBounded) {
			return tables[0].Name
		}
	}
	return ""
}

// Streamable returns the table from which the current call, which has ended, has sent any number of rows to a session with a lock,
// or "".
func (x *Session) Streamable() string {
	c := x.current
	if !c.isTested() || len(x.locks) == 0 || c.ResultRows == 0 || c.ResultRows == 1 && c.onlyAggregates() {
		return ""
	}
	if c.HasLongValues {
		return c.tableReadBeyond(1)
	}
	return c.unboundedTable()
}

func (c *Call) onlyAggregates() bool { return c.Tokens.Aggregates() && !c.Tokens.Has("group", "over") }

// IsFollowedByWorkElsewhere reports whether the call's client has written on another connection since, and before its next call
// on this one. It may not have read the whole result by then.
func (c *Call) IsFollowedByWorkElsewhere() (works bool) {
	for _, q := range slices.Backward(c.server.log.Requests) {
		switch {
		case q == c.Request:
			return works
		case q.Client != c.Client:
		case q.Service == c.Service && q.Connected == c.Connected:
			works = false
		default:
			works = works || q.Has(evidence.Write) || slices.ContainsFunc(q.Effects, evidence.Effect.IsExternal)
		}
	}
	return false
}

// listings holds the last query of each shape that has read several rows, and could read any number, by client.
type listings struct{ byClient map[string][]*Call }

// LocksEachRow has to see each call that ends. If the current one has taken a named lock, and its session now holds one for each
// of several rows of such a query, it returns their table, and otherwise "".
func (x *Session) LocksEachRow() string {
	c := x.current
	if !c.isTested() {
		return ""
	}
	all := sim.PerRun[listings](x.server.node.World())
	if len(c.reads) > 1 && c.unboundedTable() != "" {
		if all.byClient == nil {
			all.byClient = map[string][]*Call{}
		}
		others := slices.DeleteFunc(all.byClient[c.Client], func(q *Call) bool { return q.Shape == c.Shape })
		all.byClient[c.Client] = append(others, c)
	}
	if !c.Has(evidence.Grant) {
		return ""
	}
	var alike []sessionLock
	for _, lock := range x.locks {
		if strings.HasPrefix(lock.claim.Key, x.server.product.LockPrefix) && lock.acquire.Signature() == c.Signature() {
			alike = append(alike, lock)
		}
	}
	for _, q := range all.byClient[c.Client] {
		if len(alike) > 1 && q.feeds(alike) {
			return q.unboundedTable()
		}
	}
	return ""
}

// feeds reports whether some locks are for the rows of a query: it has taken them itself, or there is one for each row, or the
// first and the last name a row's key.
func (c *Call) feeds(locks []sessionLock) bool {
	first, last := locks[0], locks[len(locks)-1]
	if last.acquire == c {
		return true
	}
	if c.onlyAggregates() || first.acquire.Sent.Before(c.Sent) {
		return false
	}
	namesRow := func(lock, other sessionLock) bool {
		words, shared := wordsOf(lock.acquire.identity), wordsOf(other.acquire.identity)
		return slices.ContainsFunc(c.reads, func(r Report) bool {
			key := wordsOf(r.Old.join(r.table.Key))
			isIn := func(text []string) bool {
				return !slices.ContainsFunc(key, func(word string) bool { return !slices.Contains(text, word) })
			}
			return isIn(words) && !isIn(shared)
		})
	}
	return len(locks) == len(c.reads) || namesRow(first, last) && namesRow(last, first)
}
