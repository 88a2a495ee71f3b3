package postgres

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/fault"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

var seamTables = database.Postgres{Schema: `
	CREATE TABLE seats (id serial PRIMARY KEY, seat int, paid bool); CREATE UNIQUE INDEX ON seats (seat) WHERE paid;
	CREATE TABLE tasks (id int PRIMARY KEY, state text); INSERT INTO tasks VALUES (1, 'new'), (2, 'new');
	CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0);
	CREATE TABLE notes (task int REFERENCES tasks ON DELETE CASCADE);
	CREATE TABLE late (id serial PRIMARY KEY, careful bool);
	CREATE FUNCTION only_one() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
		IF NEW.careful THEN PERFORM pg_advisory_xact_lock(1); END IF;
		IF (SELECT count(*) FROM late) > 1 THEN RAISE 'taken'; END IF;
		RETURN NULL;
	END $$;
	CREATE CONSTRAINT TRIGGER only_one AFTER INSERT ON late INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION only_one();
	CREATE FUNCTION add_one(row_id int, careful bool) RETURNS void LANGUAGE plpgsql AS $$ DECLARE seen int; BEGIN
		INSERT INTO tally VALUES (row_id, 1) ON CONFLICT DO NOTHING;
		IF FOUND THEN RETURN; END IF;
		PERFORM FROM tally WHERE careful FOR UPDATE;
		SELECT n INTO seen FROM tally WHERE id = row_id;
		UPDATE tally SET n = seen + 1 WHERE id = row_id;
	END $$;
	CREATE TABLE turns (k int PRIMARY KEY, owner text, expires timestamptz);
	CREATE FUNCTION sweep_and_insert(me text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		DELETE FROM turns WHERE expires < now();
		INSERT INTO turns VALUES (1, me, now() + '10s') ON CONFLICT DO NOTHING;
		RETURN FOUND;
	END $$;
	CREATE FUNCTION check_and_upsert(me text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		PERFORM pg_advisory_xact_lock(1);
		IF EXISTS (SELECT FROM turns WHERE expires > now()) THEN RETURN false; END IF;
		INSERT INTO turns VALUES (1, me, now() + '10s') ON CONFLICT (k) DO UPDATE SET owner = me, expires = now() + '10s';
		RETURN true;
	END $$;
	CREATE FUNCTION take_turn(me text, careful bool) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		INSERT INTO turns VALUES (1, me, now() + '10s') ON CONFLICT DO NOTHING;
		IF FOUND THEN RETURN true; END IF;
		IF EXISTS (SELECT FROM turns WHERE expires > now()) THEN RETURN false; END IF;
		UPDATE turns SET owner = me, expires = now() + '10s' WHERE k = 1 AND (expires <= now() OR NOT careful);
		RETURN FOUND;
	END $$;`}

