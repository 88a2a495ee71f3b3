package postgres

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds where a program relies on what no transaction covers: advisory locks and sequences.

// transaction is what the statements of a connection tell of its transaction block.
type transaction struct {
	open bool
	// keepsSnapshot means that all its statements see what the first has seen.
	keepsSnapshot bool
	// draw is its first request with nextval, or nil. The log had drawnAt requests before that.
	draw    *evidence.Request
	drawnAt int
}

func (c *conn) checkTransaction(s statement, tokens sqltext.Tokens) {
	tx, requests := &c.transaction, c.client.Log().Requests
	isTable := func(word string) bool { return c.server.Instance().(*instance).tableNames[word] }
	isTryLock := func(word string) bool { return strings.HasPrefix(word, "pg_try_advisory_") }
	isElsewhere := func(q *evidence.Request) bool { return q.Client == tx.draw.Client && q.Service != tx.draw.Service }
	for _, step := range withoutBodies(tokens).Statements() {
		c.followIsolation(s, step)
		if slices.ContainsFunc(step, isTryLock) { // A lock that waits lets its rival commit here too.
			behaviours.CheckIf(tx.keepsSnapshot || slices.ContainsFunc(step.Sources(), isTable), c.current.Use(), earlySnapshot)
		}
		behaviours.CheckIf(step.Has("setval"), c.current.UseOfServer(), racingSetval)
		if tx.open && tx.draw == nil && step.Has("nextval") {
			tx.draw, tx.drawnAt = c.current.Request, len(requests)
		}
		if step.EndsTransaction() {
			mayHaveLeft := tx.draw != nil && slices.ContainsFunc(requests[min(tx.drawnAt, len(requests)):], isElsewhere)
			behaviours.CheckIf(mayHaveLeft, c.current.UseOfServer(), uncommittedDraw)
			*tx = transaction{}
		}
	}
}

// followIsolation is for one step of s.
func (c *conn) followIsolation(s statement, step sqltext.Tokens) {
	if step[:1].Has("begin", "start") {
		c.transaction = transaction{open: true, keepsSnapshot: c.keepsSnapshots}
	}
	switch {
	case !step[:1].Has("begin", "start", "set") || !step.Has("isolation", "transaction_isolation", "default_transaction_isolation"):
	case step.Has("characteristics", "default_transaction_isolation"):
		c.keepsSnapshots = strongIsolation.MatchString(s.sql)
	default:
		c.transaction.keepsSnapshot = c.transaction.open && strongIsolation.MatchString(s.sql)
	}
}
