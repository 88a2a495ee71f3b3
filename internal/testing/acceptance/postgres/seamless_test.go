package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/wiretest"
)

func TestRaceBetweenTwoSeamsIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE a (id int PRIMARY KEY, n int); INSERT INTO a VALUES (1, 0), (2, 0);
		CREATE TABLE users (id int PRIMARY KEY, mail text UNIQUE); CREATE TABLE events (id serial PRIMARY KEY, n int);
		CREATE TABLE child (id serial, parent int REFERENCES a, n int DEFAULT 1);
		CREATE TABLE seats (late int UNIQUE DEFERRABLE, prompt int UNIQUE);
		CREATE TABLE names (mixed text, plain text, due timestamptz); INSERT INTO names VALUES ('a', 'Al'), ('B', 'bo');
		CREATE TABLE hosts (ip inet, name text COLLATE "C"); INSERT INTO hosts VALUES ('10.0.1.1', 'a'), ('10.0.10.1', 'B');
		CREATE TABLE docs (n int, ms timestamptz(3), us timestamptz); INSERT INTO docs VALUES (0, '2001-01-01', '2001-01-01');
		CREATE TABLE fences (token text, meta jsonb); INSERT INTO fences VALUES ('9', '{"token": 9}');
		CREATE SEQUENCE cached CACHE 20; CREATE TABLE tokens (n int DEFAULT nextval('cached'));
		CREATE TABLE tickets (n int GENERATED ALWAYS AS IDENTITY (CACHE 20));
		CREATE UNLOGGED SEQUENCE volatile; CREATE UNLOGGED TABLE seen (n int); CREATE TABLE counters (last_value int);
		CREATE TABLE beats (bare timestamp, zoned timestamptz); INSERT INTO beats DEFAULT VALUES;
		CREATE TABLE made (utc timestamptz DEFAULT timezone('utc', now()), plain timestamptz DEFAULT now(), touched timestamptz);
		CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.touched := now() AT TIME ZONE 'utc'; RETURN NEW; END $$;
		CREATE TRIGGER touch BEFORE INSERT ON made FOR EACH ROW EXECUTE FUNCTION touch();
		CREATE FUNCTION old_utc() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM made WHERE utc < now()';
		CREATE FUNCTION old_plain() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM made WHERE plain < now()';
		CREATE FUNCTION beat() RETURNS void LANGUAGE sql AS $$ UPDATE beats SET zoned = now() AT TIME ZONE 'utc', bare = now() $$;
		CREATE FUNCTION newest() RETURNS bigint LANGUAGE sql AS 'SELECT last_value FROM events_id_seq';
		CREATE FUNCTION counted() RETURNS int LANGUAGE sql AS 'SELECT last_value FROM counters'; CREATE VIEW shown AS SELECT newest();
		CREATE TABLE ledger (id serial PRIMARY KEY, posted timestamptz DEFAULT now());
		CREATE TABLE paid (id int PRIMARY KEY, at timestamp, refs varchar(99), notes text, uses smallint DEFAULT 0);
		INSERT INTO paid VALUES (1, '2001-01-01 10:00', '', ''), (2, '2001-01-02 10:00', 'a,b', 'a,b');
		CREATE TABLE bills (no text); INSERT INTO bills VALUES ('B-2026-0007'), ('C-0000000007');
		CREATE TABLE log (a int PRIMARY KEY, loose serial, position serial UNIQUE); INSERT INTO log VALUES (1), (2);
		CREATE TABLE stays (days int4range, EXCLUDE USING gist (days WITH &&))`}
	run := func(first, second string) *evidence.Log {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) {
			for sql := range strings.SplitSeq(map[string]string{"c1": first, "c2": second}[s.Name()], "|") {
				s.try("%s", sql)
			}
		}), db), []time.Duration{0, time.Second})
		isAboutPooler := func(o evidence.Omission) bool { return strings.HasSuffix(o.What, "advisory lock behind a pooler") }
		log.Omissions = slices.DeleteFunc(log.Omissions, isAboutPooler)
		return log
	}
	follow := func(column string) string {
		const pages = "SELECT * FROM log WHERE N > 0 ORDER BY N LIMIT 1|SELECT * FROM log WHERE N > 1 ORDER BY N LIMIT 1"
		return strings.ReplaceAll(pages, "N", column)
	}
	nextBill := func(last, next string) string {
		return "SELECT " + last + " FROM bills|INSERT INTO bills VALUES ('" + next + "')"
	}
	upsert := func(rows string) string {
		return "INSERT INTO a VALUES " + rows + " ON CONFLICT (id) DO UPDATE SET n = 1"
	}
	save := func(version, value string) string {
		return "UPDATE docs SET n = 1, " + version + " = " + value + " WHERE " + version + " = '2001-01-01T00:00:00.000Z'"
	}
	const (
		insert, sorted = "INSERT INTO a VALUES (7), (8)", "BEGIN|SELECT FROM a ORDER BY id FOR UPDATE"
		child, first   = "INSERT INTO child (parent) VALUES (1)", "BEGIN|SELECT FROM a WHERE id = 1 FOR "
		pair           = "SELECT pg_advisory_lock(1), pg_advisory_lock(2)"
		user, event    = "INSERT INTO users VALUES (7, 'x@y') ON CONFLICT ", "INSERT INTO events (n) VALUES (1)"
		claim, stay    = " (SELECT id FROM a LIMIT 1 FOR UPDATE SKIP LOCKED)", "INSERT INTO stays VALUES ('[1,5)')"
		transfer       = "UPDATE a SET n = -1 WHERE id = 1|UPDATE a SET n = 1 WHERE id = 2|COMMIT"
		setBoth        = "UPDATE events SET n = 2 WHERE id = 1|UPDATE events SET n = 2 WHERE id = 2|COMMIT"
		serializable   = "BEGIN ISOLATION LEVEL SERIALIZABLE|"
		setOne, setTwo = "UPDATE a SET n = 1 WHERE id = 1|COMMIT", "UPDATE a SET n = 1 WHERE id = 2|COMMIT"
		beat, stale    = "UPDATE beats SET bare = now(), zoned = now()", "SELECT FROM beats WHERE "
		locked, anyRow = "BEGIN|SELECT pg_advisory_xact_lock(1)|", "BEGIN|SELECT FROM a WHERE n = 0 LIMIT 1 FOR UPDATE|"
		unsortedPick   = "ORDER BY returns"
		inUTC          = " AT TIME ZONE 'utc'"
		setDue, isDue  = "UPDATE names SET due = '2027-01-01 00:00:00", "'|SELECT FROM names WHERE due < now()"
	)
	post := func(at string) string {
		return "SELECT * FROM ledger ORDER BY posted DESC LIMIT 1|INSERT INTO ledger (posted) VALUES (" + at + ")|COMMIT"
	}
	page := func(order string) string { return "BEGIN|SELECT id FROM a " + order + " LIMIT 100 OFFSET 0|" }
	after := func(condition string) string {
		return "SELECT * FROM paid WHERE " + condition + " ORDER BY at, id FETCH FIRST 9 ROWS ONLY"
	}
	unbilled := func(offset string) string {
		return "SELECT id FROM a WHERE n = 0 ORDER BY id LIMIT 9 OFFSET " + offset + "|"
	}
	const (
		bill, lastPaid   = "UPDATE a SET n = 1 WHERE id = ANY('{1,2}')|", "'2001-01-02T10:00:00.000Z'"
		addRef, countUse = "UPDATE paid SET refs = concat(refs, ' x') WHERE id = 1", "UPDATE paid SET uses = uses + 1 WHERE id = 1"
		inOrder          = "BEGIN|SELECT id FROM a WHERE n = 0 ORDER BY id LIMIT 9"
		some, drop       = "SELECT id FROM a LIMIT 9", "|DELETE FROM a WHERE id IN ("
	)
	getOrCreate := func(action string) string {
		return "WITH made AS (" + user + action + " RETURNING id) SELECT id FROM made UNION SELECT id FROM users WHERE id = 7"
	}
	for _, c := range []struct{ want, first, second, control string }{
		{"several locks", upsert("(1), (2)"), upsert("(2), (1)"), upsert("(1), (2)")},
		{"several locks", insert, "INSERT INTO a VALUES (8), (7) ON CONFLICT DO NOTHING", insert},
		{"several locks", sorted, "UPDATE a SET n = 1", sorted},
		{"several locks", pair, "SELECT pg_advisory_lock(2), pg_advisory_lock(1)", pair},
		{"divided", "TABLE a", sorted + " SKIP LOCKED", sorted + " SKIP LOCKED LIMIT 1"},
		{"NOWAIT", "UPDATE a SET n = 1 WHERE id = 1", sorted + " NOWAIT", sorted},
		{"another unique index", user + "(id) DO NOTHING", user + "(id) DO NOTHING", user + "DO NOTHING"},
		{"out of order", event, "SELECT FROM events WHERE id > 0", "SELECT FROM events WHERE n > 0"},
		{"out of order", child, "SELECT FROM child WHERE id > 0", "SELECT FROM child WHERE n > 0"},
		{"foreign key", child, first + "UPDATE SKIP LOCKED", first + "NO KEY UPDATE SKIP LOCKED"},
		{"several locks", pair, "SELECT pg_advisory_lock(2), pg_advisory_lock(1)", "SELECT pg_try_advisory_lock(2), pg_try_advisory_lock(1)"},
		{"as a mutex", "BEGIN|SELECT FROM a FOR SHARE", "BEGIN|SELECT FROM a FOR SHARE", "TABLE a"},
		{"several locks", "BEGIN|SELECT FROM a FOR SHARE", sorted, "TABLE a"},
		{"foreign key", "BEGIN|" + child + "|COMMIT", first + "UPDATE SKIP LOCKED", first + "NO KEY UPDATE SKIP LOCKED"},
		{"deferrable", "INSERT INTO seats VALUES (1, 1)", "INSERT INTO seats VALUES (1, 2)", "INSERT INTO seats VALUES (2, 1)"},
		{"collation", "TABLE a", "SELECT FROM names ORDER BY mixed", "SELECT FROM names ORDER BY plain"},
		{"collation", "TABLE a", "SELECT min(mixed) FROM names", `SELECT min(mixed COLLATE "C") FROM names`},
		{"collation", "TABLE a", "SELECT FROM names WHERE plain >= 'Z'", "SELECT FROM names WHERE plain >= 'b'"},
		{"collation", "TABLE a", "SELECT FROM hosts ORDER BY ip::text", "SELECT FROM hosts ORDER BY ip, name"},
		{"collation", "TABLE a", "SELECT min(host(ip)) FROM hosts", "SELECT min(ip) FROM hosts"},
		{"lengths", "TABLE a", "SELECT * FROM fences ORDER BY token LIMIT 1", "SELECT * FROM fences ORDER BY token::int LIMIT 1"},
		{"lengths", "TABLE a", "UPDATE fences SET token = '9' WHERE token <= '9'", "SELECT max(token::int) FROM fences"},
		{"lengths", "TABLE a", "SELECT max(meta->>'token') FROM fences", "SELECT FROM fences WHERE meta->'token' <= '9'"},
		{"milliseconds", "TABLE a", save("ms", "now()"), save("us", "now()")},
		{"milliseconds", "TABLE a", save("us", "date_trunc('milliseconds', now())"), save("ms", "now()") + " AND n = 0"},
		{"milliseconds", "TABLE a", save("us", "'2026-01-01T00:00:01.002+00:00'"), save("us", "'2026-01-01T00:00:01.002000+00:00'")},
		{"untested order", "TABLE a", first + "UPDATE NOWAIT|" + transfer, sorted + " NOWAIT|" + transfer},
		{"untested order", "TABLE a", event + "|" + event + "|BEGIN|" + setBoth, "BEGIN|" + event + "|" + event + "|" + setBoth},
		{"zones", "TABLE a", setDue + isDue, setDue + "+00" + isDue},
		{"as the version", "UPDATE names SET due = '2001-01-01'", "UPDATE names SET due = date_trunc('second', now()) WHERE due = '2001-01-01'",
			"UPDATE names SET due = now() WHERE due = '2001-01-01'"},
		{"untested order", "TABLE a", "BEGIN|" + transfer, sorted + "|" + transfer},
		{"another unique index", user + "DO NOTHING", user + "(id) DO NOTHING", strings.Replace(user, "7", "77", 1) + "(mail) DO NOTHING"},
		{"gaps", "TABLE a", event + ", (2)", insert},
		{"exclusion", stay, stay, "TABLE stays"},
		{"subquery", "TABLE a", "DELETE FROM a WHERE id IN" + claim, "DELETE FROM a WHERE id =" + claim},
		{"advisory locks for rows", "TABLE a", "SELECT FROM a WHERE pg_try_advisory_lock(id) LIMIT 1", "SELECT pg_try_advisory_lock(1) LIMIT 1"},
		{"serialization", serializable + setOne, serializable + setTwo, serializable + setOne},
		{"serialization", serializable + setOne, serializable + setTwo, "BEGIN ISOLATION LEVEL REPEATABLE READ|" + setTwo},
		{"CACHE", "TABLE a", "SELECT nextval('public.cached')", "SELECT nextval('events_id_seq')"},
		{"CACHE", "TABLE a", "INSERT INTO tokens DEFAULT VALUES", event},
		{"CACHE", "TABLE a", "INSERT INTO tickets DEFAULT VALUES", event},
		{"unlogged", "TABLE a", "SELECT nextval('volatile')", "SELECT nextval('events_id_seq')"},
		{"unlogged", "TABLE a", "INSERT INTO seen VALUES (1)", event},
		{"last_value", "TABLE a", "SELECT last_value FROM events_id_seq", "SELECT last_value FROM counters"},
		{"last_value", "TABLE a", "SELECT newest()", "SELECT counted()"},
		{"last_value", "TABLE a", "TABLE shown", "TABLE counters"},
		{"in UTC", "UPDATE beats SET bare = now()" + inUTC, stale + "bare < now()", stale + "bare < timezone('utc', now())"},
		{"in UTC", beat + inUTC, stale + "zoned < now()", stale + "bare < now()"},
		{"in UTC", beat, stale + "zoned < now()" + inUTC, stale + "zoned" + inUTC + " < now()" + inUTC},
		{"in UTC", "INSERT INTO made DEFAULT VALUES", "SELECT utc < now() FROM made", "SELECT plain < now() FROM made"},
		{"in UTC", "INSERT INTO made DEFAULT VALUES", "SELECT touched < now() FROM made", "SELECT touched < now()" + inUTC + " FROM made"},
		{"in UTC", "INSERT INTO made DEFAULT VALUES", "SELECT old_utc()", "SELECT old_plain()"},
		{"in UTC", "SELECT beat()", stale + "zoned < now()", stale + "bare < now()"},
		{"daylight", "SET TIME ZONE 'Europe/Berlin'|" + beat, stale + "bare < now()", stale + "zoned < now()"},
		{"before its lock", "TABLE a", locked + post("now()"), locked + post("clock_timestamp()")},
		{"before its lock", "TABLE a", first + "UPDATE|" + post("DEFAULT"), "SELECT pg_advisory_lock(1)|BEGIN|" + post("DEFAULT")},
		{"pages", "TABLE a", page("") + setOne, page("ORDER BY id") + setOne},
		{"pages", "TABLE a", page("ORDER BY n") + setOne, page("ORDER BY n") + "COMMIT"},
		{"limited query", "TABLE a", inOrder + "|DELETE FROM a|ROLLBACK", "BEGIN|SELECT FROM a LIMIT 1|DELETE FROM a|ROLLBACK"},
		{"limited query", "TABLE a", "BEGIN|" + some + drop + some + ")", "BEGIN|" + some + drop + "1, 2)"},
		{"limited query", "TABLE a", "BEGIN|" + some + "|DELETE FROM a WHERE id <= 2", inOrder + "|DELETE FROM a WHERE id <= 2"},
		{"as it is processed", "TABLE a", unbilled("0") + bill + unbilled("9"), "BEGIN|" + unbilled("0") + bill + unbilled("0")},
		{"as it is processed", "TABLE a", "BEGIN|" + unbilled("0") + bill, page("WHERE n >= 0 ORDER BY id") + bill},
		{"as it is processed", "TABLE a", page("WHERE n = 0 ORDER BY id") + bill, page("WHERE n = 0 AND id > 0 ORDER BY id") + bill},
		{"cursor skips", after("at > '2000-01-01'"), after("at > " + lastPaid), after("(at, id) > (" + lastPaid + ", 2)")},
		{"cursor skips", after("true"), after(lastPaid + " < paid.at AND id > 2"), after("at >= " + lastPaid)},
		{"cursor skips", "TABLE a", follow("loose"), follow("position")},
		{"lengths", "TABLE a", nextBill("max(no)", "B-2026-0008"), nextBill("max(no)", "C-0000000008")},
		{"lengths", "TABLE a", "SELECT max(no) FROM bills|" + strings.Replace(nextBill("max(no)", "B-2026-0008"), "|", " WHERE no > 'C'|", 1),
			"TABLE a"},
		{"lengths", "TABLE a", nextBill("max(no)", "B-2026-0017"), nextBill("max(no)", "B-2026-0003")},
		{"lengths", "TABLE a", nextBill("max(no)", "B-2026-0008"), nextBill("max(right(no, 4)::int)", "B-2026-0008")},
		{"outgrows the column paid.refs", addRef, addRef, "UPDATE paid SET refs = right(concat(refs, ' x'), 50) WHERE id = 1"},
		{"outgrows the column paid.refs", "TABLE a", "UPDATE paid SET refs = 'a,b,c'", "UPDATE paid SET notes = 'a,b,c', refs = 'b,c'"},
		{"outgrows the column paid.uses", countUse, countUse, countUse + "|UPDATE paid SET uses = 0 WHERE id = 1"},
		{"choice", "TABLE a", anyRow + event + "|COMMIT", anyRow + setOne},
		{"choice", "TABLE a", anyRow + "COMMIT", sorted + " LIMIT 1|COMMIT"},
		{unsortedPick, "TABLE a", anyRow + setOne, sorted + " LIMIT 1|" + setOne},
		{unsortedPick, "TABLE a", anyRow + setOne, strings.TrimSuffix(anyRow, "|") + " SKIP LOCKED|" + setOne},
		{"neither", "TABLE a", getOrCreate("DO NOTHING"), getOrCreate("(id) DO UPDATE SET id = 7")},
		{"neither", "TABLE a", getOrCreate("DO NOTHING"), user + "DO NOTHING; SELECT id FROM users"},
		{"NOTIFY", "TABLE a", "NOTIFY c", "LISTEN c"},
	} {
		t.Run(c.want, func(t *testing.T) {
			for second, want := range map[string]string{c.second: c.want, c.control: ""} {
				log := run(c.first, second)
				if c.want == "pages" || c.want == "choice" { // Their rows also come from a LIMIT without ORDER BY.
					log = wiretest.Without(unsortedPick, log)
				}
				// These two have tests of their own.
				wiretest.RequireListed(t, want, wiretest.Without("the DETAIL", wiretest.Without("locks of one statement", log)))
			}
		})
	}
}

func TestTryRightAfterACloseIsListed(t *testing.T) {
	t.Parallel()
	const try, row = "SELECT pg_try_advisory_xact_lock(1)", "SELECT FROM accounts WHERE id = 1 FOR UPDATE"
	for _, c := range []struct {
		want, first, second string
		pause               time.Duration
	}{
		{"outlasts", try, try, 0},
		{"outlasts", row, row + " NOWAIT", 0},
		{"", row, row, 0},
		{"", try + "; COMMIT", try, 0},
		{"", try, try, time.Second},
	} {
		log, _ := observe(t, targetOf(t, func(s *session) {
			s.do("BEGIN; %s", c.first)
			s.send(wire.Message{Type: wire.Terminate})
			s.hangUp()
			s.Sleep(c.pause)
			s.another().do("BEGIN; %s", c.second)
		}), alone)
		wiretest.RequireListed(t, c.want, log)
	}
}

func TestSettingThatARoutineLeavesBehindAPoolerIsListed(t *testing.T) {
	t.Parallel()
	db := pooler
	db.Schema = `CREATE FUNCTION sets() RETURNS void LANGUAGE plpgsql AS $$ BEGIN SET lock_timeout = 5; END $$;
		CREATE FUNCTION calls() RETURNS void LANGUAGE sql AS 'SELECT sets()';
		CREATE FUNCTION tenant(id text) RETURNS text LANGUAGE sql AS $$ SELECT set_config('app.tenant', lower(id), false) $$;
		CREATE FUNCTION scoped() RETURNS text LANGUAGE sql SET lock_timeout = 5 AS $$ SELECT set_config('app.tenant', lower('a'), true) $$`
	run := func(sql string) *evidence.Log {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) { s.do("%s", sql) }), db), alone)
		return log
	}
	for sql, want := range map[string]string{
		"SELECT calls()": "lock_timeout behind", "SELECT tenant('a')": "app.tenant behind", "SELECT scoped()": "",
		"DO $$ BEGIN EXECUTE format('SET lock_timeout = %L', 5); END $$": "lock_timeout behind",
		"DO $$ BEGIN SET LOCAL lock_timeout = 5; END $$":                 "",
	} {
		wiretest.RequireListed(t, want, run(sql))
	}
	db.Pooler = ""
	wiretest.RequireListed(t, "", run("SELECT calls()"))
}

func TestPreparedStatementThatAPoolerMayLoseIsListed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ want, before, name string }{{"unnamed", "SELECT", ""}, {"", "BEGIN", ""}, {"a named", "SELECT", "s"}} {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) {
			s.do("%s", c.before)
			s.send(wire.New(wire.Parse, c.name, "SELECT 1", "\x00"))
			s.ask(wire.Message{Type: wire.Sync})
			s.send(wire.New(wire.Bind, "", c.name, "\x00\x00\x00\x00\x00"))
			s.ask(wire.Message{Type: wire.Sync})
		}), pooler), alone)
		wiretest.RequireListed(t, c.want, log)
	}
}

func TestIsolationThatARoutineTakesFromItsArgumentIsUntested(t *testing.T) {
	t.Parallel()
	db := pooler
	db.Schema = `CREATE FUNCTION isolate(level text) RETURNS text LANGUAGE sql
		AS $$ SELECT set_config('default_transaction_isolation', level, false) $$`
	for call, want := range map[string]string{
		"isolate('serializable')": "isolation", "set_config('default_transaction_isolation', 'read committed', false)": "",
	} {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) { s.do("SELECT %s", call) }), db), alone)
		wiretest.RequireUntested(t, want, log)
	}
}

func TestIDThatIsNeitherUniqueNorRisingIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE grants (id bigserial PRIMARY KEY, name text UNIQUE, until timestamptz);
		CREATE TABLE guarded (token text, n bigint); INSERT INTO guarded VALUES ('', 0)`}
	const uuid = "'019b76da-a800-7000-8000-00000000abcd'"
	for _, c := range []struct{ want, set, control string }{
		{"UUIDs", "token = " + uuid + " WHERE token < " + uuid, "token = " + uuid + " WHERE n < 1"},
		{"lock's row", "n = 1 WHERE n < 1", "n = 7 WHERE n < 7"},
		{"ID of a connection", "token = 'pid-{pid}'", "token = 'pid-{pid}0'"},
	} {
		for set, want := range map[string]string{c.set: c.want, c.control: ""} {
			target := deployed(t, targetOf(t, func(s *session) {
				s.do("INSERT INTO grants (name, until) VALUES ('a', now() + '1h')")
				s.do("UPDATE guarded SET %s", strings.ReplaceAll(set, "{pid}", fmt.Sprint(s.pid)))
			}), db)
			target.Program.Unmarked, target.Program.Lock = true, evidence.Patterns{"lease:grants/a"}
			log, _ := observe(t, target, alone)
			wiretest.RequireListed(t, want, log)
		}
	}
}

func TestLeaseThatNeedsItsRoundedSecondIsListed(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE turns (name text PRIMARY KEY, who text,
			coarse timestamptz(0), fine timestamptz, unix bigint, single real, double float8);
		INSERT INTO turns VALUES ('a')`}
	for _, c := range []struct {
		want, set string
		work      time.Duration
	}{
		{"rounded", "coarse = now() + '2s'", 0},
		{"", "fine = now() + '2s'", 0},
		{"4-byte float", "single = extract(epoch FROM now()) + 70.5", 0},
		{"", "double = extract(epoch FROM now()) + 70.5", 0},
		{"rounded", "unix = extract(epoch FROM now()) + 10", 9500 * time.Millisecond},
		{"", "unix = extract(epoch FROM now()) + 10", 8 * time.Second},
	} {
		target := deployed(t, targetOf(t, func(s *session) {
			s.do("UPDATE turns SET who = 'me', %s WHERE who IS NULL", c.set)
			s.Sleep(c.work)
			s.do("UPDATE turns SET who = NULL")
		}), db)
		target.Program.Unmarked, target.Program.Lock = true, evidence.Patterns{"lease:turns/a"}
		log, _ := observe(t, target, alone)
		wiretest.RequireListed(t, c.want, log)
	}
}
