package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
	"locksim/models"
	"locksim/models/redis"
	"locksim/trial"
)

// These names say nothing about locks, or say the wrong thing.
const neutralSchema = `
CREATE TABLE t (k int PRIMARY KEY, i int, b bool, w text, o text, at timestamptz, ms bigint, v int NOT NULL DEFAULT 1, n int DEFAULT 5);
INSERT INTO t (k, i, b, w) VALUES (1, 0, true, 'red');
CREATE TABLE u (k text PRIMARY KEY, w text);
CREATE TABLE s (id serial PRIMARY KEY, k text UNIQUE, o text, at timestamptz);
CREATE TABLE door_locks (id int PRIMARY KEY, owner text, expires_at timestamptz, openings int);
INSERT INTO door_locks VALUES (1, 'ann', '2030-01-01', 7);
`

// script returns a program that sends statements, and stops at a refusal. WORK stands for a deposit,
// SLEEP for a second, NAME for the client's name, READ for the reply to the last SELECT, and LAST for the last reply.
// A statement that begins with "?" may be refused.
func script(statements ...string) func(*session) {
	return func(s *session) {
		read, last := "", ""
		for _, statement := range statements {
			sql, optional := strings.CutPrefix(strings.NewReplacer("NAME", "'"+s.Name()+"'", "READ", read, "LAST", last).Replace(statement), "?")
			switch {
			case sql == "WORK":
				s.deposit()
			case sql == "SLEEP":
				s.Sleep(time.Second)
			case strings.HasPrefix(sql, "lock: "):
				s.Log(sql)
			default:
				last = s.try("%s", sql)
				if strings.HasPrefix(sql, "SELECT") {
					read = last
				}
				if strings.HasPrefix(last, "error") || !optional && (last == "f" || strings.HasSuffix(last, " 0")) {
					return
				}
			}
		}
	}
}

func neutralTarget(t *testing.T, program func(*session)) runner.Target {
	target := targetOf(t, program)
	target.Resources = []models.Resource{database.Postgres{Schema: readFile(t, "schema.sql") + neutralSchema}}
	return target
}

