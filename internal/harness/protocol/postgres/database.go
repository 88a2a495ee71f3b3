// Package postgres connects user programs to a real PostgreSQL server that runs
// on virtual time, and reports what their statements did to locks and rows.
//
// The server itself is the source: pg_locks shows the advisory locks, a row
// security policy reports reads, and a trigger reports changes (observe.sql).
// docs/POSTGRES.md describes the keys under which they appear.
package postgres

import (
	"errors"

	"locksim/internal/simulator/database"
)

const (
	// machine is the server's name in a run, and also its host and database name.
	machine = database.PostgresName
	// role is the user of every session of a program.
	role = "app"
)

// Check starts a server, and reports what is wrong with the installation, the
// schema or the invariants.
func Check(d database.Postgres) error {
	db, err := instances.take(d.Schema)
	if err != nil {
		return err
	}
	_, err = db.brokenInvariants(d.Invariants)
	return errors.Join(err, instances.put(db))
}
