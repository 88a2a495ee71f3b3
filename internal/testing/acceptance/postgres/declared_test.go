package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/wiretest"
	"locksim/models/redis"
)

// converse sends requests separated by "|". "@HOST USER DATABASE" opens a new connection, and "REDIS" writes to Redis.
func converse(t *testing.T, db database.Postgres, requests string) *evidence.Log {
	target := deployed(t, targetOf(t, func(s *session) {
		for sql := range strings.SplitSeq(requests, "|") {
			if login := strings.Fields(sql[1:]); sql[0] == '@' {
				s.conn = s.Dial(login[0] + ":5432")
				s.exchange(wire.Startup(wire.Version3, "user", login[1], "database", login[2]))
			} else if strings.HasPrefix(sql, "lock: ") {
				s.Log(sql)
			} else if sql == "REDIS" {
				s.Redis("SET", "token", 1)
			} else {
				require.NotRegexp(t, "^error", s.try("%s", sql), sql)
			}
		}
	}), db)
	target.System = redis.SetNX{}
	log, _ := observe(t, target, alone)
	return log
}

func TestWhatIsOneHereAndSeveralInProduction(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Pooler: database.TransactionMode, Schema: `CREATE TABLE a (n int); CREATE TABLE b (n int);
		CREATE VIEW of_a AS SELECT * FROM a;
		CREATE FUNCTION a_is_empty() RETURNS boolean RETURN NOT EXISTS (SELECT FROM of_a);
		CREATE TABLE constrained (n int CHECK (a_is_empty())); CREATE TABLE triggered (n int);
		CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ASSERT a_is_empty(); RETURN NEW; END';
		CREATE TRIGGER refuse BEFORE INSERT ON triggered FOR EACH ROW EXECUTE FUNCTION refuse();
		CREATE TABLE secured (n int); ALTER TABLE secured ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON secured USING (n = 1);
		CREATE ROLE single LOGIN CONNECTION LIMIT 1; CREATE ROLE loader LOGIN; ALTER ROLE loader SET session_replication_role = replica;
		CREATE ROLE reader LOGIN; GRANT SELECT ON a TO reader; CREATE TABLE closed (n int); ALTER TABLE closed ENABLE ROW LEVEL SECURITY;
		CREATE FUNCTION run(q text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE q; END';
		CREATE SEQUENCE s; GRANT USAGE ON s TO single; GRANT SELECT (n) ON triggered TO reader;
		REVOKE EXECUTE ON FUNCTION a_is_empty FROM PUBLIC;
		CREATE ROLE admin BYPASSRLS ROLE app`}
	const lock = "lock: acquire job|SELECT pg_advisory_lock(1)|lock: acquired job|"
	const guarded, rival = "INSERT INTO b SELECT 1 WHERE NOT EXISTS (SELECT FROM a", "|DELETE FROM a"
	for _, c := range []struct{ want, requests, control string }{
		{"a holder's write", lock + "INSERT INTO triggered VALUES (1)" + rival, "INSERT INTO triggered VALUES (1)" + rival},
		{"a holder's write", lock + "INSERT INTO constrained VALUES (1)" + rival, lock + "INSERT INTO b VALUES (1)" + rival},
		{"a holder's write", lock + guarded + ")" + rival, lock + guarded + " FOR SHARE)" + rival},
		// In PostgreSQL 18.6 a row had its ctid back after 204 updates.
		{"ctid", "SELECT ctid FROM a|DELETE FROM a WHERE ctid = '(0,1)'",
			"BEGIN|SELECT ctid FROM a FOR UPDATE|DELETE FROM a WHERE ctid = '(0,1)'"},
		{"setval", "SELECT setval('s', 9)", "SELECT nextval('s')"},
		{"nextval", "BEGIN|SELECT nextval('s')|REDIS|COMMIT", "BEGIN|REDIS|SELECT nextval('s')|COMMIT|REDIS"},
		{"own value", "DO $$ BEGIN PERFORM setval('s', nextval('s') + 9); END $$", "SELECT nextval('s')"},
		{"privileges of reader on s", "@db reader x|SELECT nextval('s')", "@db reader x|TABLE a"},
		{"privileges of reader on a_is_empty", "@db reader x|SELECT a_is_empty()", "SELECT a_is_empty()"},
		{"privileges of reader on triggered", "@db reader x|TABLE triggered", "TABLE triggered"},
		{"two PostgreSQL databases", "@db u x|TABLE a|@db u y|TABLE a", "@db u x|TABLE a|@db u y|TABLE b"},
		{"addresses", "@db u x|TABLE a|@replica u x|TABLE a", "@localhost u x|TABLE a|@127.0.0.1 u x|TABLE a"},
		{"pooler", "SET default_transaction_isolation = serializable", "SET default_transaction_isolation = 'read committed'"},
		{"pooler", "SELECT set_config('a.b', '1', false)", "SELECT set_config('a.b', '1', true); SET LOCAL a.b = 1; SET TIME ZONE 'UTC'"},
		{"lastval", "SELECT nextval('s')|SELECT lastval()", "BEGIN|SELECT nextval('s')|SELECT lastval()"},
		{"full pool", "@db u x|BEGIN|@db u x|TABLE a", "@db u x|BEGIN|COMMIT|@db u x|TABLE a"},
		{"row security", "TABLE secured", "TABLE a"},
		{"DELETE privilege of reader on a", "@db reader x|DELETE FROM a", "@db reader x|SELECT FROM a|DELETE FROM b"},
		{"policies for reader", "@db reader x|TABLE closed", "TABLE closed"},
		{"dynamic SQL", "SELECT run('TABLE a')", "SELECT a_is_empty()"},
		{"reads through", "SET LOCAL ROLE admin", "SET LOCAL ROLE app"},
		{"limit on connections", strings.Repeat("@db u x|", 98) + "TABLE a", strings.Repeat("@db u x|", 96) + "TABLE a"},
		{"connection limit", "@db single x", "@db u x"},
		{"session_replication_role", "@db loader x", "@db u x"},
	} {
		wiretest.RequireListed(t, c.want, converse(t, db, c.requests))
		wiretest.RequireListed(t, "", converse(t, db, c.control))
	}
	commitsTwice := converse(t, db, "INSERT INTO a VALUES (1); COMMIT; DELETE FROM a")
	wiretest.RequireListed(t, "one request", wiretest.Without("has committed a part", commitsTwice))
	wiretest.RequireListed(t, "has committed a part", wiretest.Without("one request", commitsTwice))
	wiretest.RequireListed(t, "", converse(t, db, "INSERT INTO a VALUES (1); DELETE FROM a"))
}

func TestStateThatStaysInThePoolIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Pooler: database.TransactionMode, Schema: `CREATE TABLE a (id serial, n int); CREATE TABLE b (n int);
		CREATE FUNCTION newest() RETURNS bigint LANGUAGE sql AS 'SELECT lastval()';
		CREATE FUNCTION take() RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_lock(1)';
		ALTER DATABASE postgres SET default_transaction_isolation = serializable`}
	const draw, use = "INSERT INTO a DEFAULT VALUES|", "INSERT INTO b VALUES (currval('a_id_seq'))"
	const lock, session = "BEGIN|SELECT pg_advisory_lock(1)|", "SET SESSION CHARACTERISTICS AS TRANSACTION "
	for _, c := range []struct{ want, requests, control string }{
		{"currval", draw + use, "BEGIN|" + draw + use},
		{"currval", draw + "BEGIN|INSERT INTO b VALUES (1)|" + use, draw + "INSERT INTO a (n) VALUES (currval('a_id_seq'))"},
		{"lastval", draw + "BEGIN|SELECT abs(1)|SELECT lastval()", "INSERT INTO a DEFAULT VALUES; SELECT lastval()"},
		{"lastval", draw + "INSERT INTO b VALUES (lastval())", "INSERT INTO a DEFAULT VALUES RETURNING lastval()"},
		{"lastval", draw + "SELECT newest()", "BEGIN|" + draw + "SELECT newest()"},
		{"temporary", "DROP TABLE IF EXISTS t; CREATE TEMP TABLE t ()", "CREATE TEMP TABLE t (); DROP TABLE t"},
		{"temporary", "CREATE LOCAL TEMP TABLE t ()", "CREATE LOCAL TEMP TABLE t () ON COMMIT DROP"},
		{"temporary", "SELECT 1 AS n INTO TEMP t", "SELECT 1 AS temp"},
		{"temporary", "CREATE TABLE IF NOT EXISTS pg_temp.t ()", "DROP TABLE IF EXISTS pg_temp.t"},
		{"weaker isolation", session + "ISOLATION LEVEL READ COMMITTED", "BEGIN ISOLATION LEVEL READ COMMITTED"},
		{"read_only", session + "READ ONLY", session + "READ WRITE"},
		{"a routine", "DO 'BEGIN PERFORM take(); END'", "DO 'BEGIN PERFORM take(); PERFORM pg_advisory_unlock(1); END'"},
		{"left in the pool", lock + "ROLLBACK", lock + "SELECT pg_advisory_unlock(1)|COMMIT"},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, "", converse(t, db, c.control))
			wiretest.RequireListed(t, c.want, converse(t, db, c.requests))
		})
	}
}

