package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/sqldb"
)

// sequenceState is the result of the statement "sequences" at some true time.
type sequenceState struct {
	at       time.Duration
	advanced [][]string
}

// noteSequences keeps the values of the sequences, if a failover may go back to them. No trigger reports a draw.
func (d *driver) noteSequences() error {
	if !d.db.hasSequences || !d.HasStandby() || len(d.Current().Tokens) == 0 {
		return nil
	}
	advanced, err := d.db.query("EXECUTE sequences")
	c, before := d.Current(), d.db.advancedSequences()
	for _, sequence := range advanced {
		isNew := !slices.ContainsFunc(before, func(old []string) bool { return slices.Equal(old, sequence) })
		if name, value := sequence[0], sequence[1]; isNew && c.Token.Value == "" && slices.Contains(strings.Split(c.Reply, ", "), value) {
			c.Token = evidence.Token{Counter: name, Value: value}
		}
	}
	d.db.sequenceStates = append(d.db.sequenceStates, sequenceState{d.Now(), advanced})
	return err
}

// advancedSequences returns the name and value of each sequence that had left its initial value at the last note.
func (db *instance) advancedSequences() [][]string {
	if len(db.sequenceStates) == 0 {
		return nil
	}
	return db.sequenceStates[len(db.sequenceStates)-1].advanced
}

// Rewind implements [sqldb.Instance]. The observer fires no trigger, and the changes of triggers and cascades have their own reports.
func (db *instance) Rewind(undos []sqldb.Undo, to time.Duration) error {
	for _, u := range undos {
		if err := db.undo(u); err != nil {
			return fmt.Errorf("%w in the table %s: %v", sqldb.ErrCannotUndo, u.Table.Path, err)
		}
	}
	// Restart has made the sequences skip. One repeats a value only if its record is lost too, as it is here with any lost draw.
	latest := db.advancedSequences()
	db.sequenceStates = slices.DeleteFunc(db.sequenceStates, func(s sequenceState) bool { return s.at > to })
	replicated := map[string]string{}
	for _, sequence := range db.advancedSequences() {
		replicated[sequence[0]] = sequence[1]
	}
	script := ""
	for _, sequence := range latest {
		switch name, value := literal(sequence[0]), replicated[sequence[0]]; value {
		case sequence[1]:
		case "", "NULL":
			script += "SELECT setval(id, coalesce(last, start), last IS NOT NULL) FROM locksim.sequences WHERE id::text = " + name + ";"
		default:
			script += fmt.Sprintf("SELECT setval(%s, %s);", name, value)
		}
	}
	clear(db.drawn)
	_, err := db.query(script)
	return err
}

func (db *instance) undo(u sqldb.Undo) error {
	record := func(r sqldb.Row) string {
		return fmt.Sprintf("json_populate_record(NULL::%s, %s)", u.Table.Path, literal(r.JSON()))
	}
	if u.New != nil {
		// Whole rows are compared, since a table may have no key, and as text, since a type may have no equality.
		deleted, err := db.query(fmt.Sprintf("DELETE FROM %s WHERE (tableoid, ctid) = "+
			"(SELECT tableoid, ctid FROM %[1]s t WHERE (t.*)::text = %s::text LIMIT 1) RETURNING 1", u.Table.Path, record(u.New)))
		if err != nil {
			return err
		}
		if len(deleted) == 0 {
			return sqldb.ErrRowDiffers
		}
	}
	if u.Old == nil {
		return nil
	}
	columns := make([]string, len(u.Table.Columns))
	for i, column := range u.Table.Columns {
		columns[i] = quotedName(column)
	}
	list := strings.Join(columns, ", ")
	_, err := db.query(fmt.Sprintf("INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %[2]s FROM %s", u.Table.Path, list, record(u.Old)))
	return err
}

// SetNumber implements [sqldb.Instance].
func (db *instance) SetNumber(t *sqldb.Table, identity sqldb.Row, column string, value int) error {
	db.written[strconv.FormatInt(t.OID, 10)] = true
	update := fmt.Sprintf("UPDATE %s t SET %s = '%d' WHERE to_jsonb(t.*) @> %s", t.Path, quotedName(column), value, literal(identity.JSON()))
	_, err := db.query("DO " + literal("BEGIN "+update+"; EXCEPTION WHEN integrity_constraint_violation OR data_exception THEN NULL; END"))
	return err
}

func quotedName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func literal(text string) string {
	return "E'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}

// SkipIDs implements [sqldb.Skipping].
func (db *instance) SkipIDs(keepFirst bool) error {
	if !db.hasSequences {
		return nil
	}
	// A sequence stays at a multiple until its next draw.
	_, err := db.query(fmt.Sprintf(`SELECT setval(id, (value / %[1]d + 1) * %[1]d)
		FROM locksim.sequences, pg_sequence_last_value(id) drawn, coalesce(drawn, start) value
		WHERE (drawn IS DISTINCT FROM last OR NOT %[2]t) AND value %% %[1]d <> 0 AND value > 0
		AND value + %[1]d < (SELECT seqmax FROM pg_sequence WHERE seqrelid = id)`, protocol.SkippedIDs, keepFirst))
	return err
}

// EmptyUnlogged implements [sqldb.Unlogging].
func (db *instance) EmptyUnlogged() (emptied []*sqldb.Table, err error) {
	rows, err := db.query("SELECT id, oid FROM locksim.tables JOIN pg_class ON oid = id WHERE relpersistence = 'u' AND stores_rows")
	if err != nil {
		return nil, err
	}
	script := "SELECT setval(id, start, false) FROM locksim.sequences JOIN pg_class ON oid = id WHERE relpersistence = 'u';"
	for _, row := range rows {
		path, oid := row[0], row[1]
		script += "DELETE FROM ONLY " + path + ";"
		db.written[oid] = true
		if i := slices.IndexFunc(db.tables, func(t *sqldb.Table) bool { return t.Path == path }); i >= 0 {
			emptied = append(emptied, db.tables[i])
		}
	}
	_, err = db.query(script)
	return emptied, err
}

// loggedAhead is SEQ_LOG_VALS: how many values beyond the current one a sequence's record in the WAL covers.
const loggedAhead = 32

// Restart implements [sqldb.Restartable]. Recovery continues each sequence from its record. That includes an unused one,
// since the schema stands for a database that has been in use.
func (db *instance) Restart() error {
	if !db.hasSequences {
		return nil
	}
	_, err := db.query(fmt.Sprintf(`SELECT setval(id, logged::bigint) FROM locksim.sequences JOIN pg_sequence ON seqrelid = id,
		LATERAL (SELECT coalesce(pg_sequence_last_value(id), start) + %d * seqincrement::numeric AS logged) l
		WHERE logged > seqmin AND logged < seqmax`, loggedAhead))
	return err
}

// Remove implements [sqldb.Instance].
func (db *instance) Remove(t *sqldb.Table, identity sqldb.Row) error {
	db.written[strconv.FormatInt(t.OID, 10)] = true
	_, err := db.query(fmt.Sprintf("DELETE FROM %s t WHERE to_jsonb(t.*) @> %s", t.Path, literal(identity.JSON())))
	return err
}
