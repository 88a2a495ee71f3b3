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
	// deleted holds, by table, the row that the current call's latest change there has deleted. Triggers may write to others in between.
	deleted map[int64]sqldb.Row
	// unchanged counts the rows that the current call's own REPLACE has replaced with themselves, and unchangedBefore those of the
	// call before.
	unchanged, unchangedBefore uint64
}

// noteReplacement counts a row that takes the place of an identical one. A count inside the server cannot be corrected, and is reported.
func (d *driver) noteReplacement(change sqldb.Report) {
	r, c, t := &d.replacements, d.Current(), d.db.tables[change.Table]
	if change.New == nil {
		if r.deleted == nil {
			r.deleted = map[int64]sqldb.Row{}
		}
		r.deleted[change.Table] = change.Old
		return
	}
	old := r.deleted[change.Table]
	delete(r.deleted, change.Table)
	if change.Old != nil || !isSameRow(old, change.New) || !d.db.replacesInPlace(t) {
		return
	}
	if statements := c.Tokens.Statements(); len(statements) == 1 && c.Tokens[0] == "replace" && c.Tokens.Targets().Has(t.Name) {
		r.unchanged++
	} else {
		behaviours.Check(c.Use(), replacedCount)
	}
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
