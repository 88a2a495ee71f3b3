//go:build mysql

package mysqltest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/wiretest"
	"locksim/models/redis"
)

// The expected replies are those that MySQL's manual gives, at the second that follows from the timeouts.
func TestServerOnVirtualTime(t *testing.T) {
	const lockOne, lockTwo = "SELECT id FROM accounts WHERE id = 1 FOR UPDATE", "SELECT id FROM accounts WHERE id = 2 FOR UPDATE"
	const lockGap = "SELECT id FROM accounts WHERE id = 7 FOR UPDATE"
	for name, c := range map[string]struct {
		scripts [][]string
		want    []string
	}{
		"clock": {
			[][]string{{"90s", "SELECT NOW(), SYSDATE(), UNIX_TIMESTAMP()", "SELECT SLEEP(600)"}},
			[]string{"2026-01-01 00:01:30,2026-01-01 00:01:30,1767225690@90 0@690"},
		},
		"GET_LOCK waits in order, and times out": {
			[][]string{{"SELECT GET_LOCK('a', 0)", "20s"}, {"SELECT GET_LOCK('A', 5)"}, {"SELECT GET_LOCK('a', -1)", "3s"}, {"SELECT GET_LOCK('a', 60)"}},
			[]string{"1@0", "0@6", "1@20", "1@23"},
		},
		"wait_timeout frees a lock": {
			[][]string{{"SET wait_timeout = 30", "SELECT GET_LOCK('a', 0)", "1m", "DO 0"}, {"SELECT GET_LOCK('a', 100)"}},
			[]string{"0@0 1@0 error 4031@60", "1@30"},
		},
		"a row lock times out": {
			[][]string{{"BEGIN", lockOne, "2m"}, {"BEGIN", lockTwo, lockOne, "SET innodb_lock_wait_timeout = 1", lockOne, "9s"}, {"48s", lockTwo}},
			[]string{"0@0 1@0", "0@1 2@1 error 1205@51 0@51 error 1205@52", "2@61"},
		},
		"SKIP LOCKED and NOWAIT": {
			[][]string{{"BEGIN", lockOne, "5s"}, {"SELECT id FROM accounts ORDER BY id FOR UPDATE SKIP LOCKED", lockOne + " NOWAIT"}},
			[]string{"0@0 1@0", "2@1 error 3572@1"},
		},
		"a deadlock rolls back the smaller transaction": {
			[][]string{{"BEGIN", lockOne, "3s", lockTwo}, {"BEGIN", "UPDATE accounts SET balance = 1 WHERE id = 2", "UPDATE leases SET fence = 1", lockOne}},
			[]string{"0@0 1@0 error 1213@3", "0@1 1@1 1@1 1@3"},
		},
		// All three lock one gap, and the two inserts first wait for the newest of those locks.
		"a deadlock behind a third holder is found when that has gone": {
			[][]string{
				{"BEGIN", lockGap, "5s", "INSERT INTO accounts VALUES (8, 0)", "COMMIT"},
				{"BEGIN", "UPDATE leases SET fence = 1", lockGap, "5s", "INSERT INTO accounts VALUES (9, 0)", "COMMIT"},
				{"BEGIN", lockGap, "10s", "COMMIT"},
			},
			[]string{"0@0 none@0 error 1213@12 0@12", "0@1 1@1 none@1 1@12 0@12", "0@2 none@2 0@12"},
		},
		"a waiter follows a row that grows": {
			[][]string{{"BEGIN", "SELECT fence FROM leases FOR UPDATE", "3s", "UPDATE leases SET owner = 'somebody'", "2s", "COMMIT"},
				{"SELECT owner FROM leases FOR UPDATE"}},
			[]string{"0@0 0@0 1@3 0@5", "somebody@5"},
		},
		"a duplicate key waits for the commit": {
			[][]string{{"BEGIN", "INSERT INTO claims VALUES ('a', 'b', NULL)", "5s", "COMMIT"}, {"INSERT INTO claims VALUES ('a', 'c', NULL)"}},
			[]string{"0@0 1@0 0@5", "error 1062@5"},
		},
		"a session in the binary character set": {
			[][]string{{"SET NAMES binary", lockOne, "UPDATE leases SET fence = 1"}},
			[]string{"0@0 1@0 1@0"},
		},
		"LAST_INSERT_ID(expr)": {
			[][]string{{"UPDATE leases SET fence = LAST_INSERT_ID(fence + 5)", "SELECT LAST_INSERT_ID(), ROW_COUNT()"}},
			[]string{"1@0 5,1@0"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			replies, log := converse(t, c.scripts...)
			require.Empty(t, log.Unsupported)
			for i, want := range c.want {
				require.Equal(t, want, strings.Join(replies[i], " "), "c%d", i+1)
			}
		})
	}
}

