// Package database describes the real database servers that a spec can have as
// resources. It links no engine, so a package that only parses or prints specs
// does not depend on one.
//
// Opening a description adds an idle [Server] to the run. The protocol that
// speaks to the database attaches an [Engine] when the first program starts.
package database

import (
	"locksim/models"
	"locksim/models/catalog"
	"locksim/sim"
)

// Kinds lists the databases by their names in a spec.
func Kinds() []catalog.Entry[models.Resource] {
	return []catalog.Entry[models.Resource]{
		{Name: PostgresName, New: func() models.Resource { return new(Postgres) }},
		{Name: MySQLName, New: func() models.Resource { return new(MySQL) }},
	}
}

// Setup is the data that each run starts with, and the checks that it ends with.
type Setup struct {
	// Schema is the SQL that creates and fills the tables.
	Schema string `yaml:"schema"`
	// Invariants are queries that must return true after each run.
	Invariants []string `yaml:"invariants,omitempty"`
	// StartUp holds the statements with which a program has built Schema, and would again at each start. They are
	// answered as they were then, and not executed. [FormatStartUp] writes it.
	StartUp string `yaml:"start-up,omitempty"`
	// Building lets the programs change the schema, and leaves their statements unobserved. [Server.Built] has the result.
	Building bool `yaml:"-"`
}

// Resource is a database of any kind. Only programs can use it.
type Resource interface {
	models.Resource
	Setup() Setup
	// With returns a database of the same kind with another setup.
	With(Setup) Resource
}

// PostgresName is the name of [Postgres] in a spec, and of its machine in a run.
const PostgresName = "postgres"

// Postgres is a PostgreSQL server.
type Postgres Setup

// Name implements [models.Resource].
func (Postgres) Name() string { return PostgresName }

// Setup implements [Resource].
func (d Postgres) Setup() Setup { return Setup(d) }

// With implements [Resource].
func (Postgres) With(s Setup) Resource { return Postgres(s) }

// Open implements [models.Resource].
func (d Postgres) Open(w *sim.World) (*sim.Server, error) { return open(w, d), nil }

// MySQLName is the name of [MySQL] in a spec, and of its machine in a run.
const MySQLName = "mysql"

// MySQL is a MySQL server.
type MySQL Setup

// Name implements [models.Resource].
func (MySQL) Name() string { return MySQLName }

// Setup implements [Resource].
func (d MySQL) Setup() Setup { return Setup(d) }

// With implements [Resource].
func (MySQL) With(s Setup) Resource { return MySQL(s) }

// Open implements [models.Resource].
func (d MySQL) Open(w *sim.World) (*sim.Server, error) { return open(w, d), nil }
