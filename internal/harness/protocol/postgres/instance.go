package postgres

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

//go:embed observe.sql
var observeScript string

// instance is a [sqldb.Instance].
type instance struct {
	server       stepped.Server
	observer     stepped.Backend
	schema       string
	tables       []*sqldb.Table
	tableNames   map[string]bool
	hasSequences bool
	// hasSmallSequences means that a real server can use one of them up.
	hasSmallSequences bool
	// roleOptions holds, by role, the options that give a session its settings.
	roleOptions map[string]string
	inputs      schemaInputs
	// wall is the observer's clock, as Unix time.
	wall time.Duration
	// inTransaction is the state of the observer's session after its last successful query.
	inTransaction bool
	// drivers holds the sessions of the current run.
	drivers []*driver
	// drawn holds the last value of each sequence that a client has been given in it.
	drawn map[string]string
	// sequenceStates holds their values after each call, if the run has a standby.
	sequenceStates []sequenceState
	// written is the set of the OIDs of the tables that it has tried to change.
	written map[string]bool
	// dormantAnswers holds the last output after each series of inputs, or nil where a session needs a process. It is
	// nil if no session may be dormant.
	dormantAnswers map[string][]byte
	// unsortedRuns counts the runs since pg_class was sorted. sortsOnDemand means that the current run has yet to ask for that.
	unsortedRuns                      int
	sortsOnDemand, schemaReadsCatalog bool
}

func start(schema string, building bool) (sqldb.Instance, error) {
	started, err := stepped.Start(&recipe)
	if err != nil {
		return nil, err
	}
	db := &instance{server: started, schema: schema, wall: protocol.Epoch, schemaReadsCatalog: mayReadCatalog(schema)}
	if err = db.load(); err == nil && !building {
		err = db.observe()
	}
	if err != nil {
		return nil, errors.Join(err, started.Close())
	}
	return db, nil
}

func (db *instance) load() (err error) {
	if db.observer, err = db.server.Connect(0); err != nil {
		return err
	}
	if _, err := db.exchange(wire.Startup(wire.Version3, "user", "postgres")); err != nil {
		return err
	}
	if _, err := db.query("CREATE ROLE app LOGIN SUPERUSER IN ROLE pg_read_all_data, pg_write_all_data;" +
		"ALTER DATABASE postgres OWNER TO app"); err != nil {
		return fmt.Errorf("want PostgreSQL 14 or later: %w", err)
	}
	if err := db.loadSchema(); err != nil {
		return err
	}
	if err := db.loadInputs(); err != nil {
		return err
	}
	return db.loadRoles()
}

// tablesQuery describes the tables as JSON. Any function in a default may draw a number, and so may a trigger before an insert.
const tablesQuery = `SELECT coalesce(json_agg(t ORDER BY oid), '[]') FROM (
	SELECT id::bigint AS oid, id AS path, name, columns, key, natural_keys AS naturalkeys, NOT stores_rows AS partitioned,
		(SELECT json_agg(ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = id AND attnum = ANY (indkey))) FROM pg_index
			WHERE indrelid = id AND indisunique AND indpred IS NULL AND indexprs IS NULL) AS uniquekeys,
		ARRAY(SELECT attname FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum) WHERE attrelid = id
			AND (attidentity <> '' OR attgenerated = '' AND pg_get_expr(adbin, adrelid) LIKE '%(%' OR EXISTS (
				SELECT FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
				WHERE tgrelid = id AND tgtype & 7 = 7 AND prosrc ILIKE '%new.' || attname || '%'))) AS serials,
		ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = id
			AND format_type(atttypid, atttypmod) ~ '^(integer|timestamp.0)') AS whole,
		ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = id
			AND format_type(atttypid, atttypmod) ~ '^timestamp.[1-3]') AS milliseconds,
		ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = id AND atttypid = 'real'::regtype) AS floats,
		(SELECT json_object_agg(attname, width) FROM pg_attribute JOIN pg_type y ON y.oid = atttypid,
			LATERAL (SELECT greatest(atttypmod, typtypmod) - 4 AS width) w
			WHERE attrelid = id AND typcategory = 'S' AND width BETWEEN 1 AND 999999) AS widths,
		ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = id AND atttypid = 'smallint'::regtype) AS smallintegers,
		ARRAY(SELECT attname FROM pg_attribute LEFT JOIN pg_collation k ON k.oid = attcollation
			WHERE attrelid = id AND collname IS DISTINCT FROM 'default' AND atttypid <> 'jsonb'::regtype) AS uncollated,
		EXISTS (SELECT FROM pg_attribute JOIN pg_type y ON y.oid = atttypid JOIN pg_type base ON base.oid IN (y.oid, y.typbasetype)
			WHERE attrelid = id AND base.typname = 'citext') OR EXISTS (SELECT FROM pg_index
			WHERE indrelid = id AND pg_get_expr(indexprs, indrelid) ~ '\m(lower|upper|casefold)\(') AS ignorescase,
		ARRAY(SELECT json_build_object('Parent', min(relname::text), 'Columns', json_agg(a.attname), 'Targets', json_agg(b.attname))
			FROM pg_constraint k, unnest(conkey, confkey) pair (own, target), pg_class p, pg_attribute a, pg_attribute b
			WHERE conrelid = id AND p.oid = confrelid AND (a.attrelid, a.attnum, b.attrelid, b.attnum) = (conrelid, own, confrelid, target)
			GROUP BY k.oid) AS foreignkeys
	FROM locksim.tables WHERE id = root) t`