func TestRowsAreLocksByBehaviour(t *testing.T) {
	t.Parallel()
	const (
		millis  = "(extract(epoch FROM now()) * 1000)::bigint"
		takeRow = "UPDATE t SET o = NAME, at = now() + '10s' WHERE k = 1 AND (o IS NULL OR at < now())"
		freeRow = "UPDATE t SET o = NULL WHERE k = 1"
		seed    = "?INSERT INTO u VALUES ('a', 'red') ON CONFLICT DO NOTHING"
		byOwner = "BEGIN|SELECT o IS NULL FROM t WHERE k = 1 FOR UPDATE|UPDATE t SET o = NAME WHERE k = 1|COMMIT|WORK|" +
			"UPDATE t SET o = NULL WHERE k = 1 AND o = NAME"
		// A flag has no expiry, so the test of a correct one finds only that.
		stuck = "never-expires"
		racy  = "overlap-without-fault never-expires"
	)
	advance := func(event int) string {
		return fmt.Sprintf("BEGIN|INSERT INTO t (k, i) VALUES (2, %d) ON CONFLICT (k) DO UPDATE SET i = %[1]d WHERE t.i < %[1]d|"+
			"UPDATE accounts SET balance = balance + 1 WHERE id = 1|COMMIT", event)
	}
	// Each line has variants of the case in its comment.
	secondOfTheirKind := []string{
		"inverted boolean", "seeded word", "seeded word, with markers", "third word", "flag, owner and time", // integer flag
		"boolean, slow steps", "lease in two steps", // integer flag, two steps
		"flag in a transaction, with markers",                         // flag in a transaction
		"unique key beside a serial one",                              // swept lease
		"lease", "lease, unchecked release", "lease without an owner", // release by expiry, in TestRecipes
		"unchecked renewal",                                                                   // foreign-renewal, in TestService
		"lease, never released",                                                               // heartbeat, never released
		"lease by version", "lease shorter than the work", "progress in the row of the lease", // data in the row of the lease
		"write after the release", "read before a flag in a transaction", // data read before the lease in its row
		"date under a row lock",                         // queue under a row lock
		"cleanup under a lock", "own row beside a lock", // status under a lock
		"flag that is reset first", "owner under a row lock, twice", // flag under a row lock
		"row lock of a cursor", "cursor without a lock", // flag in a transaction
	}
	for name, c := range map[string]struct{ script, profile, lock, rules string }{
		"integer flag": {"UPDATE t SET i = 1 WHERE k = 1 AND i = 0|WORK|UPDATE t SET i = 0 WHERE k = 1", "everyday", "lease:t/1", stuck},
		"integer flag, two steps": {"SELECT i = 0 FROM t WHERE k = 1|UPDATE t SET i = 1 WHERE k = 1|WORK|UPDATE t SET i = 0 WHERE k = 1",
			"everyday", "lease:t/1", racy},
		"inverted boolean": {
			"UPDATE t SET b = false WHERE k = 1 AND b|WORK|UPDATE t SET b = true WHERE k = 1", "everyday", "lease:t/1", stuck},
		"boolean, slow steps": {
			"SELECT b FROM t WHERE k = 1|SLEEP|UPDATE t SET b = false WHERE k = 1|WORK|UPDATE t SET b = true WHERE k = 1",
			"everyday", "lease:t/1", racy},
		"seeded word": {seed + "|UPDATE u SET w = 'blue' WHERE k = 'a' AND w = 'red'|WORK|UPDATE u SET w = 'red' WHERE k = 'a'",
			"everyday", "lease:u/a", stuck},
		"third word": {"UPDATE t SET w = 'blue' WHERE k = 1 AND w <> 'blue'|WORK|UPDATE t SET w = 'green' WHERE k = 1",
			"everyday", "lease:t/1", stuck},
		"flag in a transaction": {
			seed + "|BEGIN|UPDATE u SET w = 'blue' WHERE k = 'a' AND w = 'red'|WORK|UPDATE u SET w = 'red' WHERE k = 'a'|COMMIT",
			"everyday", "row:u/a", ""},
		"flag in a transaction, with markers": {
			"BEGIN|lock: acquire job|UPDATE t SET b = false WHERE k = 1 AND b|lock: acquired job|WORK|" +
				"lock: release job|UPDATE t SET b = true WHERE k = 1|COMMIT|lock: released job", "pauses", "row:t/1", ""},
		"read before a flag in a transaction": {read + "|BEGIN|UPDATE t SET i = 1 WHERE k = 1 AND i = 0|SLEEP|" +
			"UPDATE accounts SET balance = READ + 10 WHERE id = 1|UPDATE t SET i = 0 WHERE k = 1|COMMIT", "everyday", "row:t/1", "lost-update"},
		"unique key beside a serial one": {
			"INSERT INTO s (k, o) VALUES ('a', NAME)|WORK|DELETE FROM s WHERE k = 'a'", "everyday", "lease:s/a", stuck},
		"swept lease": {
			"?DELETE FROM s WHERE k = 'a' AND at < now()|INSERT INTO s (k, o, at) VALUES ('a', NAME, now() + '10s') ON CONFLICT DO NOTHING|" +
				"WORK|DELETE FROM s WHERE k = 'a' AND o = NAME", "everyday", "lease:s/a", ""},
		"lease":                    {takeRow + "|WORK|" + freeRow + " AND o = NAME", "pauses", "lease:t/1", ""},
		"lease, unchecked release": {takeRow + "|WORK|" + freeRow, "pauses", "lease:t/1", "releases-foreign-lock"},
		"lease, never released":    {takeRow + "|WORK", "pauses", "lease:t/1", ""},
		"lease without an owner": {"UPDATE t SET ms = " + millis + " + 10000 WHERE k = 1 AND coalesce(ms, 0) < " + millis +
			"|WORK|UPDATE t SET ms = 0 WHERE k = 1", "pauses", "lease:t/1", "releases-foreign-lock"},
		"heartbeat, never released": {"UPDATE t SET o = NAME, at = now() WHERE k = 1 AND (o IS NULL OR at < now() - interval '10s')|WORK",
			"pauses", "lease:t/1", ""},
		"data in the row of the lease": {"UPDATE t SET w = NAME WHERE k = 1|" + takeRow + "|SELECT n FROM t WHERE k = 1|SLEEP|" +
			"UPDATE t SET n = LAST + 1 WHERE k = 1|" + freeRow + " AND o = NAME", "pauses", "lease:t/1", ""},
		"data read before the lease in its row": {"SELECT n FROM t WHERE k = 1|" + takeRow + "|SLEEP|UPDATE t SET n = READ + 1 WHERE k = 1|" +
			freeRow + " AND o = NAME", "pauses", "lease:t/1", "lost-update"},
		"flag, owner and time": {"BEGIN|UPDATE t SET i = 1, o = NAME, at = now() WHERE k = 1 AND i = 0|COMMIT|WORK|" +
			"UPDATE t SET i = 0, o = NULL, at = NULL WHERE k = 1", "everyday", "lease:t/1", stuck},
		"flag under a row lock": {"BEGIN|SELECT i = 0 FROM t WHERE k = 1 FOR UPDATE|UPDATE t SET i = 1 WHERE k = 1|COMMIT|WORK|" +
			"UPDATE t SET i = 0 WHERE k = 1", "everyday", "lease:t/1", stuck},
		"lease by version": {"SELECT v FROM t WHERE k = 1 AND (o IS NULL OR at < now())|" +
			"UPDATE t SET o = NAME, at = now() + '10s', v = LAST + 1 WHERE k = 1 AND v = LAST|WORK|" + freeRow + " AND o = NAME",
			"pauses", "lease:t/1", ""},
		"lease in two steps": {
			"SELECT count(*) = 0 FROM s WHERE k = 'a' AND at > now()|INSERT INTO s (k, o, at) VALUES ('a', NAME, now() + '10s') " +
				"ON CONFLICT (k) DO UPDATE SET o = NAME, at = excluded.at|WORK|DELETE FROM s WHERE k = 'a' AND o = NAME",
			"everyday", "lease:s/a", "overlap-without-fault"},
		"lease shorter than the work": {strings.Replace(takeRow, "10s", "0.3s", 1) + "|WORK|" + freeRow + " AND o = NAME AND at > now()",
			"everyday", "lease:t/1", "overlap-without-fault"},
		"unchecked renewal": {takeRow + "|SLEEP|UPDATE t SET at = now() + '10s' WHERE k = 1|SLEEP|" + freeRow + " AND o = NAME",
			"pauses", "lease:t/1", "renews-foreign-lock"},
		"progress in the row of the lease": {
			strings.Replace(takeRow, "SET", "SET w = 'began',", 1) + "|UPDATE t SET w = NULL WHERE k = 1 AND o = NAME|" +
				"WORK|UPDATE t SET w = 'red', o = NULL WHERE k = 1 AND o = NAME", "everyday", "lease:t/1", ""},
		"seeded word, with markers": {
			"lock: acquire job|" + seed + "|UPDATE u SET w = 'blue' WHERE k = 'a' AND w = 'red'|lock: acquired job|WORK|" +
				"lock: release job|UPDATE u SET w = 'red' WHERE k = 'a'|lock: released job", "everyday", "lease:u/a", stuck},
		"write after the release": {
			takeRow + "|SELECT n FROM t WHERE k = 1|" + freeRow + " AND o = NAME|SLEEP|UPDATE t SET n = READ + 1 WHERE k = 1",
			"everyday", "lease:t/1", "works-without-lock"},

		"ignored refusal": {"?UPDATE t SET i = 1 WHERE k = 1 AND i = 0|WORK|UPDATE t SET i = 0 WHERE k = 1", "everyday", "", "lost-update"},
		"date under a row lock": {
			"BEGIN|SELECT at FROM t WHERE k = 1 FOR UPDATE|WORK|UPDATE t SET at = now() + '30d', o = NAME WHERE k = 1|COMMIT",
			"everyday", "row:t/1", ""},
		"insert if missing": {"?INSERT INTO s (k, o, at) VALUES ('a', NAME, now() + '1h') ON CONFLICT DO NOTHING|" +
			"UPDATE accounts SET balance = balance + 1 WHERE id = 1", "everyday", "", ""},
		"cleanup under a lock": {
			"SELECT pg_advisory_lock(1)|?UPDATE door_locks SET owner = 'nobody', expires_at = now() WHERE expires_at > now()|WORK|" +
				"SELECT pg_advisory_unlock(1)", "everyday", "advisory-lock:1", ""},
		"data with the names of a lease": {"SELECT openings FROM door_locks WHERE id = 1|SLEEP|" +
			"UPDATE door_locks SET openings = LAST + 1, owner = NAME WHERE id = 1", "everyday", "", "lost-update"},
		"optimistic version": {
			"SELECT v FROM t WHERE k = 1|SLEEP|UPDATE t SET v = LAST + 1, at = now() WHERE k = 1 AND v = LAST", "everyday", "", ""},
		"owner under a row lock, twice": {byOwner + "|SLEEP|" + byOwner, "everyday", "lease:t/1", stuck},
		"flag that is reset first": {"SELECT k FROM t WHERE k = 1|?UPDATE t SET b = false WHERE k = 1 AND v = 1|" +
			"UPDATE t SET b = true, v = v + 1 WHERE k = 1 AND NOT b|WORK|UPDATE t SET b = false WHERE k = 1",
			"everyday", "lease:t/1", stuck},
		"checkpoint that only advances": {advance(1) + "|" + advance(2) + "|" + advance(3), "everyday", "", ""},
		"coupon with an end date": {
			"INSERT INTO s (k, o, at) VALUES ('a', 'sale', '2026-06-01') ON CONFLICT DO NOTHING|WORK", "everyday", "", ""},
		"claim for good": {"INSERT INTO u VALUES ('a', 'red') ON CONFLICT DO NOTHING|WORK|SELECT w FROM u WHERE k = 'a'", "everyday", "", ""},
		"status under a lock": {"SELECT pg_advisory_lock(1)|SELECT w FROM t WHERE k = 1|UPDATE t SET w = 'blue' WHERE k = 1|WORK|" +
			"UPDATE t SET w = 'red' WHERE k = 1|SELECT pg_advisory_unlock(1)", "everyday", "advisory-lock:1", ""},
		"own row beside a lock": {"INSERT INTO u VALUES (NAME, 'up')|SELECT pg_advisory_lock(1)|WORK|SELECT pg_advisory_unlock(1)|" +
			"DELETE FROM u WHERE k = NAME", "everyday", "advisory-lock:1", ""},
		"row lock of a cursor": {"BEGIN|DECLARE c CURSOR FOR SELECT k FROM t WHERE k = 1 FOR UPDATE|FETCH 9 FROM c|WORK|COMMIT",
			"everyday", "row:t/1", ""},
		"cursor without a lock": {
			"BEGIN|DECLARE c CURSOR FOR SELECT k FROM t WHERE k = 1|FETCH 9 FROM c|WORK|COMMIT", "everyday", "", "lost-update"},
		"queue under a row lock": {"BEGIN|SELECT k FROM t WHERE w = 'red' FOR UPDATE SKIP LOCKED|WORK|" +
			"UPDATE t SET w = 'blue' WHERE k = 1 AND w = 'red'|COMMIT", "everyday", "row:t/1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if slices.Contains(secondOfTheirKind, name) {
				pinned.Only(t)
			}
			r := test(t, neutralTarget(t, script(strings.Split(c.script, "|")...)), c.profile)
			require.Equal(t, c.lock, strings.Join(r.Lock.Keys, " "))
			var broken []string
			for _, f := range r.errors() {
				broken = append(broken, f.Rule)
			}
			require.Equal(t, c.rules, strings.Join(broken, " "))
			require.NotEqual(t, testreport.Inconclusive, r.Status, "%+v", r.NotTested)
		})
	}
}

