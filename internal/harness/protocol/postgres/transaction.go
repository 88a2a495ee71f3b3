package postgres

import (
	"slices"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// transaction is what the statements of a connection tell of its transaction block.
type transaction struct {
	open bool
	// steps holds its statements so far.
	steps []sqltext.Tokens
	// everFilled holds the tables into which the connection has inserted, also in earlier transactions.
	everFilled sqltext.Tokens
}

// pinsRowAddresses reports whether it has read the ctid of rows that it has locked, which therefore stay in their place.
func (tx *transaction) pinsRowAddresses() bool {
	return slices.ContainsFunc(tx.steps, func(step sqltext.Tokens) bool {
		return step.Has("ctid") && (step.LocksRows() || step.Has("returning"))
	})
}

func (tx *transaction) follow(tokens sqltext.Tokens) {
	for _, step := range withoutBodies(tokens).Statements() {
		tx.open = tx.open || step[:1].Has("begin", "start")
		if tx.open {
			tx.steps = append(tx.steps, step)
		}
		for _, table := range step.Targets() {
			if step.Has("insert", "merge") && !tx.everFilled.Has(table) {
				tx.everFilled = append(tx.everFilled, table)
			}
		}
		if step.EndsTransaction() {
			*tx = transaction{everFilled: tx.everFilled}
		}
	}
}
