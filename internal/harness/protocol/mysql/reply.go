package mysql

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

// The server's error numbers.
const (
	errDeadlock    = 1213
	errInterrupted = 1317
)

var (
	errRowTimeout = &wire.Error{Code: 1205, State: "HY000", Message: "Lock wait timeout exceeded; try restarting transaction"}
	// tolerable holds the errors of class 42 that say that something exists, or that a lock's name is bad.
	tolerable = []int{1050, 1060, 1061, 1304, 3057}
)

// transaction follows which changes are committed. The server has no place for that which a rollback would reach.
type transaction struct {
	// open holds the XIDs of the changes whose fate is open, and statementBegins is the position of the current statement's first.
	open            []string
	statementBegins int
	committed       []string
	// changedTables holds the OID for each change of the current statement.
	changedTables []int64
	// savepoints holds positions in open.
	savepoints map[string]int
	// changes and ended count the session's changes and transactions.
	changes, ended int
	// insertID is the result of LAST_INSERT_ID() at the latest change, and updated means that this was no insert.
	insertID uint64
	updated  bool
	// named and namedBefore hold its named locks after this turn and the one before.
	named, namedBefore []string
}

func (d *driver) Commits() (xids []string, err error) {
	xids, d.committed = d.committed, nil
	return xids, nil
}

func (d *driver) takeNotes(notes []byte) error {
	guarded := len(notes) > 0 && dialect.GuardsAssignments(d.command().sql)
	for decoder := json.NewDecoder(bytes.NewReader(notes)); decoder.More(); {
		var note struct {
			sqldb.Report
			// InsertID is nil for a read.
			InsertID *uint64
			// StatementDeadline is set in a note that is about no row.
			StatementDeadline *time.Duration
		}
		if err := decoder.Decode(&note); err != nil {
			return err
		}
		switch {
		case note.StatementDeadline != nil:
			d.statementDeadline = *note.StatementDeadline
			d.Current().HasTimeout = d.Current().HasTimeout || d.statementDeadline != stepped.Never
		case note.InsertID == nil && isFiller(note.Old):
		case note.InsertID == nil, guarded && isSameRow(note.Old, note.New):
			d.NoteRead(note.Report)
		default:
			d.changes++
			d.changedTables = append(d.changedTables, note.Table)
			note.XID = strconv.Itoa(d.changes)
			d.open, d.insertID, d.updated = append(d.open, note.XID), *note.InsertID, note.Old != nil
			d.checkWidths(note.Report)
			d.noteReplacement(note.Report)
			d.capacity.changes = append(d.capacity.changes, note.Report)
			d.NoteChange(note.Report)
		}
	}
	return nil
}

func isSameRow(a, b sqldb.Row) bool {
	return maps.EqualFunc(a, b, func(a, b json.RawMessage) bool { return bytes.Equal(a, b) })
}

// isFiller reports whether a row is the one of nulls that an outer join makes up.
func isFiller(row sqldb.Row) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(row)), func(value json.RawMessage) bool { return string(value) != "null" })
}

// filterReply undoes what observing has done to a reply. Ready means that the output ends the current call.
func (d *driver) filterReply(raw []byte) (data []byte, ready bool, err error) {
	c := d.Current()
	d.partial = append(d.partial, raw...)
	var rows []wire.Packet // They are held back until the end of their result, if that is to be reversed.
	for p, rest, ok := wire.Next(d.partial); ok; p, rest, ok = wire.Next(rest) {
		d.partial = rest
		earlierRows := d.reply.RowCount
		isOK := d.reply.Take(p)
		if isOK && d.replacements.unchanged > 0 {
			d.reply.Affected -= d.replacements.unchanged
			p = wire.WithAffected(p, d.reply.Affected)
		}
		switch {
		case d.reply.RowCount > earlierRows && c.ReversesRows():
			rows = append(rows, p)
			continue
		case isOK && len(d.open) > d.statementBegins && dialect.SetsInsertID(c.Tokens): // A trigger hides this from the client.
			p = wire.WithInsertID(p, d.insertID, d.updated)
		case d.timedOut && d.reply.Err != nil && d.reply.Err.Code == errInterrupted:
			d.reply.Err, p = errRowTimeout, errRowTimeout.Packet(p.Sequence)
		}
		data, rows = append(appendReversed(data, rows), p.Bytes()...), nil
	}
	data = appendReversed(data, rows)
	if d.reply.Done && c.Played == nil {
		c.Unsorted = d.reply.HasResult && c.LeavesOrderOpen()
		d.summarize(c)
		err = d.settle(c)
		d.checkSchema(c)
		d.checkDeployment(c)
	}
	return data, d.reply.Done, err
}

// appendReversed keeps the sequence numbers in order, since clients check them.
func appendReversed(data []byte, rows []wire.Packet) []byte {
	for i, p := range rows {
		p.Body = rows[len(rows)-1-i].Body
		data = append(data, p.Bytes()...)
	}
	return data
}