func TestTimelineShowsTheStatementThatACommitMakesEffective(t *testing.T) {
	t.Parallel()
	const release = "UPDATE t SET o = NULL WHERE k = 1"
	r := firstBug(t, neutralTarget(t, script("UPDATE t SET o = NAME, at = now() + '10s' WHERE k = 1 AND (o IS NULL OR at < now())",
		"WORK", "BEGIN", release, "COMMIT")), "pauses", unlimited)
	steps := r.errors()[0].Timeline
	require.Contains(t, steps[len(steps)-1].Text, release+"; COMMIT -> ")
}

func TestSessionLockThatEachJobTakesAgainGetsAWarning(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for function, warned := range map[string]bool{"pg_try_advisory_lock": true, "pg_try_advisory_xact_lock": false} {
		job := script("BEGIN", "SELECT "+function+"(1)", "WORK", "COMMIT")
		r := test(t, neutralTarget(t, func(s *session) { job(s); job(s) }), "everyday")
		require.Equal(t, testreport.Pass, r.Status, function)
		stranded := func(f testreport.Finding) bool { return f.Rule == "stranded-lock" }
		require.Equal(t, warned, slices.ContainsFunc(r.Findings, stranded), function)
	}
}

func TestTableWithoutAKey(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const (
		schema = "CREATE TABLE present (who text);"
		claim  = "INSERT INTO present SELECT NAME WHERE NOT EXISTS (SELECT FROM present)"
	)
	result := func(statements ...string) testreport.Result {
		target := targetOf(t, script(statements...))
		target.Resources = []models.Resource{database.Postgres{Schema: readFile(t, "schema.sql") + schema}}
		return *test(t, target, "everyday").Result
	}
	ownRow := result("INSERT INTO present VALUES (NAME)", "SELECT who FROM present", "SLEEP", "DELETE FROM present WHERE who = NAME")
	require.Empty(t, ownRow.Findings)

	// Two such inserts both succeed on a real server, if they run at once.
	require.Equal(t, testreport.Fail, result(claim, "WORK").Status)
	require.Equal(t, testreport.Fail, result("BEGIN", claim, "COMMIT", "WORK").Status)
}

