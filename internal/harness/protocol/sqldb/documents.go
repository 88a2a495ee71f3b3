package sqldb

import (
	"slices"

	"locksim/history"
)

// A document store is a product too, if it translates its commands into SQL's tokens. This file has what it needs besides.

// Reloadable is an [Instance] that can take another schema, which is cheaper than starting a server.
type Reloadable interface {
	// Load replaces the initial data. The instance has no sessions.
	Load(schema string) error
}

// Restartable is an [Instance] with state that outlives a connection, but not the server's process.
type Restartable interface {
	// Restart discards that state. All sessions have ended.
	Restart() error
}

// Uncommitted holds the changes of a transaction that is not bound to a connection.
type Uncommitted struct{ changes []change }

// Resume gives the session a transaction's changes, so that the current call can add to them or commit them.
func (x *Session) Resume(u *Uncommitted) { x.uncommitted, u.changes = u.changes, nil }

// Suspend takes them back.
func (x *Session) Suspend(u *Uncommitted) { u.changes, x.uncommitted = x.uncommitted, nil }

// NoteExpiry reports a row that the server has deleted by itself, because of [Table.Swept].
func (x *Session) NoteExpiry(report Report) {
	s, report := x.server, x.locate(report)
	lease := s.layoutOf(x.current, report.table)
	if lease == nil {
		return
	}
	if claim := s.leases[lease.keyOf(report)]; claim != nil && !claim.Ended.Happened() {
		s.lose(claim, history.FreedExpired)
	}
}

// NoteMigration reports a change of the schema that later runs had better begin with, although it can be undone.
func (x *Session) NoteMigration() { x.server.machine.Built.Refused = true }

// NoteUniqueIndex reports that a table has got one, during whose build others can insert.
func (x *Session) NoteUniqueIndex(t *Table) {
	if built := &x.server.machine.Built; !slices.Contains(built.Constrained, t.Path) {
		built.Constrained = append(built.Constrained, t.Path)
	}
}

// Observed reports whether reads and changes are to be reported, which they are not in a building run.
func (x *Session) Observed() bool { return !x.server.Building }