// summarize keeps the error, or else the first row, or else the number of rows.
func (d *driver) summarize(c *sqldb.Call) {
	switch r, x := &d.reply, d.command(); {
	case r.Err != nil:
		c.BadValue = strings.HasPrefix(r.Err.State, sqldb.ClassBadValue)
		if c.Fail(r.Err.Message); strings.HasPrefix(r.Err.State, "42") && !slices.Contains(tolerable, r.Err.Code) {
			d.Refused(evidence.InvalidStatement + r.Err.Message)
		}
	case x.code == wire.Prepare:
		x.statements[r.ID] = &wire.Statement{SQL: x.sql, Parameters: int(r.Parameters), Streamed: map[int]string{}}
	case len(r.Rows) > 0:
		c.ReturnRow(r.Rows[0])
		c.ResultRows, c.HasLongValues = r.RowCount, r.HasLongValues
	case r.Status&wire.CursorExists != 0:
		c.Reply, c.ReturnedRows = "a cursor", true
	case r.HasResult:
		c.Reply = "no rows"
	case c.Tokens.Has("insert", "update", "delete", "replace"):
		c.Reply = fmt.Sprintf("OK, %d affected", r.Affected)
	}
}

// settle decides the fate of changes at the end of a call.
func (d *driver) settle(c *sqldb.Call) error {
	r, wasOpen := &d.reply, d.InTransaction
	if r.HasStatus {
		d.InTransaction = r.Status&wire.InTransaction != 0
	}
	statements := c.Tokens.Statements()
	undoes := r.Err != nil || c.Tokens.Has("rollback")
	hidden := len(statements) > 1 && undoes || c.Tokens.Has("call") && (undoes || d.db.rollsBackInside)
	if hidden && len(d.open) > d.statementBegins {
		d.Unsupported("a failure or a ROLLBACK inside a procedure, or among several statements in one call, in MySQL")
	}
	switch {
	case r.Err != nil && r.Err.Code == errDeadlock, d.command().code == wire.ResetConnection:
		d.open, d.InTransaction = nil, false
	case r.Err != nil:
		d.open = d.open[:d.statementBegins]
	default:
		for _, statement := range statements {
			if err := d.follow(statement); err != nil {
				return err
			}
		}
	}
	if !d.InTransaction && (wasOpen || len(d.open) > 0 || r.Affected > 0) {
		d.commit()
	}
	mayCommit := func(s sqltext.Tokens) bool {
		return s[:1].Has("call", "commit", "begin", "start", "create", "alter", "drop")
	}
	if len(d.open) > 0 && !c.Rejected && slices.ContainsFunc(statements, mayCommit) {
		return d.findInnerCommit(c)
	}
	return nil
}

// findInnerCommit is for a call that may have committed although its reply does not say so: it has gone on to another
// transaction, or is DDL that has failed. A transaction with changes has locks on their tables.
func (d *driver) findInnerCommit(c *sqldb.Call) error {
	locks, err := d.db.observer.query("SELECT 1 FROM performance_schema.data_locks " +
		"WHERE lock_type = 'TABLE' AND lock_mode IN ('IX', 'X') AND thread_id = " + d.thread)
	if err != nil {
		return err
	}
	if len(locks) == 0 {
		d.commit()
	} else {
		behaviours.CheckIf(c.Tokens.Has(d.db.committing...), c.UseOfServer(), innerCommit)
	}
	return nil
}

func (d *driver) commit() {
	d.committed, d.open, d.savepoints = append(d.committed, d.open...), nil, nil
	d.ended++
	d.db.commits++
}

// follow notes what a successful statement does to the transaction and the schema.
func (d *driver) follow(statement sqltext.Tokens) error {
	switch verb, last := statement[:1], statement[len(statement)-1]; {
	case verb.Has("savepoint"):
		if d.savepoints == nil {
			d.savepoints = map[string]int{}
		}
		d.savepoints[last] = len(d.open)
	case verb.Has("rollback") && statement.Has("to"):
		d.open = d.open[:min(d.savepoints[last], len(d.open))]
	case verb.Has("rollback"):
		d.open = nil
		d.ended++
	case verb.Has("begin", "start", "commit", "lock") && len(d.open) == d.statementBegins: // Each ends a transaction that is open.
		d.commit()
	case verb.Has("use"):
		d.database = d.db.databaseNamed(last)
		d.wanted = d.database
	case verb.Has("truncate"):
		d.db.commits++
		return d.noteTruncate(statement)
	case verb.Has("create", "alter", "drop", "rename") && !statement.Has("temporary"):
		// IF EXISTS and IF NOT EXISTS warn when there is nothing to do.
		if !statement.Has("exists") || d.reply.Warnings == 0 {
			d.db.schemaChanges++
			d.Refused(strings.ToUpper(verb[0]) + " during a run in MySQL (move it to the schema file or to --setup)")
		}
	}
	return nil
}