func TestLeaseIsNamedByTheUniqueKeyThatCopiesShare(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for _, table := range []string{"owner_first", "name_first"} {
		target := deployed(t, targetOf(t, script("?DELETE FROM "+table+" WHERE at < now()",
			"INSERT INTO "+table+" VALUES (NAME, 'a', now() + '10s')", "WORK", "DELETE FROM "+table+" WHERE o = NAME")), claimTables)
		require.Equal(t, []string{"lease:" + table + "/a"}, requireCorrect(t, target, "pauses").Lock.Keys)
	}
}

var claimTables = database.Postgres{Schema: `
	CREATE TABLE owner_first (o text PRIMARY KEY, k text UNIQUE, at timestamptz);
	CREATE TABLE name_first (o text UNIQUE, k text PRIMARY KEY, at timestamptz);
	CREATE TABLE turn (k int PRIMARY KEY, o text, at timestamptz);
	INSERT INTO turn VALUES (1, NULL, '2000-01-01');
	CREATE FUNCTION in_one_step(me text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		UPDATE turn SET o = me, at = now() + '10s' WHERE o IS NULL OR at < now();
		RETURN FOUND;
	END $$;
	CREATE FUNCTION in_two_steps(me text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
		PERFORM FROM turn WHERE o IS NULL OR at < now();
		IF FOUND THEN UPDATE turn SET o = me, at = now() + '10s'; END IF;
		RETURN FOUND;
	END $$;`}

