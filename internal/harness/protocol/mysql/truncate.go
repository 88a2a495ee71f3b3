package mysql

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// noteTruncate reports the rows that a TRUNCATE has removed, since it fires no trigger. They are worked out from the
// initial rows and the run's changes: to read them beforehand, the observer might have to wait for the table.
func (d *driver) noteTruncate(statement sqltext.Tokens) error {
	name, database := statement[len(statement)-1], ""
	if len(statement) > 3 && statement[len(statement)-2] == "." {
		database = d.db.databaseNamed(statement[len(statement)-3])
	}
	i := slices.IndexFunc(d.db.tables, func(t *table) bool {
		return t.Database == cmp.Or(database, d.database) && strings.EqualFold(t.Own, name)
	})
	if i < 0 { // It is a temporary table, or nothing is observed.
		return nil
	}
	t := d.db.tables[i]
	t.truncated = true
	initial, err := d.db.initialRows(t)
	for _, row := range d.RowsOf(&t.Table, initial) {
		d.changes++
		xid := strconv.Itoa(d.changes)
		d.open = append(d.open, xid)
		d.NoteChange(sqldb.Report{Table: t.OID, Old: row, XID: xid})
	}
	return err
}

func (db *instance) initialRows(t *table) ([]sqldb.Row, error) {
	if !t.hasRows {
		return nil, nil
	}
	found, err := db.observer.queryf("SELECT %s FROM locksim.saved_%d t", t.asJSON("t"), t.OID)
	rows := make([]sqldb.Row, len(found))
	for i := range found {
		err = cmp.Or(err, json.Unmarshal([]byte(found[i][0]), &rows[i]))
	}
	return rows, err
}
