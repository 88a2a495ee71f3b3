package sqldb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the reads and locks that the real server executes, but that leave no evidence for the judge.

// ReadsUnseen notes that the call may have read rows of a table which are not reported.
func (c *Call) ReadsUnseen(t *Table) {
	if first := c.server.writesTo(t).unseenReads; first[c.Client] == nil {
		first[c.Client] = c
	}
}

func (c *Call) followsUnseenRead(t *tableWrites) bool {
	read := t.unseenReads[c.Client]
	return read != nil && read != c && c.hasChanged(t, func(ch change) bool { return ch.Old != nil })
}

// takesLocks reports whether some statements ask for row or table locks, also with LOCK IN SHARE MODE.
func takesLocks(t sqltext.Tokens) bool {
	for i, word := range t {
		if word == "lock" && (i == 0 || t[i-1:i].Has(";", "begin", "then", "else", "loop") || t[i:min(i+3, len(t))].Has("share")) {
			return true
		}
	}
	return t.LocksRows()
}

func linkLockers(tables []*Table, wrappers []Definition, callersOf map[string][]Definition) {
	for _, d := range wrappers {
		if !takesLocks(d.Body) {
			continue
		}
		names := withCallers(d.Name, callersOf)
		for _, t := range tables {
			if d.Body.Has(t.Name) {
				t.lockers = append(t.lockers, names...)
			}
		}
	}
}

// workUnderUnseenLock returns what a client has sent elsewhere, as the holder of no known lock, under the locks that the call ends.
// Work in the database itself fails when those are lost.
func (c *Call) workUnderUnseenLock() []*evidence.Request {
	acquire := c.acquireOfEndedLocks()
	if acquire == nil {
		return nil
	}
	return slices.DeleteFunc(c.server.sentElsewhereSince(acquire), func(q *evidence.Request) bool { return q.Hold != nil || q.Handshake })
}

func (c *Call) acquireOfEndedLocks() *evidence.Request {
	if strings.HasPrefix(c.Shape, "unlock ") { // MySQL's table locks need no transaction.
		for _, q := range slices.Backward(c.server.log.Requests) {
			if q.Client == c.Client && q.Service == c.Service && strings.HasPrefix(q.Shape, "lock ") {
				return q
			}
		}
	}
	if c.LeavesTransactionOpen {
		return nil
	}
	for _, earlier := range c.transaction {
		locksInside := func(t *tableWrites) bool { return earlier.Tokens.Has(t.lockers...) }
		if earlier != c && !earlier.Failed && (takesLocks(earlier.Tokens) || slices.ContainsFunc(c.server.tablesOf(earlier), locksInside)) {
			return earlier.Request
		}
	}
	return nil
}