func TestAcquireThatRacesInsideTheServerFails(t *testing.T) {
	t.Parallel()
	for routine, want := range map[string]testreport.Status{"in_one_step": testreport.Pass, "in_two_steps": testreport.Fail} {
		target := deployed(t, targetOf(t, script("SELECT "+routine+"(NAME)", "WORK", "UPDATE turn SET o = NULL WHERE o = NAME")), claimTables)
		target.Program.Lock = []string{"lease:turn/1"}
		require.Equal(t, want, firstBug(t, target, "pauses", 0).Status, routine)
	}
}

// sendsAcquireAgain returns a job that repeats its acquire after an error. A careless one then ignores the answer.
func sendsAcquireAgain(careless bool) func(*session) {
	return func(s *session) {
		reply, attempts := "error", 0
		for ; reply == "error"; s.connect() {
			attempts++
			reply = s.try(`INSERT INTO leases VALUES ('job', '%s', now() + '10s', 1) ON CONFLICT (name) DO UPDATE
				SET owner = excluded.owner, expires_at = excluded.expires_at, fence = leases.fence + 1
				WHERE leases.expires_at <= now() OR leases.owner = excluded.owner`, s.Name())
		}
		if reply == "INSERT 0 1" || careless && attempts > 1 {
			s.deposit()
			s.do("UPDATE leases SET owner = NULL, expires_at = now() WHERE owner = '%s'", s.Name())
		}
	}
}