// What a statement sees and rechecks is in PostgreSQL's manual, 13.2 "Transaction Isolation".
func TestRaceInsideARequestFailsAndItsTwinPasses(t *testing.T) {
	t.Parallel()
	const claim = "UPDATE tasks SET state = 'run' WHERE id = (SELECT id FROM tasks WHERE state = 'new' LIMIT 1 FOR UPDATE SKIP LOCKED)"
	const try, add = "SELECT pg_try_advisory_xact_lock(1)", "UPDATE tally SET n = READ + 1 WHERE id = 1"
	for _, c := range []struct {
		name, requests, bug, twin, says string
		pinned                          bool
	}{
		{name: "partial index", bug: "false", twin: "true",
			requests: "INSERT INTO seats (seat, paid) SELECT 7, %s WHERE NOT EXISTS (SELECT FROM seats WHERE seat = 7) ON CONFLICT DO NOTHING"},
		{name: "deferred trigger", requests: "BEGIN|INSERT INTO late (careful) VALUES (%s)|COMMIT", bug: "false", twin: "true"},
		{name: "a later caller's path", requests: "SELECT add_one(2, %s)", bug: "false", twin: "true"},
		{name: "try-lock after the snapshot", bug: "repeatable read", twin: "read committed", says: "before it had the lock",
			requests: "BEGIN ISOLATION LEVEL %s|" + try + "|SELECT count(*) FROM seats|INSERT INTO seats (seat) VALUES (READ)|COMMIT"},
		{name: "unlock before the commit", bug: ";", twin: "; COMMIT;", says: "before the server commits",
			requests: "SELECT pg_advisory_lock(1)|SELECT n FROM tally|" + add + "%s SELECT pg_advisory_unlock(1)"},
		{name: "routine", pinned: true, requests: "SELECT add_one(1, %s)", bug: "false", twin: "true"},
		{name: "phantom", pinned: true, requests: claim + "%s", bug: " AND NOT EXISTS (SELECT FROM tasks WHERE state = 'run')"},
		{name: "old value", pinned: true, requests: "WITH o AS (SELECT n FROM tally%s) UPDATE tally SET n = o.n + 1 FROM o", twin: " FOR UPDATE"},
		{name: "try-lock in a query", pinned: true, says: "takes its snapshot", requests: "BEGIN|%s|" + add + "|COMMIT",
			bug: "SELECT n FROM tally WHERE pg_try_advisory_xact_lock(1)", twin: try + "|SELECT n FROM tally"},
		{name: "takeover", pinned: true, says: "c3", bug: "false", twin: "true",
			requests: "SELECT take_turn(NAME, %s)|WORK|DELETE FROM turns WHERE owner = NAME"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.pinned {
				pinned.Only(t)
			}
			verdict := func(variant string) result {
				requests := strings.Split(fmt.Sprintf(c.requests, variant), "|")
				return firstBug(t, deployed(t, targetOf(t, script(requests...)), seamTables), "pauses", 0)
			}
			twin := verdict(c.twin)
			assert.Equal(t, testreport.Pass, twin.Status, "%v", twin.NotTested)
			bug := verdict(c.bug)
			require.Equal(t, testreport.Fail, bug.Status, "%v", bug.NotTested)
			require.Contains(t, fmt.Sprint(bug.errors()[0].Timeline), "the server begins")
			require.Contains(t, bug.errors()[0].Detail, cmp.Or(c.says, "is not atomic"))
		})
	}
}

// See the notes on row movement in the manual's page on UPDATE.
func TestUpdateFailsIfARivalMovesItsRowToAnotherPartition(t *testing.T) {
	t.Parallel()
	tables := database.Postgres{Schema: `CREATE TABLE orders (id int, state text, paid int, PRIMARY KEY (id, state)) PARTITION BY LIST (state);
		CREATE TABLE fresh PARTITION OF orders FOR VALUES IN ('new'); CREATE TABLE rest PARTITION OF orders DEFAULT;
		INSERT INTO orders VALUES (1, 'new', 0);`}
	for state, fails := range map[string]bool{"paying": true, "new": false} {
		job := script("UPDATE orders SET paid = paid + 10, state = '" + state + "' WHERE id = 1")
		r := firstBug(t, deployed(t, targetOf(t, job), tables), "pauses", 0)
		// The script ignores its errors.
		assert.Equal(t, fails, strings.Contains(fmt.Sprint(r.NotTested), "a write that loses a race"), state)
	}
}

func TestBlindWriteInARoutineRulesOutAPass(t *testing.T) {
	t.Parallel()
	r := firstBug(t, targetOf(t, script("SELECT set_balance(5)")), "pauses", first)
	require.Contains(t, fmt.Sprint(r.NotTested), "writes without a read")
}

