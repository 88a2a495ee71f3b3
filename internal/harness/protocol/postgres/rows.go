package postgres

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/postgres/sqltext"
)

// table is a table of the user's schema.
type table struct {
	OID int64
	// Path is the name in SQL, with quotes and a schema where they are needed.
	Name, Path string
	// Key holds the columns of the primary key, or else of a unique index.
	Columns, Key []string
	// NaturalKey holds the columns of the first unique key that the server does not generate.
	NaturalKey []string
}

// row holds a row's values by column. It is nil for a row that does not exist.
type row map[string]json.RawMessage

// text returns a value without its quotes.
func (r row) text(column string) string { return strings.Trim(string(r[column]), `"`) }

func (r row) join(columns []string) string {
	values := make([]string, len(columns))
	for i, column := range columns {
		values[i] = r.text(column)
	}
	return strings.Join(values, ",")
}

// keyOf names a row. The rows of a table without a key share one name.
func (t *table) keyOf(r row) string {
	if len(t.Key) == 0 {
		return t.Path
	}
	return t.Path + "/" + r.join(t.Key)
}

// rowReport is a notice from observe.sql. A read has only Table and Old.
type rowReport struct {
	Table    int64
	Old, New row
	// XID is the subtransaction, and Context the stack of functions, of a change.
	XID, Context string

	table *table
	key   string
}

func (s *server) decodeReport(text string) (report rowReport) {
	s.must(json.Unmarshal([]byte(text), &report))
	report.table = s.db.tables[slices.IndexFunc(s.db.tables, func(t *table) bool { return t.OID == report.Table })]
	if report.key = report.table.keyOf(report.Old); report.Old == nil {
		report.key = report.table.keyOf(report.New)
	}
	return report
}

// change is an insert, update or delete of a row. It counts once it is committed.
type change struct {
	rowReport
	call *call
	// tokens is the statement that made it, which may be inside a function.
	tokens sqltext.Tokens
	// wall is the server's clock when it was made.
	wall   time.Duration
	writes []evidence.Effect
}

var innermostStatement = regexp.MustCompile(`(?s)SQL statement "(.*?)"\nPL/pgSQL`)

func (s *server) newChange(x *session, report rowReport) change {
	c := x.current
	s.written[c.Shape] = report.table
	ch := change{rowReport: report, call: c, tokens: c.tokens, wall: s.wall()}
	if match := innermostStatement.FindStringSubmatch(report.Context); match != nil {
		ch.tokens = sqltext.Split(match[1])
	}
	for _, column := range ch.table.Columns {
		if ch.sets(column) {
			ch.writes = append(ch.writes, s.known.writeOf(ch, column, x.uncommitted))
		}
	}
	return ch
}

// sets reports whether a change writes a column. Comparing values is not enough:
// in a lost update, both clients often write the same value.
func (ch change) sets(column string) bool {
	if ch.Old == nil || ch.New == nil || ch.Old.text(column) != ch.New.text(column) {
		return true
	}
	assigned, _ := ch.tokens.Assigns(column)
	hidden := !ch.tokens.Has("set")
	return (assigned || hidden) && !slices.Contains(ch.table.Key, column)
}

// checks reports whether a change depends on the value of a column, other than to find its row.
func (ch change) checks(column string) bool {
	return ch.tokens.Checks(column) && !slices.Contains(ch.table.Key, column)
}

// noteReads records what a finished call has shown its client.
func (s *server) noteReads(c *call) {
	s.known.learnFromReads(c)
	if c.changedRows {
		return // Its effects come with the commit. A rollback must not look like a refusal.
	}
	for _, read := range c.reads {
		c.touch(read.key)
	}
	for _, t := range s.db.tables {
		if len(c.reads) == 0 && c.tokens.Has(t.Name) {
			c.touch(t.Path)
		}
	}
	// A write through a view or a function names no table when it is refused.
	if t := s.written[c.Shape]; t != nil {
		c.touch(t.Path)
	}
}

// observeCommits reports the changes that a session's turn has committed. A
// write belongs to its statement, and a lease changes hands with the commit.
func (s *server) observeCommits(x *session, ready bool) {
	if len(x.uncommitted) == 0 {
		return
	}
	commits := slices.Concat(s.query("EXECUTE commits")...)
	var open []change
	for _, ch := range x.uncommitted {
		if slices.Contains(commits, ch.XID) {
			s.commit(x, ch)
		} else if !ready || x.inTransaction {
			open = append(open, ch)
		}
	}
	x.uncommitted = open
}

func (s *server) commit(x *session, ch change) {
	by := x.current
	s.changeLease(by, ch)
	s.changes = append(s.changes, committed{ch, by, len(x.locks) > 0})
	if lease := s.layoutOf(by, ch.table); lease != nil && !lease.Transient && slices.Contains(by.Keys, lease.keyOf(ch.rowReport)) {
		for _, lock := range x.locks {
			lock.claim.Auxiliary = lock.claim.Auxiliary || lock.claim.Key == rowPrefix+ch.key
		}
	}
	ch.writes = slices.DeleteFunc(ch.writes, func(write evidence.Effect) bool { return s.isUpkeep(by, ch, write) })
	for _, write := range ch.writes {
		ch.call.addEffect(write)
		s.lastWrite = ch.call.Request
	}
	s.known.learnFromCommit(ch, s.now())
	if ch.call != by {
		by.touch(ch.key)
		ch.call.client.Committed(ch.call.Request)
	}
}