func TestAcquireThatIsSentAgainTakesItsOwnLease(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	requireCorrect(t, deployed(t, targetOf(t, sendsAcquireAgain(false)), claimTables), "everyday")
	control := firstBug(t, deployed(t, targetOf(t, sendsAcquireAgain(true)), claimTables), "everyday", 0)
	require.Len(t, control.Findings, 1)
	require.Equal(t, "works-without-lock", control.Findings[0].Rule)
}

func TestPausedHolderMeetsARivalThatAllowsForClockSkew(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	pause := func(margin string) testreport.Fault {
		acquire := "INSERT INTO turns VALUES (1, NAME, now() + '10s') ON CONFLICT (k) DO UPDATE SET owner = NAME, expires = now() + '10s' " +
			"WHERE turns.expires < now() - interval '" + margin + "'"
		r := test(t, deployed(t, targetOf(t, script(acquire, "WORK", "DELETE FROM turns WHERE owner = NAME")), seamTables), "pauses")
		return r.Faults[slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == "pause" })]
	}
	short, endless := pause("30s"), pause("1 year")
	assert.Equal(t, experiment.Overwritten, short.Data)
	assert.Empty(t, short.Assumptions)
	assert.Equal(t, []string{"nobody takes over an expired lease"}, endless.Assumptions)
}

func TestDataBesideALockIsNamedWhereNoFaultReachesIt(t *testing.T) {
	t.Parallel()
	gaps := func(command, sign string) string {
		program := func(s *session) {
			if s.try("SELECT pg_try_advisory_lock(1)") == "t" {
				s.Sleep(time.Second)
				s.Redis(command, "n")
				script("SELECT pg_advisory_unlock(1)", "UPDATE tally SET n = n + 1", "SLEEP", "UPDATE tally SET n = n "+sign+" 1")(s)
			}
		}
		target := deployed(t, targetOf(t, program), seamTables)
		target.System = redis.SetNX{}
		return fmt.Sprint(firstBug(t, target, "crashes", first).NotTested)
	}
	named, control := gaps("INCR", "-"), gaps("GET", "+")
	for _, words := range []string{"r1 keeps its data", "the use of tally as a lock"} {
		assert.Contains(t, named, words)
		assert.NotContains(t, control, words)
	}
}

func TestNextRowAfterALostTransactionIsANewHold(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const schema = "CREATE TABLE task (id int PRIMARY KEY, runs int); INSERT INTO task SELECT generate_series(1, 6), 0"
	for _, goesOn := range []bool{false, true} {
		target := deployed(t, targetOf(t, func(s *session) {
			for range 2 {
				s.try("BEGIN")
				id := s.try("SELECT id FROM task WHERE runs = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")
				for attempt := range 2 {
					if attempt > 0 && !goesOn || s.try("UPDATE task SET runs = runs + 1 WHERE id = %s", id) == "UPDATE 1" {
						break
					}
					s.Sleep(time.Second)
					s.connect()
				}
				s.try("COMMIT")
			}
		}), database.Postgres{Schema: schema})
		require.Equal(t, goesOn, len(firstBug(t, target, "everyday", unlimited).errors()) > 0)
	}
}

func TestStatusThatBothStoreIsNotCalledTheHarm(t *testing.T) {
	t.Parallel()
	r := firstBug(t, neutralTarget(t, script("BEGIN", "SELECT w = 'red' FROM t WHERE k = 1",
		"UPDATE accounts SET balance = balance - 1 WHERE id = 1", "UPDATE t SET w = 'blue' WHERE k = 1", "COMMIT")), "everyday", first)
	require.Len(t, r.errors(), 1)
	require.Contains(t, r.errors()[0].Detail, "the harm is in accounts.")
}

