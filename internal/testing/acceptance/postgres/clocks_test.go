package postgres

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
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

func TestServerTimeThatComesBackInMillisecondsIsInconclusive(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE docs (id int PRIMARY KEY, n int, us timestamptz, ms timestamptz(3));
		INSERT INTO docs VALUES (1, 0, '2001-01-01', '2001-01-01')`}
	for column, loses := range map[string]bool{"us": true, "ms": false} {
		target := deployed(t, targetOf(t, func(s *session) {
			seen := s.do("SELECT to_char(%s, 'YYYY-MM-DD HH24:MI:SS.MS') FROM docs WHERE id = 1", column)
			s.do("UPDATE docs SET n = n + 1, %s = now() WHERE id = 1 AND %[1]s = '%s'", column, seen)
		}), db)
		r := testWith(t, target, explore.Options{Profile: "pauses", Budget: 1})
		require.Equal(t, loses, strings.Contains(fmt.Sprint(r.NotTested), "times with microseconds"), "%s: %v", column, r.NotTested)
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

func TestLeaseWithAFrozenDefaultIsListed(t *testing.T) {
	t.Parallel()
	for since, want := range map[string]bool{"'now()'": true, "now()": false} {
		target := deployed(t, targetOf(t, func(s *session) {
			s.Sleep(5 * time.Second)
			s.do(`INSERT INTO turns (name, who) VALUES ('a', 'me')
				ON CONFLICT (name) DO UPDATE SET who = 'me', since = now() WHERE turns.since < now() - interval '10 min'`)
		}), database.Postgres{Schema: "CREATE TABLE turns (name text PRIMARY KEY, who text, since timestamptz DEFAULT " + since + ")"})
		r := testWith(t, target, explore.Options{Profile: "pauses", Budget: 1})
		require.Equal(t, []string{"lease:turns/a"}, r.Lock.Keys)
		require.Equal(t, want, strings.Contains(fmt.Sprint(r.NotTested), "a fixed time"), since)
	}
}

func TestUnsortedAggregateOfAHolderIsListed(t *testing.T) {
	t.Parallel()
	for total, want := range map[string]string{"array_agg(n)": "in an aggregate", "array_agg(n ORDER BY id)": "", "sum(n)": ""} {
		requireListedFor(t, total, want, func(s *session) {
			s.do("UPDATE turns SET who = 'me' WHERE name = 'a' AND who IS NULL")
			s.do("SELECT %s FROM ledger", total)
		})
	}
}
