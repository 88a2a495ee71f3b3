package sqldb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// This file names what a real server can do inside a call of an [Product.Unsplit] product, if the run shows the rival that it
// takes. A correct program may send the same, and cope with the outcome. So each is an assumption, and none rules out a pass.

const (
	tornRead      = "a write to * in the middle of a read"
	oppositeOrder = "a deadlock between statements that lock rows in opposite orders"
	reinsertion   = "a deadlock between inserts of a deleted key in *"
	guardedInsert = "a collision between inserts that first search *"
	commitOrder   = "inserts into * that commit out of order"
	purgedRow     = "a lock on a deleted row of *"
	passingLock   = "NOWAIT or SKIP LOCKED on * in the middle of a rival's statement"
	earlyRelease  = "the order of a release and a write in one request"
)

// Reads is a list of every product that is [Product.Unsplit].
var Reads = &declared.List{
	Title: "race inside a read",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: tornRead,
			Reason: "the request is one step here, but has no single snapshot on a real server; read in a transaction or under the lock",
			Faults: []string{"contention"}, Assumption: "reads outside a transaction need no snapshot"},
	},
}

// RowRaces is a list of those among them that lock rows as InnoDB does.
var RowRaces = &declared.List{
	Title: "race inside a statement",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: oppositeOrder + "," + reinsertion,
			Reason: "a statement takes its row locks in one step here; a real server can fail it with error 1213, even outside a transaction",
			Faults: []string{"contention"}, Assumption: "the program handles deadlock errors"},
		{Support: declared.Listed, Names: guardedInsert,
			Reason: "the second finds the row here; on a real server both can miss it, and one gets error 1213 or 1062",
			Faults: []string{"contention"}, Assumption: "the program handles deadlock and duplicate key errors"},
		{Support: declared.Listed, Names: commitOrder,
			Reason: "a real server can show a row before another with a lower ID or time; to test it, wrap the insert in a transaction",
			Faults: []string{"contention"}, Assumption: "nothing relies on rows appearing in order"},
		{Support: declared.Listed, Names: purgedRow,
			Reason: "deleted rows stay lockable here; a real server purges them, and then grants the gap to several clients at once",
			Faults: []string{"contention"}, Assumption: "a locking read that finds no row need not exclude others"},
		{Support: declared.Listed, Names: passingLock,
			Reason: "on a real server two clients can each get a part of a batch, and even a single write keeps its row locked for a moment",
			Faults: []string{"contention"}, Assumption: "the program expects any row to be locked"},
		{Support: declared.Listed, Names: earlyRelease,
			Reason: "they are one step here, but on a real server the next holder can come between them",
			Faults: []string{"contention"}, Assumption: "a request commits its writes before it releases the lock"},
	},
}

func (c *Call) assumes(list *declared.List, name string, t *Table) {
	list.Check(c.Use(), strings.Replace(name, "*", t.Name, 1))
}

// rivals reports whether two calls come from different copies, which no common lock keeps apart.
func (c *Call) rivals(other *Call) bool {
	sameLock := c.Hold != nil && other.Hold != nil && c.Hold.Lock == other.Hold.Lock
	return other.isTested() && c.Client != other.Client && !(sameLock && (c.isLocked() || other.isLocked()))
}

// ReadsIndirectly reports whether the call names a view or a routine that queries a table.
func (c *Call) ReadsIndirectly(t *Table) bool { return c.Tokens.Has(t.readers...) }

// noteUnsplitRaces is for a call that has ended.
func (s *Server) noteUnsplitRaces(c *Call) {
	if !s.product.Unsplit || !c.isTested() || c.Failed {
		return
	}
	for _, t := range s.db.Tables() {
		if !c.Tokens.Has(t.Name) && !c.ReadsIndirectly(t) && !slices.Contains(c.changedTables, t) {
			continue
		}
		if c.LacksSnapshot && s.hasChange(t, func(ch committed) bool { return ch.Old != nil && c.rivals(ch.call) }) {
			c.assumes(Reads, tornRead, t)
		}
		if !t.Schemaless {
			s.noteRowRaces(c, t)
		}
	}
	s.noteLockOrder(c)
	hasSteps := len(c.Tokens.Statements()) > 1 || c.Tokens[:min(1, len(c.Tokens))].Has("call")
	RowRaces.CheckIf(hasSteps && c.Has(evidence.Write) && c.HasOn(c.client.IsLock, evidence.Remove), c.Use(), earlyRelease)
}