func TestDependenceOnTheOrderOfUnsortedRowsIsNamed(t *testing.T) {
	const unsorted = "SELECT amount FROM postings"
	isNamed := func(query, amount string) bool {
		target := targetOf(t, func(s *session) {
			s.do("BEGIN; SELECT pg_advisory_xact_lock(1)")
			last := strings.TrimPrefix(strings.TrimPrefix(s.do("%s", query), "SELECT "), "UPDATE ")
			s.do("INSERT INTO postings (amount) SELECT %s + 1 FROM postings HAVING true", strings.ReplaceAll(amount, "last", last))
			s.do("COMMIT")
		})
		target.Resources = []models.Resource{database.Postgres{Schema: "CREATE TABLE postings (id serial PRIMARY KEY, amount int)"}}
		return strings.Contains(fmt.Sprint(test(t, target, "pauses").NotTested), "without ORDER BY")
	}
	require.True(t, isNamed(unsorted, "last"))
	require.False(t, isNamed(unsorted+" ORDER BY id", "last"))
	require.False(t, isNamed(unsorted, "count(*)"))
	const batch = "UPDATE postings SET amount = amount + 0 * id WHERE id IN (SELECT id FROM postings ORDER BY id LIMIT 9) RETURNING amount"
	require.True(t, isNamed(batch, "last"))
	require.False(t, isNamed("WITH b AS ("+batch+", id) SELECT amount FROM b ORDER BY id", "last"))
}

// The lease has no owner, so only its statement tells a takeover from a renewal.
func TestLeaseThatALateHeartbeatHasRevivedIsTakenOver(t *testing.T) {
	t.Parallel()
	const (
		acquire   = "UPDATE t SET at = now() WHERE k = 1 AND (at IS NULL OR at < now() - interval '10s')"
		heartbeat = "UPDATE t SET at = now() WHERE k = 1 AND at > now() - interval '1h'"
	)
	for second, holders := range map[string][]string{acquire: {"c1", "c1", "c2"}, heartbeat: {"c1", "c1"}} {
		target := neutralTarget(t, func(s *session) {
			if s.Name() == "c1" {
				script(acquire, "UPDATE t SET at = NULL WHERE k = 1", "UPDATE t SET at = now() WHERE k = 1")(s)
			} else {
				s.do("%s", second)
			}
		})
		target.Program.Lock, target.Program.Unmarked = []string{"lease:t/1"}, true
		target.Program.Protocol = []string{"sql-known-takeovers"}
		spec, err := target.Spec(runner.Case{Starts: []time.Duration{0, 20 * time.Second}, Horizon: time.Minute})
		require.NoError(t, err)
		simulator := trial.NewRunner()
		_, err = simulator.Run(&spec)
		require.NoError(t, err)
		var granted []string
		for _, r := range process.Evidence(simulator.World()).Requests {
			if r.Has(evidence.Grant) {
				granted = append(granted, r.Client)
			}
		}
		simulator.Close()
		require.Equal(t, holders, granted)
	}
}

// The row of an outbox may have a deadline and a field that its relay fills, as a lease has.
func TestRowLockAroundWorkElsewhereIsTheLockOfARowThatLooksLikeALease(t *testing.T) {
	t.Parallel()
	for clause, lock := range map[string]string{" FOR UPDATE SKIP LOCKED": "row:door_locks/1", "": ""} {
		target := neutralTarget(t, func(s *session) {
			s.do("BEGIN")
			if s.do("SELECT id FROM door_locks WHERE openings = 7 AND expires_at >= now()%s", clause) == "1" {
				s.Redis("RPUSH", "mail", "welcome")
				s.do("UPDATE door_locks SET owner = '%s', expires_at = '2030-01-01', openings = 8 WHERE id = 1", s.Name())
			}
			s.do("COMMIT")
		})
		target.System = redis.SetNX{}
		r := test(t, target, "everyday")
		require.Equal(t, lock, strings.Join(r.Lock.Keys, " "))
		require.Equal(t, lock == "", len(r.errors()) > 0, "%+v", r.errors())
	}
}
