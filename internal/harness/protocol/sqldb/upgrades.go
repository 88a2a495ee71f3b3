package sqldb

import (
	"slices"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the calls that have a shared lock on a row before they change it. If two of them get the shared lock on a real
// server, each waits for the other. InnoDB takes one for a foreign key, for what a write reads, and for a duplicate that it ignores.

func (c *Call) upgradesLock(t *tableWrites) bool {
	if c.Failed || !t.hasRival(c, mark{kind: replacedAny}) {
		return false
	}
	hasSharingTrigger := func(owner *Table) bool { return t.sharers.Has(owner.Name) }
	shares := sharesBeforeWrite(c.Tokens, t.Table) || c.Tokens.Sources().Has(t.sharers...) ||
		c.verb() == "CALL" && c.Tokens.Has(t.sharers...) || slices.ContainsFunc(c.changedTables, hasSharingTrigger)
	isChild := func(other *Table) bool {
		return slices.ContainsFunc(other.ForeignKeys, func(key ForeignKey) bool { return key.Parent == t.Name })
	}
	if !shares && !slices.ContainsFunc(c.changedTables, isChild) {
		return false
	}
	for i, ch := range c.changed {
		if ch.table != t.Table || ch.Old == nil || c.ownsBefore(i) {
			continue
		}
		if shares || slices.ContainsFunc(c.changed[:i], func(child change) bool { return child.refersTo(ch.Report) }) {
			return true
		}
	}
	return false
}

// ownsBefore reports whether the transaction has changed the row of one of the call's changes already.
func (c *Call) ownsBefore(i int) bool {
	isSame := func(ch change) bool { return ch.key == c.changed[i].key }
	hasChanged := func(earlier *Call) bool { return earlier != c && slices.ContainsFunc(earlier.changed, isSame) }
	return slices.ContainsFunc(c.changed[:i], isSame) || slices.ContainsFunc(c.transaction, hasChanged)
}

// refersTo reports whether the change has made a foreign key point to a row.
func (ch change) refersTo(parent Report) bool {
	return ch.New != nil && slices.ContainsFunc(ch.table.ForeignKeys, func(key ForeignKey) bool {
		value := ch.New.join(key.Columns)
		return key.Parent == parent.table.Name && value == parent.Old.join(key.Targets) && value != ch.Old.join(key.Columns)
	})
}

// sharesBeforeWrite reports whether some statements take shared locks in a table, unless that comes after a FOR UPDATE on it,
// or after all their writes to it.
func sharesBeforeWrite(body sqltext.Tokens, t *Table) bool {
	statements := body.Statements()
	writes := func(s sqltext.Tokens) bool { return s.Targets().Has(t.Name) }
	for i, s := range statements {
		reads := s.Sources().Has(t.Name) || s.Sources().Has(t.readers...)
		switch {
		case reads && s.LocksRows() && !s.Has("share"):
			return false
		case reads && (s.Has("share") || len(s.Targets()) > 0), writes(s) && s.Has("ignore") && !s.Has("update", "delete"):
			return slices.ContainsFunc(statements[i:], writes) || !slices.ContainsFunc(statements[:i], writes)
		}
	}
	return false
}

func linkSharers(t *Table, definitions []Definition, callersOf map[string][]Definition) {
	for _, d := range definitions {
		if d.Body.Has(t.Name) && sharesBeforeWrite(d.Body, t) {
			t.sharers = append(t.sharers, withCallers(d.Name, callersOf)...)
		}
	}
}
