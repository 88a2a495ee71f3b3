package mysql

import (
	"regexp"
	"slices"

	"locksim/internal/harness/protocol/sqldb"
)

// REPLACE counts an old row and its successor as two. But if nothing can see the deletion, a real server updates the row instead, and
// counts it once if it stays as it is. The observer's triggers can see it, so this file works out what they add to the count.

// replacements follows the changes of a session's calls.
type replacements struct {
	// last is the latest change of the current call.
	last sqldb.Report
	// unchanged counts the rows that the current call has replaced with themselves, and unchangedBefore those of the one before.
	unchanged, unchangedBefore uint64
}

func (d *driver) noteReplacement(change sqldb.Report) {
	r := &d.replacements
	restores := r.last.New == nil && change.Old == nil && r.last.Table == change.Table && isSameRow(r.last.Old, change.New)
	if restores && d.db.replacesInPlace(d.db.tables[change.Table]) {
		r.unchanged++
	}
	r.last = change
}

var onDelete = regexp.MustCompile(`(?i)\b(BEFORE|AFTER)\s+DELETE\s+ON\b`)

// replacesInPlace reports whether an unobserved REPLACE would keep an identical row. With two unique keys, the first deletes it.
func (db *instance) replacesInPlace(t *table) bool {
	refers := func(child *table) bool {
		return slices.ContainsFunc(child.ForeignKeys, func(key sqldb.ForeignKey) bool { return key.Parent == t.Name })
	}
	seesDeletion := func(x trigger) bool { return onDelete.MatchString(x.creation) }
	hasOneKey := len(t.UniqueKeys)+len(t.LooseKeys) == 1
	return hasOneKey && !slices.ContainsFunc(db.tables, refers) && !slices.ContainsFunc(t.triggers, seesDeletion)
}

func isOneReplace(c *sqldb.Call) bool {
	statements := c.Tokens.Statements()
	return len(statements) == 1 && statements[0][0] == "replace"
}

// checkReplacements reports a count that may be used where it cannot be corrected: inside the server.
func (d *driver) checkReplacements(c *sqldb.Call) {
	isHidden := d.replacements.unchanged > 0 && !isOneReplace(c) && c.Tokens.Has("replace", "call")
	behaviours.CheckIf(isHidden || d.replacements.unchangedBefore > 0 && c.Tokens.Has("row_count"), c.Use(), replacedCount)
}