func TestRunThatSkipsIDsMayKeepTheFirst(t *testing.T) {
	job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		db := connect(p)
		db.try("INSERT INTO n VALUES ()")
		p.Log(db.try("SELECT LAST_INSERT_ID()"))
	})}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: "CREATE TABLE n (id serial)"}}}.Target(job)
	for want, c := range map[string]runner.Case{"101 202": {SkipsIDs: true}, "1 102": {SkipsIDs: true, KeepsFirstID: true}, "1 2": {}} {
		c.Starts = []time.Duration{0, time.Second}
		_, log := simulate(t, target, c, 0)
		require.Equal(t, want, log.Processes[0].Output[0]+" "+log.Processes[1].Output[0])
	}
}

func TestEveryRunStartsFromTheSchema(t *testing.T) {
	const state = "SELECT (SELECT group_concat(id) FROM jobs), (SELECT group_concat(id, ':', job) FROM audit), (SELECT sum(balance) FROM accounts)"
	for range 2 {
		replies, _ := converse(t, []string{state, "INSERT INTO jobs (state) VALUES ('a')", "DELETE FROM jobs WHERE id = 1", state})
		require.Equal(t, []string{"1,1:1,200@0", "1@0", "1@0", "7,2:7,200@0"}, replies[0])
		replies, _ = converse(t, []string{"DELETE FROM jobs", "INSERT INTO jobs (state) VALUES (NULL)", "BEGIN", "DELETE FROM accounts"})
		require.Equal(t, []string{"1@0", "error 1048@0", "0@0", "2@0"}, replies[0])
	}
}

// keysOf returns the keys of the effects of one kind, in order.
func keysOf(log *evidence.Log, kind evidence.EffectKind) (keys []string) {
	for _, r := range log.Requests {
		for _, e := range r.Effects {
			if e.Kind == kind {
				keys = append(keys, strings.TrimSuffix(e.Key+"="+e.Value, "="))
			}
		}
	}
	return keys
}

func TestOnlyCommittedWritesCount(t *testing.T) {
	set := func(value string) string { return "UPDATE accounts SET balance = " + value + " WHERE id = 1" }
	_, log := converse(t, []string{
		set("100"), "BEGIN", set("1"), "ROLLBACK",
		"BEGIN", set("2"), "SAVEPOINT a", set("3"), "ROLLBACK TO a", "UPDATE accounts SET balance = nullif(id, 2)", "BEGIN", set("4"), "ROLLBACK",
		"SET autocommit = 0", set("5"), "SET autocommit = 1", "BEGIN", set("6"),
	})
	require.Equal(t, []string{"accounts/1=100", "accounts/1=2", "accounts/1=5"}, keysOf(log, evidence.Write))
}

func TestQueriesReportTheirRows(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT balance FROM accounts WHERE id = 2 OR id = 3 -- note":                               "accounts/2",
		"select * from `app`.`accounts` as `a` force index (primary) where a.id > 1 limit 1;":       "accounts/2",
		"SELECT state FROM jobs LEFT JOIN claims c ON c.name = state":                               "jobs/1",
		"SELECT (SELECT owner FROM leases) UNION SELECT max(balance) FROM accounts WHERE id IN (1)": "accounts/1 leases/doc",
		"WITH accounts AS (SELECT id FROM jobs) SELECT * FROM accounts":                             "jobs/1",
	} {
		_, log := converse(t, []string{sql})
		require.Empty(t, log.Unsupported, sql)
		require.Equal(t, want, strings.Join(keysOf(log, evidence.Read), " "), sql)
	}
}

func TestWhatIsNotSimulatedIsNamed(t *testing.T) {
	for sql, want := range map[string]string{
		"CREATE TABLE IF NOT EXISTS jobs (id int)":    "",
		"CREATE TEMPORARY TABLE t (id int)":           "",
		"TRUNCATE claims":                             "",
		"SELECT * FROM missing":                       "doesn't exist",
		"KILL 1":                                      "KILL in MySQL",
		"DELETE FROM accounts; SELECT 1 FROM missing": "several statements",
		"SET GLOBAL innodb_deadlock_detect = 0":       "Access denied",
	} {
		_, log := converse(t, []string{sql})
		require.Equal(t, want == "", len(log.Unsupported) == 0, sql)
		require.Contains(t, strings.Join(log.Unsupported, "\n"), want)
	}
}

