package mongodb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/mongodb/passwords"
	"locksim/internal/harness/protocol/mongodb/scram"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

// oldestWireVersion is that of MongoDB 8.0.
const oldestWireVersion = 25

// instance is a [sqldb.Instance].
type instance struct {
	server stepped.Server
	link
	// greeting is the server's answer to hello.
	greeting bson.D
	// initial holds the collections that each run begins with, by table.
	initial map[string]contents
	// lastSession numbers the real sessions. The programs' own IDs are the same in every run, and the server remembers them.
	lastSession uint64
	// passwords and keys spare later logins the search.
	passwords passwords.Finder
	keys      scram.Keys
	runState
}

// runState is what an instance knows of the current run.
type runState struct {
	drivers     []*driver
	collections []*collection
	tables      []*sqldb.Table
	sessions    []*session
	// cursors holds all that have been opened. A client gets the position from 1, since the real IDs are random.
	cursors []*cursor
	// lagging holds the tables with a write that a majority might not have yet.
	lagging []string
	// ahead holds the clients that may have read a write before a majority had it.
	ahead []string
	// schemaChanges and commits count what the programs have done.
	schemaChanges, commits int
}

func start(schema string, _ bool) (sqldb.Instance, error) {
	started, err := stepped.Start(&recipe)
	if err != nil {
		return nil, err
	}
	_, folder := started.Folders()
	conn, err := net.Dial("unix", filepath.Join(folder, socket))
	if err != nil {
		return nil, errors.Join(err, started.Close())
	}
	db := &instance{server: started, link: link{conn}, passwords: passwords.Finder{}, keys: scram.Keys{}}
	if err = db.becomePrimary(); err == nil {
		err = db.Load(schema)
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

func (db *instance) becomePrimary() (err error) {
	config := document.Of("_id", replicaSet, "members", bson.A{document.Of("_id", 0, "host", socket)},
		"writeConcernMajorityJournalDefault", false)
	if _, err := db.run(document.Of("replSetInitiate", config, "$db", "admin")); err != nil {
		return err
	}
	hello := document.Of("hello", 1, "$db", "admin")
	for began := time.Now(); time.Since(began) < patience; {
		if db.greeting, err = db.run(hello); err != nil {
			return err
		}
		if document.Int(db.greeting, "maxWireVersion") < oldestWireVersion {
			return fmt.Errorf("the server is too old: want %s", recipe.Install)
		}
		if document.Get[bool](db.greeting, "isWritablePrimary") {
			return nil
		}
		// This makes the next answer wait for a change.
		hello = document.With(hello, "topologyVersion", document.Get[any](db.greeting, "topologyVersion"), "maxAwaitTimeMS", 1000)
	}
	return errors.New("the server did not become the primary of its replica set")
}

// newSessionID returns the lsid of a session that the server has never seen.
func (db *instance) newSessionID() bson.D {
	db.lastSession++
	id := binary.BigEndian.AppendUint64(make([]byte, 8), db.lastSession)
	return document.Of("id", bson.Binary{Subtype: bson.TypeBinaryUUID, Data: id})
}

func (db *instance) Tables() []*sqldb.Table { return db.tables }
func (db *instance) Close() error           { return errors.Join(db.link.Close(), db.server.Close()) }

func (db *instance) Progress() (schema, commits string, err error) {
	return strconv.Itoa(db.schemaChanges), strconv.Itoa(db.commits), nil
}

// Holds implements [sqldb.Instance], as does Rewind. A database.MongoDB has neither invariants nor a standby.
func (db *instance) Holds(string, time.Duration) (bool, error) { return false, errors.ErrUnsupported }
func (db *instance) Rewind([]sqldb.Undo, time.Duration) error  { return sqldb.ErrCannotUndo }

// Restart implements [sqldb.Restartable]. As on a real server, the record of retryable writes stays.
func (db *instance) Restart() (err error) {
	for _, s := range db.sessions {
		err = errors.Join(err, db.abort(s))
	}
	for _, c := range db.cursors {
		err = errors.Join(err, db.closeCursor(c))
	}
	return err
}
