package postgres

import (
	"strings"
	"testing"

	"locksim/internal/harness/evidence"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/wiretest"
)

// requireListedFor runs one copy on a schema with a lease and a ledger.
func requireListedFor(t *testing.T, name, want string, job func(*session)) {
	db := database.Postgres{Schema: `CREATE TABLE turns (name text PRIMARY KEY, who text, since timestamptz, ms timestamptz(3));
		INSERT INTO turns VALUES ('a'); CREATE TABLE ledger (id text PRIMARY KEY, n int)`}
	t.Run(name, func(t *testing.T) {
		target := deployed(t, targetOf(t, job), db)
		target.Program.Unmarked, target.Program.Lock = true, evidence.Patterns{"lease:turns/a"}
		log, _ := observe(t, target, alone)
		wiretest.RequireListed(t, want, log)
	})
}

func TestServerTimeThatComesBackInMillisecondsIsListed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ want, column, value, separator string }{
		"as a Date":       {"microseconds", "since", "now()", "T"},
		"an expiry":       {"microseconds", "since", "now() + '30s'", "T"},
		"as text":         {"", "since", "now()", " "},
		"a coarse column": {"", "ms", "now()", "T"},
		"rounded":         {"", "since", "date_trunc('milliseconds', now())", "T"},
		"the client's":    {"", "since", "'2026-01-01T00:00:00.123Z'", "T"},
	} {
		requireListedFor(t, name, c.want, func(s *session) {
			stored := s.do("UPDATE turns SET who = 'me', %s = %s RETURNING to_char(%[1]s, 'YYYY-MM-DD HH24:MI:SS.MS')", c.column, c.value)
			s.do("UPDATE turns SET who = NULL WHERE %s = '%s+00:00'", c.column, strings.Replace(stored, " ", c.separator, 1))
		})
	}
}

func TestLeaseByTheCalendarIsListed(t *testing.T) {
	t.Parallel()
	for stale, want := range map[string]string{
		"since < current_date":                    "calendar",
		"since::date <> now()::date":              "calendar",
		"since < date_trunc('hour', now())":       "calendar",
		"extract(minute FROM now() - since) > 5":  "calendar",
		"extract(epoch FROM now() - since) > 300": "",
		"date_part('epoch', now() - since) > 300": "",
		"since < now() - interval '1' minute":     "",
	} {
		requireListedFor(t, stale, want, func(s *session) { s.do("UPDATE turns SET who = 'me', since = now() WHERE who IS NULL OR %s", stale) })
	}
}

func TestNewestRowByUUIDIsListed(t *testing.T) {
	t.Parallel()
	const version7 = "019b76da-a808-7c34-86a7-857e66f4828b"
	for name, c := range map[string]struct{ want, order, id string }{
		"UUID": {"UUID", "id", version7}, "ULID": {"ULID", "id", "01KDVDNA08TSV4RRFFQ69G5FAV"}, "counter": {"", "n", version7},
	} {
		requireListedFor(t, name, c.want, func(s *session) {
			s.do("BEGIN")
			s.do("SELECT n FROM ledger ORDER BY %s DESC LIMIT 1", c.order)
			s.do("INSERT INTO ledger VALUES ('%s', 1)", c.id)
		})
	}
}
