package mysql

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/protocol/sqldb"
)

// Rewind implements [sqldb.Instance].
func (db *instance) Rewind(undos []sqldb.Undo, _ time.Duration) error {
	db.observer.alone = true
	defer func() { db.observer.alone = false }()
	deletes := slices.ContainsFunc(undos, func(u sqldb.Undo) bool { return u.New == nil })
	for _, t := range db.tables {
		if t.Cascades && deletes {
			return fmt.Errorf("%w: a delete may have cascaded to the table %s", sqldb.ErrCannotUndo, t.Path)
		}
		// The observer checks no foreign keys, so the tables are independent.
		own := slices.DeleteFunc(slices.Clone(undos), func(u sqldb.Undo) bool { return u.Table != &t.Table })
		if len(own) == 0 {
			continue
		}
		drop, create := db.triggerScripts(t)
		if _, err := db.observer.query(strings.Join(append(drop, "DO 0"), ";\n")); err != nil {
			return err
		}
		failure := db.rewindTable(t, own)
		if _, err := db.observer.query(strings.Join(create, ";\n")); err != nil {
			return errors.Join(err, failure)
		}
		if failure != nil {
			return fmt.Errorf("%w in the table %s: %v", sqldb.ErrCannotUndo, t.Path, failure)
		}
	}
	return nil
}

func (db *instance) rewindTable(t *table, undos []sqldb.Undo) error {
	columns, err := db.observer.queryf("SELECT lower(column_name), data_type, extra FROM information_schema.columns "+
		"WHERE table_schema = %s AND table_name = %s AND generation_expression = '' ORDER BY ordinal_position",
		literal(t.Database), literal(t.Own))
	if err != nil {
		return err
	}
	var lostIDs []uint64
	for _, u := range undos {
		if err := db.undo(t, columns, u); err != nil {
			return err
		}
		for _, column := range columns {
			id, err := strconv.ParseUint(string(u.New[column[0]]), 10, 64)
			if err == nil && u.Old == nil && strings.Contains(column[2], "auto_increment") {
				lostIDs = append(lostIDs, id)
			}
		}
	}
	if len(lostIDs) > 0 { // A replica's counter follows the rows that it has got. The server keeps it above those that are left.
		_, err = db.observer.queryf("ALTER TABLE %s AUTO_INCREMENT = %d", t.fullName(), slices.Min(lostIDs))
	}
	return err
}

// undo takes back one change. Columns holds the name and the type of each of the table's.
func (db *instance) undo(t *table, columns [][]string, u sqldb.Undo) error {
	// Whole rows are compared, as they were reported, since a table may have no key.
	requireRow := func(row sqldb.Row) (where string, err error) {
		where = fmt.Sprintf("FROM %s WHERE CAST(CAST(%s AS char) AS json) = CAST(%s AS json) LIMIT 1",
			t.fullName(), t.asJSON(quote(t.Own)), literal(row.JSON()))
		found, err := db.observer.query("SELECT 1 " + where)
		if err == nil && len(found) == 0 {
			err = sqldb.ErrRowDiffers
		}
		return where, err
	}
	if u.New != nil {
		where, err := requireRow(u.New)
		if err != nil {
			return err
		}
		if _, err := db.observer.query("DELETE " + where); err != nil {
			return err
		}
	}
	if u.Old == nil {
		return nil
	}
	values := make([]string, len(columns))
	for i, column := range columns {
		values[i] = valueOf(u.Old[column[0]], column[1], slices.Contains(t.Bytes, column[0]))
	}
	if _, err := db.observer.queryf("INSERT INTO %s (%s) VALUES (%s)", t.fullName(), t.columnList(), strings.Join(values, ", ")); err != nil {
		return err
	}
	_, err := requireRow(u.Old)
	return err
}

// valueOf returns the expression for a value that [table.asJSON] has reported.
func valueOf(reported json.RawMessage, dataType string, binary bool) string {
	text := literal(string(reported))
	switch {
	case string(reported) == "null":
		return "NULL"
	case dataType == "json":
		return "CAST(" + text + " AS json)"
	case !strings.HasPrefix(string(reported), `"`):
		return string(reported)
	case binary: // It is "base64:type15:...".
		return "from_base64(substring_index(json_unquote(" + text + "), ':', -1))"
	}
	return "json_unquote(" + text + ")"
}

// SetNumber implements [sqldb.Instance].
func (db *instance) SetNumber(of *sqldb.Table, identity sqldb.Row, column string, value int) error {
	t := db.tableFor(of)
	return db.edit(t, fmt.Sprintf("UPDATE IGNORE %s SET %s = '%d' WHERE %s", t.fullName(), quote(column), value, t.matching(identity)))
}

// Remove implements [sqldb.Instance]. The table is rebuilt, since a deleted row could still be locked.
func (db *instance) Remove(of *sqldb.Table, identity sqldb.Row) error {
	t := db.tableFor(of)
	t.truncated = true // A rebuild clears the count of its writes too.
	return db.edit(t, fmt.Sprintf("DELETE FROM %s WHERE %s; ALTER TABLE %[1]s FORCE", t.fullName(), t.matching(identity)))
}

func (db *instance) tableFor(of *sqldb.Table) *table {
	return db.tables[slices.IndexFunc(db.tables, func(t *table) bool { return &t.Table == of })]
}

// matching returns the condition for the rows that have some values.
func (t *table) matching(values sqldb.Row) string {
	return fmt.Sprintf("json_contains(CAST(%s AS char), %s)", t.asJSON(quote(t.Own)), literal(values.JSON()))
}

// edit changes a table without the user's triggers.
func (db *instance) edit(t *table, statements string) error {
	db.observer.alone = true
	defer func() { db.observer.alone = false }()
	drop, create := db.triggerScripts(t)
	_, err := db.observer.query(strings.Join(slices.Concat(drop, []string{statements}, create), ";\n"))
	return err
}
