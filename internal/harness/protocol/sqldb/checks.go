package sqldb

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the writes that depend on another table. On a real server a rival can change that table between the check
// and the commit. It matters only if some copy writes to that table, which may show later or in another operation.

// Checks declares them for every SQL database.
var Checks = &declared.List{
	Title: "check inside a write",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: "a change to * while a write to * checks it",
			Reason: oneStep + "; lock the rows that it checks, or to test it, wrap it in a transaction"},
		{Support: declared.Listed, Names: "a change to * while a holder's write to * checks it",
			Reason: oneStep + " once the lock is lost; check with FOR SHARE",
			Faults: []string{"pause", "suspend", "partition", "together"}, Assumption: "no rival comes between a statement's check and its write"},
		{Support: declared.Listed, Names: holdersCompound,
			Reason: oneStep + " once the lock is lost; add a unique index, or put the condition on the row that it writes",
			Faults: evidence.Overlaps, Assumption: "no rival comes between a statement's check and its write"},
		{Support: declared.Untested, Names: "phantom rows in *",
			Reason: oneStep + ", and its row locks need not cover the rows that it counts or finds absent; to test it, wrap it in a transaction"},
		{Support: declared.Untested, Names: laterTransactions,
			Reason: "a rival comes in only up to its first commit; send each transaction by itself"},
	},
}

const (
	holdersCompound   = "a race between the check and the write of a holder's statement"
	oneStep           = "the statement is one step here, but a real server can let a rival in before its commit"
	laterTransactions = "races between the transactions of one request"
)

// Definition is what the use of a name may execute.
type Definition struct {
	Name string
	Body sqltext.Tokens
	// Zoned is like [Call.Zoned].
	Zoned sqltext.Tokens
}

// LinkChecks tells each table what reads it unseen. Wrappers are the views and routines. Triggers are all that a write
// executes, under the name of its table.
func LinkChecks(tables []*Table, wrappers, triggers []Definition) {
	readersOf, triggersOf := bySource(wrappers), bySource(triggers)
	for _, t := range tables {
		names := withCallers(t.Name, readersOf)
		for _, name := range names {
			for _, trigger := range triggersOf[name] {
				for _, owner := range tables {
					if owner.Name == trigger.Name && (owner == t || !trigger.Body.LocksRows()) {
						owner.consults = append(owner.consults, t)
					}
				}
			}
		}
		t.readers = names[1:]
		linkClocks(t, wrappers, triggers, readersOf)
		linkSharers(t, slices.Concat(wrappers, triggers), readersOf)
		t.readsRunningClock = slices.ContainsFunc(triggers, func(d Definition) bool { return d.Name == t.Name && d.Body.Has(runningClock) })
	}
	linkLockers(tables, wrappers, readersOf)
}

// withCallers returns a name, and then those of all definitions that lead to it.
func withCallers(name string, callersOf map[string][]Definition) []string {
	names := []string{name}
	for i := 0; i < len(names); i++ {
		for _, caller := range callersOf[names[i]] {
			if !slices.Contains(names, caller.Name) {
				names = append(names, caller.Name)
			}
		}
	}
	return names
}

func bySource(definitions []Definition) map[string][]Definition {
	index := map[string][]Definition{}
	for _, d := range definitions {
		for _, source := range d.Body.Sources() {
			index[source] = append(index[source], d)
		}
	}
	return index
}

// sources returns what the call's writing statements read without locking it.
func (c *Call) sources() sqltext.Tokens {
	if c.consulted == nil {
		c.consulted = sqltext.Tokens{}
		for _, s := range c.Tokens.Statements() {
			if len(s.Targets()) > 0 && !s.LocksRows() {
				c.consulted = append(c.consulted, s.Sources()...)
			}
		}
	}
	return c.consulted
}

// foreignChecks is the state of a run.
type foreignChecks struct {
	// targets holds the names that a copy has tried to write to, and unrivalled the checks of other tables.
	targets    sqltext.Tokens
	unrivalled []foreignCheck
}

type foreignCheck struct {
	call             *Call
	written, checked *Table
}

// noteForeignChecks is for a change that a call commits. If that is a later one, a rival can come between them here too.
func (s *Server) noteForeignChecks(ch change, by *Call) {
	if ch.table.Schemaless || by.client.Role() != protocol.Subject {
		return
	}
	// A rival gets in at a seam, but no lease is made to expire there.
	if ch.call == by && (len(by.seams) == 0 || by.isLocked()) {
		for _, t := range s.db.Tables() {
			reads := by.sources().Has(t.Name) || by.sources().Has(t.readers...) || slices.Contains(ch.table.consults, t)
			if k := (foreignCheck{by, ch.table, t}); reads && t != ch.table && !slices.Contains(s.unrivalled, k) {
				s.unrivalled = append(s.unrivalled, k)
			}
		}
	}
	s.noteWrites(by, ch.table.Name)
}

func (c *Call) isLocked() bool { return c.Hold != nil && !c.Hold.Shared }

// noteHoldersCheck reports a write whose check of its own table only a lock protects. One of the same session lasts until the commit.
func (x *Session) noteHoldersCheck(ch change) {
	c := ch.call
	if !c.Compound || !c.isLocked() || len(x.locks) > 0 {
		return
	}
	onlyForeign := ch.Tokens.Has("exists") && !c.sources().Has(ch.table.Name) && !ch.checksIndirectly() && !ch.isInRoutine()
	Checks.CheckIf(!onlyForeign, c.Use(), holdersCompound)
}

// notePhantoms reports a check that relies on locking rows which are not there, in a call without seams.
func (s *Server) notePhantoms(ch change, by *Call) {
	if ch.table.Schemaless || !by.isTested() || ch.call != by || by.isLocked() || len(by.seams) > 0 || !ch.Tokens.LocksRows() {
		return
	}
	for _, t := range s.db.Tables() {
		Checks.CheckIf(ch.Tokens.ReliesOnAbsence(t.Name), by.Use(), "phantom rows in "+t.Name)
	}
}

// noteWrites reports the checks that have a rival by now. A refused write is one too, since two checks may exclude each other.
func (f *foreignChecks) noteWrites(c *Call, names ...string) {
	for _, name := range names {
		if c.client.Role() == protocol.Subject && c.Played == nil && !f.targets.Has(name) {
			f.targets = append(f.targets, name)
		}
	}
	hasRival := func(k foreignCheck) bool { return f.targets.Has(k.checked.Name) }
	for _, k := range f.unrivalled {
		write := "a write"
		if k.call.isLocked() {
			write = "a holder's write"
		}
		if hasRival(k) {
			Checks.Check(k.call.Use(), "a change to "+k.checked.Name+" while "+write+" to "+k.written.Name+" checks it")
		}
	}
	f.unrivalled = slices.DeleteFunc(f.unrivalled, hasRival)
}