// In PostgreSQL 18.6, a smallserial has ended after 32,767 refused acquires, and 20,000 locks have not fitted into the lock table.
func TestLimitThatNoRunReachesIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE SEQUENCE short MAXVALUE 9999; CREATE SEQUENCE long;
		CREATE TABLE small (id smallserial, k int UNIQUE); CREATE TABLE narrow (id smallint DEFAULT nextval('long'), k int UNIQUE);
		CREATE TABLE wide (id serial, k int UNIQUE); CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1), (2), (3);
		CREATE FUNCTION take() RETURNS void LANGUAGE sql AS 'INSERT INTO small (k) VALUES (1) ON CONFLICT DO NOTHING';
		CREATE PROCEDURE hides() LANGUAGE plpgsql AS 'BEGIN PERFORM FROM a; EXCEPTION WHEN query_canceled THEN NULL; END'`}
	twice := func(table string) string {
		return strings.Repeat("INSERT INTO "+table+" (k) VALUES (1) ON CONFLICT DO NOTHING|", 2) + "SELECT 1"
	}
	locks := func(query string, keys ...string) string {
		return "BEGIN|" + query + "|SELECT pg_advisory_xact_lock(" + strings.Join(keys, ")|SELECT pg_advisory_xact_lock(") + ")"
	}
	const all, hold = "SELECT id FROM a ORDER BY id", "lock: acquire job|BEGIN|SELECT pg_advisory_xact_lock(1)|lock: acquired job|"
	for _, c := range []struct{ want, requests, control string }{
		{"ID column in small", twice("small"), twice("wide")},
		{"ID column in small", "SELECT take()|SELECT take()", "SELECT take()|SELECT nextval('small_id_seq')"},
		{"ID column in narrow", twice("narrow"), "INSERT INTO narrow (k) VALUES (1)"},
		{"sequence short", hold + "SELECT nextval('short')", "SELECT nextval('short')"},
		{"each of many rows", locks(all, "1", "3"), locks(all+" LIMIT 100", "1", "2", "3")},
		{"each of many rows", locks(all, "71", "72", "73"), locks(all, "71", "72")},
		{"each of many rows", "BEGIN|SELECT pg_advisory_xact_lock(id) FROM a", locks("SELECT count(*) FROM a", "1", "2", "3")},
		{"statement timeout", "SET statement_timeout = 100|CALL hides()", "CALL hides()"},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, c.want, converse(t, db, c.requests))
			wiretest.RequireListed(t, "", converse(t, db, c.control))
		})
	}
}

// On PostgreSQL 18 through psycopg, 12 increments of such a balance left 6, and 400 under such a lock left 288.
func TestImmutableFunctionThatReadsOrLocksIsUntested(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE purses (n int);
		CREATE FUNCTION balance() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n FROM public.purses';
		CREATE FUNCTION fresh() RETURNS int LANGUAGE sql STABLE AS 'SELECT n FROM purses';
		CREATE FUNCTION wraps() RETURNS int IMMUTABLE RETURN fresh();
		CREATE FUNCTION locks() RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN 1; END';
		CREATE FUNCTION draws() RETURNS float IMMUTABLE RETURN random();
		CREATE FUNCTION bundled() RETURNS timestamptz IMMUTABLE RETURN now(); ALTER EXTENSION plpgsql ADD FUNCTION bundled;
		CREATE FUNCTION twice(n int) RETURNS int RETURN 2 * n;
		CREATE FUNCTION pure(purses int) RETURNS text IMMUTABLE RETURN to_char(twice(purses), '9')`}
	for query, want := range map[string]string{
		"balance()": "IMMUTABLE", "wraps()": "IMMUTABLE", "locks()": "IMMUTABLE", "draws()": "IMMUTABLE", "bundled()": "IMMUTABLE",
		"fresh(), pure(1)": "",
	} {
		wiretest.RequireUntested(t, want, converse(t, db, "SELECT "+query))
	}
}