// InnoDB's purge holds a metadata lock on the table whose old rows it removes.
func TestPurgeDoesNotBlockTheSchemaOrItsRestoration(t *testing.T) {
	pinned.Only(t)
	const schema = `CREATE TABLE n (id int PRIMARY KEY, v int, KEY (v)); SET cte_max_recursion_depth = 20000;
		INSERT INTO n WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 20000) SELECT i, i FROM c;`
	churn := strings.Repeat("UPDATE n SET v = v + 1; DO (SELECT count(*) FROM n a, n b WHERE a.v = b.id); ALTER TABLE n COMMENT 'a';", 5)
	program := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		p.Log(connect(p).try("DELETE FROM n WHERE id <= 5"))
	})}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: schema + churn}}}.Target(program)
	for range 3 {
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}}, 0)
		require.Equal(t, []string{"5"}, log.Processes[0].Output)
	}
}

// onSchema runs one client on a schema of its own.
func onSchema(t *testing.T, schema string, program func(*session)) *evidence.Log {
	job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) { program(connect(p)) })}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job)
	_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}}, 0)
	return log
}

const tokensSchema = `CREATE TABLE tokens (id int AUTO_INCREMENT PRIMARY KEY, name varchar(9) UNIQUE, n int);
	INSERT INTO tokens (name, n) VALUES ('job', 10);
	CREATE TABLE locks (name varchar(9) PRIMARY KEY);
	CREATE EVENT sweep ON SCHEDULE EVERY 1 SECOND DO DELETE FROM locks;`

// The manual, "mysql_insert_id()": it is the argument of LAST_INSERT_ID, unless an AUTO_INCREMENT value was generated.
func TestUpsertReportsItsToken(t *testing.T) {
	var ids []uint64
	onSchema(t, tokensSchema, func(s *session) {
		for range 2 {
			s.try("INSERT INTO tokens (name, n) VALUES ('job', LAST_INSERT_ID(1)) ON DUPLICATE KEY UPDATE n = LAST_INSERT_ID(n + 1)")
			ids = append(ids, s.insertID)
		}
	})
	require.Equal(t, []uint64{11, 12}, ids)
}

func TestEventMattersOnlyToItsTables(t *testing.T) {
	require.Empty(t, onSchema(t, tokensSchema, func(s *session) { s.try("SELECT n FROM tokens") }).Unsupported)
	log := onSchema(t, tokensSchema, func(s *session) { s.try("INSERT INTO locks VALUES ('job')") })
	require.Contains(t, strings.Join(log.Unsupported, ""), "MySQL's event sweep")
}

func TestUndeclaredInputIsListed(t *testing.T) {
	const schema = "CREATE TABLE m (id int PRIMARY KEY) ENGINE MEMORY; CREATE TABLE unused (id int) ENGINE MyISAM; SET GLOBAL sync_binlog = 0"
	log := onSchema(t, schema, func(s *session) {
		for _, sql := range []string{"SET NAMES utf8mb4, completion_type = CHAIN", "BEGIN", "UPDATE m SET id = IF(id < 1, 1, id);", "COMMIT"} {
			s.try("%s", sql)
		}
	})
	require.Equal(t, map[string]bool{
		"the MySQL variable completion_type": true, "a transaction on the MEMORY table m": true,
		"the MySQL variable sync_binlog": false, "the MySQL engine MEMORY": false,
	}, wiretest.Omissions(log))
}

func TestSeveralAddressesAndDatabasesAreListed(t *testing.T) {
	for _, c := range []struct{ want, host, database, sql string }{
		{"", "db.example", "anything", "SELECT n FROM tokens"},
		{"", "replica", "other", "SELECT 1"},
		{"addresses", "replica", "anything", "SELECT n FROM tokens"},
		{"tokens in two MySQL databases", "db.example", "other", "SELECT n FROM tokens"},
	} {
		wiretest.RequireListed(t, c.want, onSchema(t, tokensSchema, func(s *session) {
			s.try("SELECT n FROM tokens")
			connectTo(s.Process, c.host, c.database).try("%s", c.sql)
		}))
	}
}

// A driver takes the connection's ID from the greeting, and a program may use it as the owner of a lease.
func TestEachGreetingHasItsOwnID(t *testing.T) {
	ids := map[string]bool{}
	program := guesttest.Program(func(p *guesttest.Process) {
		for range 2 {
			greeting := make([]byte, 512)
			_, err := p.Dial("db.example:3306").Read(greeting)
			assert.NoError(t, err)
			_, afterVersion, _ := strings.Cut(string(greeting[5:]), "\x00")
			ids[afterVersion[:4]] = true
		}
	})
	c := runner.Case{Starts: []time.Duration{0, 0}, Horizon: time.Minute}
	simulate(t, targetOf(t, process.Program{Path: "job", Runtime: program}, "testdata/schema.sql"), c, 0)
	require.Len(t, ids, 4)
}