func (s *Server) hasChange(t *Table, matches func(committed) bool) bool {
	return slices.ContainsFunc(s.changes, func(ch committed) bool { return ch.table == t && matches(ch) })
}

func (s *Server) noteRowRaces(c *Call, t *Table) {
	if c.changedRows && s.hasChange(t, c.reinserts) {
		c.assumes(RowRaces, reinsertion, t)
	}
	isRivalInsert := func(ch committed) bool { return ch.Old == nil && !ch.call.Compound && c.rivals(ch.call) }
	if c.Tokens.InsertGuard(t.Name) != nil && s.hasChange(t, isRivalInsert) {
		c.assumes(RowRaces, guardedInsert, t)
	}
	read, skips := c.RowsRead(t), strings.Contains(c.Shape, "skip locked")
	lockedBriefly := func(ch committed) bool {
		return ch.Old != nil && ch.call == ch.by && c.rivals(ch.call) && slices.Contains(read, ch.key)
	}
	takesAll := skips && len(read) > 1 && !c.Tokens.Has("limit") && !c.isLocked()
	if takesAll || (skips || c.Tokens.Has("nowait")) && s.hasChange(t, lockedBriefly) {
		c.assumes(RowRaces, passingLock, t)
	}
	isOldDelete := func(ch committed) bool { return ch.New == nil && ch.by.Executed.Before(c.Sent) }
	switch locks := c.Tokens.LocksRows(); {
	case locks && c.Blocked.Happened() && len(c.reads) == 0 && s.hasChange(t, isOldDelete):
		c.assumes(RowRaces, purgedRow, t)
	case !locks && s.ranksUnorderedInsert(c, t):
		c.assumes(RowRaces, commitOrder, t)
	}
}

// reinserts reports whether the call has inserted a unique key that a rival's change had deleted.
func (c *Call) reinserts(ch committed) bool {
	return ch.New == nil && c.rivals(ch.call) && slices.ContainsFunc(c.changed, func(own Report) bool {
		isSame := func(key []string) bool { return own.New.join(key) == ch.Old.join(key) }
		return own.Old == nil && own.table == ch.table && slices.ContainsFunc(ch.table.NaturalKeys, isSame)
	})
}

// ranksUnorderedInsert reports whether a query ranks another copy's row by an ID or a time that the server drew and committed in
// one step, under no lock.
func (s *Server) ranksUnorderedInsert(c *Call, t *Table) bool {
	ranked, read := filter(t.Columns, c.Tokens.Ranks), c.RowsRead(t)
	return len(ranked) > 0 && s.hasChange(t, func(ch committed) bool {
		isDrawn := func(column string) bool {
			isID := slices.Contains(t.Key, column) && !slices.Contains(slices.Concat(t.NaturalKeys...), column)
			return isID || ch.New.hasTime(column) && !ch.setsFutureTime(column) && (ch.Tokens.UsesServerClock() || !ch.Tokens.Has(column))
		}
		isUnordered := ch.Old == nil && ch.call == ch.by && ch.call.isTested() && !ch.call.isLocked()
		return isUnordered && ch.call.Client != c.Client && slices.ContainsFunc(ranked, isDrawn) && slices.Contains(read, ch.key)
	})
}

// lockOrder is a call that has locked several rows, with their keys in that order.
type lockOrder struct {
	call *Call
	keys []string
}

func (s *Server) noteLockOrder(c *Call) {
	locked := c.changed
	if c.Tokens.LocksRows() {
		locked = slices.Concat(c.reads, locked)
	}
	own, position := lockOrder{call: c}, map[string]int{}
	for _, row := range locked {
		if position[row.key] == 0 && !row.table.Schemaless {
			own.keys = append(own.keys, row.key)
			position[row.key] = len(own.keys)
		}
	}
	if len(own.keys) < 2 {
		return
	}
	opposes := func(other lockOrder) bool {
		common := filter(other.keys, func(key string) bool { return position[key] > 0 })
		return c.rivals(other.call) && !slices.IsSortedFunc(common, func(a, b string) int { return position[a] - position[b] })
	}
	RowRaces.CheckIf(slices.ContainsFunc(s.lockOrders, opposes), c.Use(), oppositeOrder)
	s.lockOrders = append(s.lockOrders, own)
}