// observe makes the tables report their reads and changes.
func (db *instance) observe() error {
	if _, err := db.query(observeScript); err != nil {
		return err
	}
	rows, err := db.query(tablesQuery)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(rows[0][0]), &db.tables); err != nil {
		return err
	}
	db.tableNames = map[string]bool{}
	for _, t := range db.tables {
		db.tableNames[t.Name] = true
	}
	sqldb.LinkChecks(db.tables, db.inputs.wrappers, db.inputs.triggers)
	if rows, err = db.query("TABLE locksim.sequences"); err != nil {
		return err
	}
	db.hasSequences = len(rows) > 0
	if rows, err = db.query("TABLE locksim.small_sequences"); err != nil {
		return err
	}
	db.hasSmallSequences = len(rows) > 0
	if allowed, err := db.allowsDormancy(); err != nil {
		return err
	} else if allowed {
		db.dormantAnswers = map[string][]byte{}
	}
	db.written = map[string]bool{}
	for _, t := range db.tables { // The first run has to find each table as a reset leaves it.
		db.written[strconv.FormatInt(t.OID, 10)] = true
	}
	return db.Reset()
}

func (db *instance) Reset() error {
	db.wall, db.drivers, db.drawn, db.sequenceStates = protocol.Epoch, nil, map[string]string{}, nil
	_, err := db.query(fmt.Sprintf("CALL locksim.reset('{%s}')", strings.Join(slices.Sorted(maps.Keys(db.written)), ",")))
	clear(db.written)
	if err != nil {
		return err
	}
	return db.sortCatalogAfterRun()
}

// query runs SQL in the observer's session, and returns the rows as text.
func (db *instance) query(sql string) ([][]string, error) {
	return db.exchange(wire.New(wire.Query, sql))
}

func (db *instance) exchange(request ...wire.Message) (rows [][]string, err error) {
	for _, m := range request {
		db.observer.Send(m.Bytes())
	}
	turn, err := db.observer.Run(db.wall, 0)
	if err != nil {
		return nil, err
	}
	for m, rest, ok := wire.Next(turn.Output); ok; m, rest, ok = wire.Next(rest) {
		switch body := wire.Reader(m.Body); m.Type {
		case wire.DataRow:
			rows = append(rows, body.Values())
		case wire.ErrorResponse:
			return nil, &serverError{m}
		case wire.ReadyForQuery:
			db.inTransaction = string(m.Body) != "I"
			return rows, nil
		}
	}
	return nil, errors.New("a statement waits for a lock, a timer or COPY data: want SQL that finishes by itself")
}

// serverError is an ErrorResponse.
type serverError struct{ wire.Message }

func (e *serverError) Error() string { return e.Field(wire.FieldMessage) }

func (db *instance) Holds(query string, wall time.Duration) (bool, error) {
	db.wall = wall
	rows, err := db.query("SELECT bool_and(holds IS TRUE) FROM unnest(ARRAY(" + query + "\n)) holds")
	return len(rows) == 1 && slices.Equal(rows[0], []string{"t"}), err
}

func (db *instance) Tables() []*sqldb.Table { return db.tables }
func (db *instance) Close() error           { return db.server.Close() }