func TestOnlyRequestsThatMayRaceHaveSeams(t *testing.T) {
	t.Parallel()
	for requests, seams := range map[string]int{
		"SELECT n FROM tally": 0,
		"INSERT INTO tally VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 2":      0,
		"UPDATE tally SET n = n + 1 WHERE id = 1 AND (n = 0 OR n = 1)":              0,
		"BEGIN|SELECT n FROM tally FOR UPDATE|DELETE FROM tasks|COMMIT":             0,
		"SELECT pg_try_advisory_lock(1)":                                            0,
		"INSERT INTO notes VALUES (1)":                                              0,
		"DELETE FROM tasks":                                                         2,
		"UPDATE tasks SET state = id WHERE id = 1 OR state = 'run'":                 2,
		"BEGIN|UPDATE tally SET n = (SELECT count(*) FROM tasks)|COMMIT":            1,
		"BEGIN|SELECT FROM tally, tasks FOR UPDATE OF tally SKIP LOCKED":            1,
		"INSERT INTO seats (seat) VALUES (1)|SELECT min(id) FROM seats":             2,
		"INSERT INTO seats (seat) VALUES (1)|SELECT min(seat) FROM seats":           0,
		"UPDATE tally SET n = 1 WHERE pg_try_advisory_xact_lock(1)":                 2,
		"UPDATE tasks SET state = id WHERE id > 0 AND (id = 1 OR state = 'run')":    2,
		"INSERT INTO turns VALUES (1)|UPDATE turns SET expires = now() WHERE k = 1": 2,
		"INSERT INTO turns VALUES (1)|UPDATE turns SET owner = 'me' WHERE k = 1":    0,
		"TABLE tally; TABLE tasks":                                                  2,
		"DO $$ BEGIN FOR i IN 1..9 LOOP UPDATE tally SET n = i; END LOOP; END $$":   3,
	} {
		found := 0
		for _, q := range converse(t, seamTables, requests).Requests {
			found += len(q.Seams)
		}
		assert.Equal(t, seams, found, requests)
	}
}

func TestStalledStatementCommitsUnlessTheServerCrashes(t *testing.T) {
	t.Parallel()
	db := seamTables
	db.Invariants = []string{"SELECT count(*) = 0 FROM tasks"}
	target := deployed(t, targetOf(t, script("SET statement_timeout = 100", "DELETE FROM tasks")), db)
	for seam := 1; seam <= 2; seam++ {
		c := runner.Case{Starts: alone}
		c.HoldBacks = []runner.HoldBack{{HoldBack: process.HoldBack{Request: 3, For: time.Second, Seam: seam}}}
		log, _ := observeCase(t, target, c)
		require.Empty(t, log.BrokenInvariants)
		require.Equal(t, time.Second, log.Requests[2].Executed.At-log.Requests[2].Sent.At)

		log, _ = observeCase(t, target, c.At(time.Second/2, fault.Restart("postgres", fault.ProcessCrash, 0)))
		require.Len(t, log.BrokenInvariants, 1)
	}
}

func TestLeaseThatARoutineTakesIsRecognized(t *testing.T) {
	t.Parallel()
	const rest = "|WORK|DELETE FROM turns WHERE owner = NAME"
	for _, acquire := range []string{"SELECT sweep_and_insert(NAME)", "SELECT check_and_upsert(NAME)", "BEGIN|SELECT sweep_and_insert(NAME)|COMMIT"} {
		r := firstBug(t, deployed(t, targetOf(t, script(strings.Split(acquire+rest, "|")...)), seamTables), "pauses", first)
		require.NotNil(t, r.Lock, acquire)
		assert.Equal(t, []string{"lease:turns/1"}, r.Lock.Keys, acquire)
	}
}

func TestSavedRunKeepsItsSeam(t *testing.T) {
	t.Parallel()
	saved := filepath.Join(t.TempDir(), "run.txt")
	simrun(t, 1, "test", "scripts/worker.py", "--postgres", "schema.sql", "--profile", "everyday", "--fail-fast",
		"--show", "not-serializable", "--save", saved, "--", "subquery")
	require.Contains(t, readFile(t, saved), "_seam")
	simrun(t, 0, "run", saved)
}

func TestColumnBesideAnIncrementIsNoBlindWrite(t *testing.T) {
	t.Parallel()
	gaps := func(assignment string) string {
		target := routes{"count": "UPDATE tally SET " + assignment + ", author = 'ann'"}.target(t)
		db := database.Postgres{Schema: "CREATE TABLE tally (id int PRIMARY KEY, n int, at timestamp, author text);" +
			"INSERT INTO tally VALUES (1, 5);"}
		return fmt.Sprint(firstBug(t, deployed(t, target, db), "everyday", 1).NotTested)
	}
	require.NotContains(t, gaps("n = n + 1"), "writes without a read")
	require.Contains(t, gaps("at = now()"), "writes without a read")
}