// On PostgreSQL 18 a service's leases were born expired after seven requests, and four increments of 1234560 gave 1234561.
func TestValueThatALongerRunSpoilsIsNamed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE FUNCTION frozen() RETURNS timestamptz LANGUAGE sql IMMUTABLE AS 'SELECT now()';
		CREATE FUNCTION fresh() RETURNS timestamptz LANGUAGE sql STABLE AS 'SELECT now()';
		CREATE FUNCTION today() RETURNS date IMMUTABLE RETURN current_date; CREATE FUNCTION pure(snow int) RETURNS int IMMUTABLE RETURN snow;
		CREATE FUNCTION expiry() RETURNS timestamptz LANGUAGE plpgsql AS 'BEGIN RETURN frozen(); END'`}
	for query, want := range map[string]string{"expiry()": "IMMUTABLE", "today()": "IMMUTABLE", "fresh(), pure(1)": ""} {
		wiretest.RequireUntested(t, want, converse(t, db, "SELECT "+query))
	}
	for digits, want := range map[string]string{"0": "extra_float_digits", "-1": "extra_float_digits", "3": ""} {
		wiretest.RequireListed(t, want, converse(t, db, "SET extra_float_digits = "+digits+"|SELECT 1"))
	}
}

// A statement of each kind has damaged data on PostgreSQL 18.
func TestStatementThatARealServerAnswersDifferentlyIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE a (id int PRIMARY KEY, name text, at timestamptz);
		INSERT INTO a VALUES (1, 'Émile'), (2, 'émile');
		CREATE EXTENSION citext; CREATE TABLE users (name citext PRIMARY KEY);
		CREATE TABLE mails (mail text); CREATE UNIQUE INDEX ON mails (lower(mail))`}
	const hold, pair = "lock: acquire job|SELECT 1|lock: acquired job|", "SELECT pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock"
	for _, c := range []struct{ want, requests, control string }{
		{"divided", "BEGIN|" + pair + "(2)", "BEGIN|SELECT pg_try_advisory_xact_lock(1)"},
		{"equal only here", "UPDATE a SET at = clock_timestamp()", "UPDATE a SET at = now()"},
		{"beyond ASCII", "SELECT FROM a WHERE lower(name) = lower('Émile')", "SELECT FROM mails WHERE lower(mail) = lower('Emil 名')"},
		{"beyond ASCII", "SELECT FROM a WHERE name ~* 'É'", "SELECT FROM a WHERE name = 'Émile'"},
		{"beyond ASCII", "SELECT lower(name) FROM a WHERE id = 1", "SELECT name FROM a WHERE id = 1"},
		{"beyond ASCII", "INSERT INTO users VALUES ('Émile')", "INSERT INTO users VALUES ('Emil')"},
		{"beyond ASCII", "INSERT INTO mails VALUES ('Émile')", "INSERT INTO a VALUES (3, 'Émile')"},
		{"xmin", hold + "SELECT xmin FROM a WHERE id = 1", "SELECT xmin FROM a WHERE id = 1"},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, c.want, converse(t, db, c.requests))
			wiretest.RequireListed(t, "", converse(t, db, c.control))
		})
	}
}

