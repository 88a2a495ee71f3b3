package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/wiretest"
)

// The manual's page on ALTER ROLE has the order: the client, the role in the database, the role, and the database.
func TestALoginGetsTheSettingsOfItsRole(t *testing.T) {
	t.Parallel()
	const schema = `CREATE ROLE shop LOGIN; CREATE ROLE plain LOGIN;
		ALTER DATABASE live SET lock_timeout = '1s';
		ALTER ROLE app SET lock_timeout = '2s';
		ALTER ROLE shop IN DATABASE live SET lock_timeout = '4s';
		ALTER ROLE shop SET lock_timeout = '3s';
		ALTER ROLE shop SET log_statement = 'all';
		ALTER ROLE shop SET default_transaction_isolation = 'repeatable read';`
	for _, way := range []string{"directly", "through a pooler", "after a set-up"} {
		t.Run(way, func(t *testing.T) {
			var got []string
			db := database.Postgres{Schema: schema}
			want := []string{"2s read committed", "1s read committed", "4s repeatable read", "5s repeatable read"}
			if way == "through a pooler" {
				db.Pooler, want[3] = database.TransactionMode, want[2]
			}
			target := deployed(t, targetOf(t, func(s *session) {
				got = nil
				for _, login := range [][]string{{"anyone"}, {"plain"}, {"shop"}, {"shop", "options", "-c lock_timeout=5s"}} {
					s.conn = s.Dial("db:5432")
					s.exchange(wire.Startup(wire.Version3, append([]string{"user"}, login...)...))
					got = append(got, s.do("RESET ALL; SELECT current_setting('lock_timeout') || ' ' || current_setting('transaction_isolation')"))
				}
			}), db)
			if way == "after a set-up" {
				pinned.Only(t)
				target.Setup = []process.Program{targetOf(t, func(*session) {}).Program}
				target = explore.Prepare(t.Context(), target, explore.Options{})
			}
			log, _ := observe(t, target, alone)
			require.Equal(t, want, got)
			require.Equal(t, "the settings of the role plain or shop", log.Omissions[0].What)
		})
	}
}

func TestUndeclaredInputIsListed(t *testing.T) {
	const schema = `CREATE TABLE t (id int PRIMARY KEY); CREATE EXTENSION citext; CREATE EXTENSION pg_surgery;
		CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM txid_current(); RETURN NULL; END';
		CREATE TRIGGER audit AFTER INSERT ON t EXECUTE FUNCTION audit();
		CREATE FUNCTION unused() RETURNS oid RETURN lo_create(0);
		ALTER DATABASE postgres SET synchronous_commit = off; ALTER SYSTEM SET lock_timeout = 5; ALTER SYSTEM SET work_mem = 999`
	log, _ := observe(t, deployed(t, targetOf(t, func(s *session) {
		s.do("SET local_preload_libraries = ''; SET lock_timeout = 5; INSERT INTO t VALUES (1)")
	}), database.Postgres{Schema: schema}), alone)
	require.Equal(t, map[string]bool{
		"the PostgreSQL setting local_preload_libraries": true, "the PostgreSQL extension pg_surgery": true, "ALTER SYSTEM SET lock_timeout": true,
		"the PostgreSQL setting synchronous_commit=off": false, "the PostgreSQL function txid_current": false,
	}, wiretest.Omissions(log))
}

func TestClientThatInsistsOnTLSIsNamed(t *testing.T) {
	const sslRequest = "\x00\x00\x00\x08\x04\xd2\x16\x2f"
	const login = "\x00\x00\x00\x17\x00\x03\x00\x00user\x00postgres\x00\x00"
	for next, misses := range map[string]int{"": 1, login: 0} {
		log, _ := observe(t, targetOf(t, func(s *session) {
			c := s.Dial("postgres:5432")
			require.NoError(t, c.Write([]byte(sslRequest), guest.Caller{}))
			require.NoError(t, c.Write([]byte(next), guest.Caller{}))
			c.Close()
		}), alone)
		require.Len(t, log.Misses, misses)
	}
}
