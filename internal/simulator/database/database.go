// Package database describes the real database servers that a spec can have as
// resources. It links no engine, so a package that only parses or prints specs
// does not depend on one.
//
// Opening a description adds an idle [Server] to the run. The protocol that
// speaks to the database attaches an [Engine] when the first program starts.
package database

import (
	"fmt"
	"time"

	"locksim/models"
	"locksim/models/catalog"
	"locksim/sim"
)

// Kinds lists the databases by their names in a spec.
func Kinds() []catalog.Entry[models.Resource] {
	return []catalog.Entry[models.Resource]{
		{Name: PostgresName, New: func() models.Resource { return new(Postgres) }},
		{Name: MySQLName, New: func() models.Resource { return new(MySQL) }},
		{Name: MongoDBName, New: func() models.Resource { return new(MongoDB) }},
	}
}

// Setup is the data that each run starts with, and the checks that it ends with.
type Setup struct {
	// Schema is the SQL that creates and fills the tables. For MongoDB it is commands in Extended JSON, one on each line.
	Schema string `yaml:"schema"`
	// Invariants are queries that must return true after each run.
	Invariants []string `yaml:"invariants,omitempty"`
	// StartUp holds the statements with which a program has built Schema, and would again at each start. They are
	// answered as they were then, and not executed. [FormatStartUp] writes it.
	StartUp string `yaml:"start-up,omitempty"`
	// Pooler is [TransactionMode] if the programs connect through a pooler, or else empty.
	Pooler string `yaml:"pooler,omitempty"`
	// Standby means that a replica can take over, without the commits of the last Lag.
	Standby bool          `yaml:"standby,omitempty"`
	Lag     time.Duration `yaml:"lag,omitempty"`
	// Building lets the programs change the schema, and leaves their statements unobserved. [Server.Built] has the result.
	Building bool `yaml:"-"`
}

// TransactionMode is the [Setup.Pooler] that lends a session for one transaction at a time.
const TransactionMode = "transaction"

func (s Setup) check(product string) error {
	switch {
	case s.Pooler != "" && (s.Pooler != TransactionMode || product != PostgresName):
		return fmt.Errorf("%s: pooler %.200q: want %s, and only with %s", product, s.Pooler, TransactionMode, PostgresName)
	case product == MongoDBName && (s.Standby || len(s.Invariants) > 0):
		return fmt.Errorf("%s: want neither standby nor invariants, which are for SQL databases", product)
	case s.Lag < 0 || s.Lag > 0 && !s.Standby:
		return fmt.Errorf("%s: lag %v: want 0s or more, and only with standby: true", product, s.Lag)
	}
	return nil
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
func (d Postgres) Open(w *sim.World) (*sim.Server, error) { return open(w, d) }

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
func (d MySQL) Open(w *sim.World) (*sim.Server, error) { return open(w, d) }

// MongoDBName is the name of [MongoDB] in a spec, and of its machine in a run.
const MongoDBName = "mongodb"

// MongoDB is a replica set of one member.
type MongoDB Setup

// Name implements [models.Resource].
func (MongoDB) Name() string { return MongoDBName }

// Setup implements [Resource].
func (d MongoDB) Setup() Setup { return Setup(d) }

// With implements [Resource].
func (MongoDB) With(s Setup) Resource { return MongoDB(s) }

// Open implements [models.Resource].
func (d MongoDB) Open(w *sim.World) (*sim.Server, error) { return open(w, d) }