// Without row security, the error has "Key (id)=(1) already exists."
func TestDetailOfAViolationIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1);
		CREATE FUNCTION why() RETURNS text LANGUAGE plpgsql AS $$ DECLARE d text; BEGIN INSERT INTO a VALUES (1); RETURN '';
		EXCEPTION WHEN unique_violation THEN GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL; RETURN d; END $$`}
	for sql, want := range map[string]string{
		"INSERT INTO a VALUES (1)": "DETAIL", "SELECT why()": "DETAIL", "INSERT INTO a VALUES (1) ON CONFLICT DO NOTHING": "",
	} {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) { s.try("%s", sql) }), db), alone)
		wiretest.RequireListed(t, want, log)
	}
}

func TestAddressOfAPoolerIsListed(t *testing.T) {
	t.Parallel()
	for requests, want := range map[string]string{
		"@pgbouncer app app|SELECT pg_advisory_lock(1)": "address suggests",
		"@db app app|SELECT pg_advisory_lock(1)":        "session-level",
		"@db app app|SELECT pg_advisory_xact_lock(1)":   "",
	} {
		wiretest.RequireListed(t, want, converse(t, database.Postgres{}, requests))
	}
}

// With a release at about the time of the timeout, PostgreSQL 18.6 has granted the lock in one of ten waits that failed.
func TestCancelledWaitForASessionLockIsListed(t *testing.T) {
	t.Parallel()
	wait := func(timeout, function string) string {
		log, _ := observe(t, targetOf(t, func(s *session) {
			s.do("SELECT pg_advisory_lock(1)")
			s.conn = s.Dial("db:5432")
			s.exchange(wire.Startup(wire.Version3, "user", "app", "database", "app", timeout, "500"))
			require.Contains(t, s.try("SELECT %s(1)", function), "error")
		}), alone)
		return fmt.Sprint(wiretest.Omissions(log))
	}
	require.Contains(t, wait("lock_timeout", "pg_advisory_lock"), "times out")
	require.Contains(t, wait("statement_timeout", "pg_advisory_lock_shared"), "times out")
	require.NotContains(t, wait("lock_timeout", "pg_advisory_xact_lock"), "times out")
}

func TestWhatOnlyASetUpSendsIsListed(t *testing.T) {
	t.Parallel()
	target := targetOf(t, script("SELECT pg_advisory_lock(1)", "WORK"))
	target.Setup = []process.Program{targetOf(t, func(s *session) {
		s.do("ALTER SYSTEM SET idle_session_timeout = 5000")
		s.do("ALTER SYSTEM SET work_mem = 999")
		s.do("GRANT SELECT ON accounts TO PUBLIC")
		s.do("SET local_preload_libraries = ''; ALTER DATABASE postgres SET lock_timeout = '1h'")
	}).Program}
	blocks := map[string]bool{}
	for _, gap := range firstBug(t, explore.Prepare(t.Context(), target, explore.Options{}), "pauses", first).NotTested {
		blocks[gap.What] = gap.Blocking
	}
	require.Subset(t, blocks, map[string]bool{
		"ALTER SYSTEM SET idle_session_timeout": true, "the PostgreSQL setting local_preload_libraries": false,
		"the privileges that a set-up grants or revokes": false,
	})
	require.NotRegexp(t, "work_mem|ALTER DATABASE", fmt.Sprint(blocks))
}

// In PostgreSQL 18.6, a lock timeout at the second write has left half a transfer with each of these routines.
func TestErrorInsideARequestIsListed(t *testing.T) {
	t.Parallel()
	const write = "INSERT INTO a VALUES (1);"
	const routine = "CREATE PROCEDURE %s() LANGUAGE plpgsql AS 'BEGIN " + write + " %s END';"
	db := database.Postgres{Schema: "CREATE TABLE a (n int);" +
		fmt.Sprintf(routine, "hides", "BEGIN "+write+" EXCEPTION WHEN OTHERS THEN NULL; END;") +
		fmt.Sprintf(routine, "expects", "BEGIN "+write+" EXCEPTION WHEN unique_violation THEN NULL; END;") +
		fmt.Sprintf(routine, "commits", "COMMIT; "+write)}
	const lock = "lock: acquire job|SELECT pg_advisory_lock(1)|lock: acquired job|"
	listed := func(name string) string {
		return fmt.Sprint(wiretest.Omissions(converse(t, db, lock+"CALL "+name+"()")))
	}
	require.Contains(t, listed("hides"), "a routine that catches it")
	require.Contains(t, listed("commits"), "has committed a part")
	require.NotContains(t, listed("expects"), "an error")
}

func TestInheritanceIsUntested(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE a (n int); CREATE TABLE child () INHERITS (a);
		CREATE TABLE b (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF b DEFAULT`}
	wiretest.RequireUntested(t, "inherit from a", converse(t, db, "TABLE a"))
	wiretest.RequireUntested(t, "", converse(t, db, "TABLE child|TABLE b"))
}

