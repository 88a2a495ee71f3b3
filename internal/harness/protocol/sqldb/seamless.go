package sqldb

import (
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// A product with seams has none between the rows of a statement, and a plain write is not stalled before its commit. This file
// names what a real rival can do there. A correct program may cope with each, so none rules out a pass.

const (
	batchDeadlock = "a deadlock between statements that each take several locks"
	dividedBatch  = "a SKIP LOCKED batch that is divided between two clients"
	brieflyLocked = "NOWAIT or SKIP LOCKED on a row that a single statement is writing"
	otherIndex    = "an upsert that collides on another unique index"
	lateCommit    = "rows that commit in another order than their IDs or times"
	scatteredIDs  = "gaps between the IDs that one statement draws"
)

// Seamless is a list of every product with seams.
var Seamless = &declared.List{
	Title: "race between two seams",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: batchDeadlock,
			Reason: "each takes them in one step here; sort the values, or first lock the rows with ORDER BY and FOR UPDATE",
			Faults: []string{"contention"}, Assumption: "the program handles deadlock errors"},
		{Support: declared.Listed, Names: dividedBatch, Reason: "one takes its rows in one step here, but a real rival can get any of them",
			Faults: []string{"contention"}, Assumption: "the rows of a batch are independent"},
		{Support: declared.Listed, Names: brieflyLocked, Reason: "that write takes no time here, but a real query can fail or miss the row",
			Faults: []string{"contention"}, Assumption: "the program copes with a row that is briefly locked"},
		{Support: declared.Listed, Names: otherIndex,
			Reason: "ON CONFLICT covers only the index that it names, so one of two real inserts at once can fail with 23505",
			Faults: []string{"contention"}, Assumption: "the program handles duplicate key errors"},
		{Support: declared.Listed, Names: lateCommit,
			Reason: "beside two writers, a reader that goes on from the last value that it has seen can miss a row for good",
			Faults: []string{"contention"}, Assumption: "nothing relies on rows appearing in order"},
		{Support: declared.Listed, Names: scatteredIDs, Reason: "they are consecutive here, but a real rival can draw in between"},
	},
}

// checkSeamless is for a finished call that has executed a statement.
func (c *Call) checkSeamless() {
	changes := c.ownChanges()
	c.checkBatch(changes)
	drawn := 0
	for _, ch := range changes {
		if slices.ContainsFunc(ch.table.Key, ch.drawsID) {
			drawn++
		}
	}
	drawsSeveral := drawn > 1 && c.statements() == 1 || c.Tokens.Has("nextval") && c.Tokens.Has("generate_series")
	Seamless.CheckIf(drawsSeveral && !c.isLocked(), c.Use(), scatteredIDs)
	for _, t := range c.server.db.Tables() {
		if c.Tokens.Has(t.Name) {
			c.checkEarlierWrites(t)
		}
	}
}

// ownChanges returns those of the call in their order, whether or not they are committed yet.
func (c *Call) ownChanges() (changes []change) {
	if !c.changedRows {
		return nil
	}
	for _, ch := range c.server.changes {
		if ch.call == c {
			changes = append(changes, ch.change)
		}
	}
	for _, x := range c.server.sessions {
		if x.current == c {
			changes = append(changes, x.uncommitted...)
		}
	}
	return slices.DeleteFunc(changes, func(ch change) bool { return ch.call != c })
}

// mayMeet reports whether two calls come from different copies, which no common lock keeps apart.
func (c *Call) mayMeet(other *Call) bool {
	return other.isTested() && c.Client != other.Client && !(c.isLocked() && other.isLocked() && c.Hold.Lock == other.Hold.Lock)
}

func (c *Call) skipsLocked() bool { return strings.Contains(c.Shape, "skip locked") }

// checkEarlierWrites looks for the writes to a table that the call could have met before their commit.
func (c *Call) checkEarlierWrites(t *Table) {
	sorted := slices.DeleteFunc(slices.Clone(t.Columns), func(column string) bool { return !c.Tokens.SortsBy(column) })
	bounded := slices.DeleteFunc(slices.Clone(t.Columns), func(column string) bool { return !c.Tokens.ContinuesFrom(column) })
	upserts := strings.Contains(c.Shape, "on conflict (") || strings.Contains(c.Shape, "on conflict on")
	var wanted []string
	if c.skipsLocked() || c.Tokens.Has("nowait") {
		wanted = c.RowsRead(t)
	}
	for _, ch := range c.server.changes {
		if ch.table != t || ch.call == c || !ch.call.isTested() {
			continue
		}
		isOneStep := ch.call == ch.by && len(ch.call.Seams) == 0
		if c.mayMeet(ch.call) {
			Seamless.CheckIf(isOneStep && ch.Old != nil && slices.Contains(wanted, ch.key), c.Use(), brieflyLocked)
			Seamless.CheckIf(upserts && ch.Old == nil && c.repeatedKeys(ch.Report) > 1, c.Use(), otherIndex)
		}
		if ch.call.isLocked() && !strings.HasPrefix(ch.call.Hold.Lock, rowPrefix) { // That on a row lets others write other rows.
			continue
		}
		continues := slices.ContainsFunc(bounded, ch.drawsRank)
		Seamless.CheckIf(continues, c.Use(), lateCommit)
		if isOneStep && (continues || slices.ContainsFunc(sorted, ch.drawsRank)) {
			ch.call.offerSeams()
		}
	}
}

