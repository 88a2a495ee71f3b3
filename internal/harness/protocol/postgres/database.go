// Package postgres connects user programs to a real PostgreSQL server that runs
// on virtual time, and reports what their statements did to locks and rows.
//
// The server itself is the source: pg_locks shows the advisory locks, a row
// security policy reports reads, and a trigger reports changes (observe.sql).
// docs/POSTGRES.md describes the keys under which they appear.
package postgres

import (
	"errors"
	"slices"
	"sync"

	"locksim/internal/harness/protocol/postgres/cluster"
	"locksim/sim"
)

const (
	// machine is the server's name in a run, and also its host and database name.
	machine = "postgres"
	// role is the user of every session of a program.
	role = "app"
	// maxInstances bounds the runs that have a server at one time.
	maxInstances = 4
)

// Database is a models.Resource that only programs can use. Each run starts
// with the data that the schema leaves.
type Database struct {
	// Schema is the SQL that creates and fills the tables.
	Schema string `yaml:"schema"`
	// Invariants are queries that must return true after each run.
	Invariants []string `yaml:"invariants,omitempty"`
}

// Name implements models.Resource.
func (Database) Name() string { return machine }

// Open implements models.Resource. No SQL runs until a program starts.
func (d Database) Open(w *sim.World) (*sim.Server, error) {
	s := sim.PerRun[server](w)
	s.open(w, d)
	return s.node, nil
}

// HasInvariants tells the explorer whether the user's own checks judge the data.
func (d Database) HasInvariants() bool { return len(d.Invariants) > 0 }

// Check starts a server, and reports what is wrong with the installation, the
// schema or the invariants.
func (d Database) Check() error {
	db, err := instances.take(d.Schema)
	if err != nil {
		return err
	}
	_, err = db.brokenInvariants(d.Invariants)
	return errors.Join(err, instances.put(db))
}

// Shutdown stops the servers that are kept between runs, and removes their
// files. Without it, that happens just after the process has exited.
func Shutdown() (err error) {
	instances.Lock()
	defer instances.Unlock()
	for _, db := range instances.idle {
		err = errors.Join(err, db.cluster.Close())
	}
	instances.idle = nil
	return err
}

// pool keeps servers between runs, because starting one takes a second.
type pool struct {
	sync.Mutex
	idle []*instance
	// busy holds a token for each instance in use.
	busy chan struct{}
}

var instances = pool{busy: make(chan struct{}, maxInstances)}

// take returns an instance with the initial data of a schema.
func (p *pool) take(schema string) (db *instance, err error) {
	p.busy <- struct{}{}
	if db = p.takeIdle(schema); db != nil {
		return db, nil
	}
	tools, err := cluster.Find()
	if err == nil {
		db, err = startInstance(tools, schema)
	}
	if err != nil {
		<-p.busy
	}
	return db, err
}

func (p *pool) takeIdle(schema string) *instance {
	p.Lock()
	defer p.Unlock()
	for i, db := range p.idle {
		if db.schema == schema {
			p.idle = slices.Delete(p.idle, i, i+1)
			return db
		}
	}
	return nil
}

// put takes back an instance that has no sessions.
func (p *pool) put(db *instance) error {
	if err := db.reset(); err != nil {
		return errors.Join(err, p.discard(db))
	}
	p.Lock()
	defer p.Unlock()
	p.idle = append(p.idle, db)
	<-p.busy
	return nil
}

// discard stops an instance whose state is not known.
func (p *pool) discard(db *instance) error {
	<-p.busy
	return db.cluster.Close()
}
