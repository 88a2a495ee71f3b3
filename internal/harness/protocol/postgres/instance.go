package postgres

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres/cluster"
	"locksim/internal/harness/protocol/postgres/wire"
)

//go:embed observe.sql
var observeScript string

// instance is a cluster with a schema, and a session that observes it.
type instance struct {
	cluster      cluster.Cluster
	observer     cluster.Backend
	schema       string
	tables       []*table
	hasSequences bool
	// wall is the observer's clock, as Unix time.
	wall time.Duration
}

// startInstance returns an instance with a schema. One that is for building may change it, and reports nothing.
func startInstance(schema string, building bool) (*instance, error) {
	tools, err := cluster.Find()
	if err != nil {
		return nil, err
	}
	started, err := cluster.Start(tools)
	if err != nil {
		return nil, err
	}
	db := &instance{cluster: started, schema: schema, wall: protocol.Epoch}
	if err = db.load(); err == nil && !building {
		err = db.observe()
	}
	if err != nil {
		return nil, errors.Join(err, started.Close())
	}
	return db, nil
}

func (db *instance) load() (err error) {
	if db.observer, err = db.cluster.Connect(0); err != nil {
		return err
	}
	if _, err := db.exchange(1, wire.Startup(wire.Version3, "user", "postgres")); err != nil {
		return err
	}
	if _, err := db.query("CREATE ROLE app LOGIN SUPERUSER IN ROLE pg_read_all_data, pg_write_all_data;" +
		"ALTER DATABASE postgres OWNER TO app; SET ROLE app"); err != nil {
		return fmt.Errorf("want PostgreSQL 14 or later: %w", err)
	}
	return db.loadSchema()
}

// observe makes the tables report their reads and changes.
func (db *instance) observe() error {
	if _, err := db.query(observeScript); err != nil {
		return err
	}
	rows, err := db.query(`SELECT coalesce(json_agg(t ORDER BY oid), '[]') FROM
		(SELECT id::bigint AS oid, id AS path, name, columns, key, natural_key AS naturalkey FROM locksim.tables WHERE id = root) t`)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(rows[0][0]), &db.tables); err != nil {
		return err
	}
	if rows, err = db.query("TABLE locksim.sequences"); err != nil {
		return err
	}
	db.hasSequences = len(rows) > 0
	return db.reset()
}

// reset restores the initial data.
func (db *instance) reset() error {
	db.wall = protocol.Epoch
	_, err := db.query("CALL locksim.reset()")
	return err
}

// query runs SQL in the observer's session, and returns the rows as text.
func (db *instance) query(sql string) ([][]string, error) {
	return db.exchange(1, wire.New(wire.Query, sql))
}

// exchange sends a request whose text begins at some line of a file.
func (db *instance) exchange(line int, request ...wire.Message) (rows [][]string, err error) {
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
			return nil, locateError(m, string(request[0].Body), line)
		case wire.ReadyForQuery:
			return rows, nil
		}
	}
	return nil, errors.New("a statement waits for a lock, a timer or COPY data: want SQL that finishes by itself")
}

// locateError returns the server's error, with the line of sql if that is known.
func locateError(m wire.Message, sql string, line int) error {
	position, err := strconv.Atoi(m.Field(wire.FieldPosition))
	if err != nil {
		if where := m.Field(wire.FieldContext); strings.HasPrefix(where, "COPY ") {
			return errors.New(shorten(where, 80) + ": " + m.Field(wire.FieldMessage))
		}
		return errors.New(m.Field(wire.FieldMessage))
	}
	characters := []rune(sql)
	line += strings.Count(string(characters[:min(position-1, len(characters))]), "\n")
	return fmt.Errorf("line %d: %s", line, m.Field(wire.FieldMessage))
}

// brokenInvariants returns the queries that return false, null or no row.
func (db *instance) brokenInvariants(invariants []string) (broken []string, err error) {
	for _, invariant := range invariants {
		rows, err := db.query("SELECT bool_and(holds IS TRUE) FROM unnest(ARRAY(" + strings.TrimRight(invariant, "; \t\r\n") + "\n)) holds")
		if err != nil {
			return nil, fmt.Errorf("invariant %q: %w: want one boolean column, as in SELECT count(*) = 0 FROM accounts WHERE balance < 0", invariant, err)
		}
		if len(rows) != 1 || !slices.Equal(rows[0], []string{"t"}) {
			broken = append(broken, invariant)
		}
	}
	return broken, nil
}
