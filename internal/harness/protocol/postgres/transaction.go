package postgres

import "locksim/internal/harness/protocol/sqldb/sqltext"

// transaction is what the statements of a connection tell of its transaction block.
type transaction struct {
	open bool
	// mayDraw means that it has a statement which may draw from a sequence.
	mayDraw bool
}

func (tx *transaction) follow(tokens sqltext.Tokens) {
	for _, step := range withoutBodies(tokens).Statements() {
		tx.open = tx.open || step[:1].Has("begin", "start")
		tx.mayDraw = tx.mayDraw || tx.open && step.Has("insert", "merge", "(")
		if step.EndsTransaction() {
			*tx = transaction{}
		}
	}
}