func TestSettingOfAnotherDatabaseIsUntestedAfterASetUp(t *testing.T) {
	t.Parallel()
	const setting = "CREATE DATABASE shop; CREATE TABLE a (n int); ALTER DATABASE %s SET default_transaction_isolation = serializable"
	for name, want := range map[string]string{"ledger": "default_transaction_isolation of only some", "shop": ""} {
		target := deployed(t, targetOf(t, script("TABLE a")), database.Postgres{Schema: fmt.Sprintf(setting, name)})
		target.Setup = []process.Program{targetOf(t, script("INSERT INTO a VALUES (1)")).Program}
		log, _ := observe(t, explore.Prepare(t.Context(), target, explore.Options{}), alone)
		wiretest.RequireUntested(t, want, log)
	}
}

func TestLoginAfterARestartIsListed(t *testing.T) {
	t.Parallel()
	target := targetOf(t, func(s *session) {
		s.Sleep(2 * time.Second)
		s.connect()
	})
	log, _ := observe(t, target, alone, "at 1s  restart postgres kill")
	wiretest.RequireListed(t, "starts up", log)
	log, _ = observe(t, target, alone)
	wiretest.RequireListed(t, "", log)
}

func TestListenSubscribes(t *testing.T) {
	t.Parallel()
	for sql, want := range map[string]bool{"LISTEN changed": true, "NOTIFY changed": false} {
		log := converse(t, database.Postgres{}, sql)
		require.Equal(t, want, slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool { return q.Subscribes }), sql)
	}
}

func TestReadThatTakesTheLockIsNoCachedValue(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: "CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)"}
	r := requireCorrect(t, deployed(t, targetOf(t, func(s *session) {
		s.do("LISTEN changed")
		s.do("BEGIN")
		s.do("UPDATE tally SET n = %s + 1 WHERE id = 1", s.do("SELECT n FROM tally WHERE id = 1 FOR UPDATE"))
		s.do("COMMIT")
	}), db), "everyday")
	require.NotContains(t, r.fault(t, "contention").Assumptions, "no cached value relies on a message")
}
