package postgres

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds where a program relies on what no transaction covers: sequences.

// transaction is what the statements of a connection tell of its transaction block.
type transaction struct {
	open bool
	// mayDraw means that it has a statement which may draw from a sequence.
	mayDraw bool
	// draw is its first request with nextval, or nil. The log had drawnAt requests before that.
	draw    *evidence.Request
	drawnAt int
}

func (c *conn) checkTransaction(tokens sqltext.Tokens) {
	tx, requests := &c.transaction, c.client.Log().Requests
	isElsewhere := func(q *evidence.Request) bool { return q.Client == tx.draw.Client && q.Service != tx.draw.Service }
	for _, step := range withoutBodies(tokens).Statements() {
		tx.open = tx.open || step[:1].Has("begin", "start")
		tx.mayDraw = tx.mayDraw || tx.open && step.Has("insert", "merge", "(")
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
