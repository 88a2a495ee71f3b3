package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
)

// Only by_seat refuses the second of two clients that have both found a seat free.
var seatTables = database.Postgres{Schema: `
	CREATE TABLE by_id (id serial PRIMARY KEY, seat int, who text);
	CREATE TABLE by_who (who text PRIMARY KEY, seat int);
	CREATE TABLE by_seat (who text PRIMARY KEY, seat int UNIQUE);
	CREATE FUNCTION book() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
		IF NOT EXISTS (SELECT FROM by_id) THEN INSERT INTO by_id (seat) VALUES (7); END IF;
	END $$;
	CREATE FUNCTION is_free() RETURNS boolean RETURN NOT EXISTS (SELECT FROM by_who);
	CREATE TABLE checked (id serial PRIMARY KEY, seat int);
	CREATE TABLE stamped AS SELECT 1 AS id, 0 AS seat;
	CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
		IF EXISTS (SELECT FROM checked WHERE seat = NEW.seat) THEN RAISE 'taken'; END IF; RETURN NEW;
	END $$;
	CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.seat = 8; RETURN NEW; END $$;
	CREATE TRIGGER refuse BEFORE INSERT ON checked FOR EACH ROW EXECUTE FUNCTION refuse();
	CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp();`}

func bookIfFree(table string) string {
	return fmt.Sprintf("INSERT INTO %s (seat, who) SELECT 7, NAME WHERE NOT EXISTS (SELECT FROM %[1]s WHERE seat = 7)", table)
}

func TestStatementsThatCanRaceInsideTheServer(t *testing.T) {
	t.Parallel()
	const merge = " t USING (SELECT 7 AS n) s ON t.seat = s.n WHEN NOT MATCHED THEN INSERT (seat, who) VALUES (7, NAME)"
	for statement, races := range map[string]bool{
		bookIfFree("by_id"):            true,
		bookIfFree("by_who"):           true,
		bookIfFree("by_seat"):          false,
		"MERGE INTO by_id" + merge:     true,
		"MERGE INTO by_who" + merge:    true,
		"MERGE INTO by_seat" + merge:   false,
		"SELECT book()":                true,
		"BEGIN; SELECT book(); COMMIT": true,

		"INSERT INTO by_who SELECT NAME, 7 WHERE is_free()":                              true,
		"UPDATE stamped SET seat = other.seat + 1 FROM stamped other":                    true,
		"INSERT INTO checked (seat) VALUES (7)":                                          true,
		"INSERT INTO stamped VALUES (2, 7)":                                              false,
		"UPDATE stamped SET seat = 7 WHERE id = (SELECT id FROM stamped WHERE seat = 0)": true,
		"UPDATE stamped SET seat = 7 WHERE id = (SELECT id FROM stamped) AND seat = 0":   false,

		"INSERT INTO by_who SELECT NAME, 7 WHERE (SELECT count(*) FROM by_who WHERE who != NAME) < 1":    true,
		"WITH taken AS (SELECT seat FROM by_id) INSERT INTO by_id (seat) SELECT 7 EXCEPT TABLE taken":    true,
		"DO $$ BEGIN PERFORM FROM by_id; IF NOT FOUND THEN INSERT INTO by_id VALUES (1); END IF; END $$": true,
		"SELECT FROM by_id; DELETE FROM by_id; INSERT INTO by_id (seat) SELECT 7":                        false,
		"WITH added AS (INSERT INTO by_id (seat) VALUES (7) RETURNING id) SELECT FROM added, by_id":      false,
	} {
		log, _ := observe(t, deployed(t, targetOf(t, script(statement)), seatTables), alone)
		assert.True(t, slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Write) }), statement)
		assert.Equal(t, races, slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool { return q.Compound }), statement)
	}
}

func TestRaceInsideTheServerIsAnErrorWhereItMatters(t *testing.T) {
	t.Parallel()
	const lock, unlock = "SELECT pg_advisory_lock(1)", "SELECT pg_advisory_unlock(1)"
	asLock := func(table string) []string {
		return []string{"lock: acquire seat", bookIfFree(table), "lock: acquired seat", "WORK", "lock: release seat", "DELETE FROM " + table + " WHERE who = NAME"}
	}
	for name, c := range map[string]struct {
		statements []string
		fails      bool
	}{
		"data that the lock protects": {[]string{"?" + bookIfFree("by_id"), lock, "SELECT seat FROM by_id", "WORK", unlock}, true},
		"other data":                  {[]string{"?" + bookIfFree("by_id"), lock, "WORK", unlock}, false},
		"under the lock":              {[]string{lock, "?" + bookIfFree("by_id"), "WORK", unlock}, false},
		"the lock":                    {asLock("by_who"), true},
		"the lock with an index":      {asLock("by_seat"), false},
	} {
		r := firstBug(t, deployed(t, targetOf(t, script(c.statements...)), seatTables), "pauses", 25)
		assert.Equal(t, c.fails, slices.ContainsFunc(r.errors(), func(f testreport.Finding) bool {
			return strings.Contains(fmt.Sprint(f.Timeline), "the server begins")
		}), name)
	}
}