// repeatedKeys counts the unique keys of a row whose values the call's upsert has too.
func (c *Call) repeatedKeys(row Report) (count int) {
	keys, t := row.table.NaturalKeys, row.table
	if t.generatesKey() && c.Tokens[:max(0, slices.Index(c.Tokens, "conflict"))].Has(t.Key...) && !c.Tokens.Has("default") {
		keys = append(slices.Clone(keys), t.Key)
	}
	for _, key := range keys {
		if !slices.ContainsFunc(key, func(column string) bool { return !strings.Contains(c.identity, row.New.text(column)) }) {
			count++
		}
	}
	return count
}

func (t *Table) generatesKey() bool {
	return !slices.ContainsFunc(t.NaturalKeys, func(key []string) bool { return slices.Equal(key, t.Key) })
}

// drawsID reports whether an insert has left a number to the server.
func (ch change) drawsID(column string) bool {
	number, err := strconv.ParseInt(string(ch.New[column]), 10, 64)
	if ch.Old != nil || err != nil || number < 1 {
		return false
	}
	isOmitted := !ch.Tokens.Has(column) && ch.Tokens.Has(ch.table.Columns...)
	return isOmitted || ch.Tokens.Has("nextval") || slices.Contains(ch.table.Key, column) && ch.table.generatesKey()
}

// drawsRank reports whether a change has stored an ID or the current time, which precedes its commit.
func (ch change) drawsRank(column string) bool {
	return ch.drawsID(column) || ch.New.hasTime(column) && ch.Old.text(column) != ch.New.text(column) && !ch.setsFutureTime(column)
}

// lockBatch is a call with the rows that one of its statements has written, in order, and the locks that it has got.
type lockBatch struct {
	call *Call
	keys []string
}

// lockBatches holds those of a run with more than one key.
type lockBatches struct{ all []lockBatch }

func (c *Call) checkBatch(changes []change) {
	own := lockBatch{call: c}
	for i := 1; i < len(changes); i++ {
		if a, b := changes[i-1], changes[i]; a.table == b.table && a.Statement == b.Statement {
			own.keys = append(own.keys, a.key, b.key)
		}
	}
	for _, e := range c.Effects {
		if e.Kind == evidence.Grant && !strings.HasPrefix(e.Key, leasePrefix) {
			own.keys = append(own.keys, strings.TrimPrefix(e.Key, rowPrefix))
		}
	}
	own.keys = slices.Compact(own.keys)
	if c.skipsLocked() {
		Seamless.CheckIf(len(own.keys) > 1 && !c.isLocked(), c.Use(), dividedBatch)
		return
	}
	batches := sim.PerRun[lockBatches](c.client.Process().World())
	Seamless.CheckIf(slices.ContainsFunc(batches.all, own.mayDeadlock), c.Use(), batchDeadlock)
	if len(own.keys) > 1 {
		batches.all = append(batches.all, own)
	}
}

func (b lockBatch) mayDeadlock(earlier lockBatch) bool {
	c, rival := b.call, earlier.call
	if !c.mayMeet(rival) || len(b.keys) < 2 && !c.Tokens.Has("insert") {
		return false
	}
	shared := b.sharedWith(earlier)
	switch inserts := c.Tokens.Has("insert") && rival.Tokens.Has("insert"); {
	case len(c.Tokens.Order()) > 0 && slices.Equal(c.Tokens.Order(), rival.Tokens.Order()):
		return false
	case len(shared) < 2: // The rows that an insert has skipped or collided with are not reported.
		isRefused := c.Failed || c.Tokens.Has("nothing")
		return inserts && isRefused && c.identity != rival.identity && c.countNamed(earlier) > 1
	case inserts || !c.Tokens.LocksRows() && len(c.Tokens.Statements()) > 1:
		return !slices.Equal(shared, earlier.sharedWith(b))
	case strings.HasPrefix(shared[0], c.server.product.LockPrefix): // The server lists them sorted.
		return c.identity != rival.identity
	}
	return true // The plan and the places of the rows decide.
}

func (b lockBatch) sharedWith(other lockBatch) []string {
	isShared := map[string]bool{}
	for _, key := range other.keys {
		isShared[key] = true
	}
	return slices.DeleteFunc(slices.Clone(b.keys), func(key string) bool { return !isShared[key] })
}

// countNamed counts the rows of a batch whose unique keys are in the call's text.
func (c *Call) countNamed(b lockBatch) (count int) {
	for _, ch := range b.call.ownChanges() {
		if c.Tokens.Has(ch.table.Name) && c.repeatedKeys(ch.Report) > 0 {
			count++
		}
	}
	return count
}
