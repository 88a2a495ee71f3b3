//go:build mysql

package mysqltest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mysql"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const unusualSchema = `SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED;
	SET @limit = 7; SET GLOBAL innodb_lock_wait_timeout = @limit, sync_binlog = 0, sql_mode = '', time_zone = '+02:00';
	SET PERSIST_ONLY wait_timeout = 5, innodb_rollback_on_timeout = ON;
	SET sql_mode = '';
	CREATE TABLE plain (id int);
	CREATE TABLE clustered (id int) ENGINE ndbcluster;
	CREATE TABLE old (id int PRIMARY KEY) ENGINE MyISAM;
	CREATE TABLE m (id int) ENGINE MEMORY;
	CREATE PROCEDURE fill() INSERT INTO m VALUES (1);
	CREATE TABLE owners (id int PRIMARY KEY);
	CREATE TABLE leases (id int, FOREIGN KEY (id) REFERENCES owners (id) ON DELETE CASCADE);
	CREATE VIEW dead AS SELECT * FROM owners;
	CREATE PROCEDURE free() DELETE FROM leases;
	CREATE EVENT sweep ON SCHEDULE EVERY 1 SECOND DO DELETE FROM dead;`

// The manual, "CREATE TRIGGER" and "CREATE PROCEDURE": each runs in the sql_mode in which it was created.
func TestRoutinesAndTriggersKeepTheirModeAndOrder(t *testing.T) {
	const schema = `SET sql_mode = 'PIPES_AS_CONCAT';
		CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1); CREATE TABLE b (id int PRIMARY KEY);
		CREATE TRIGGER copies AFTER INSERT ON a FOR EACH ROW INSERT INTO b VALUES (NEW.id || 0);
		CREATE FUNCTION joined() RETURNS int DETERMINISTIC RETURN 3 || 0;`
	db, err := mysql.Product.Start(schema, true)
	require.NoError(t, err)
	dump, err := db.Dump()
	require.NoError(t, db.Close())
	require.NoError(t, err)

	for _, script := range []string{schema, schema, dump} { // The second run has the restored tables of the first.
		var got string
		log := onSchema(t, script, func(s *session) {
			s.try("INSERT INTO a VALUES (2)")
			got = s.try("SELECT id, joined() FROM b")
		})
		require.Equal(t, "20,30", got)
		var changed []string
		for _, q := range log.Requests {
			for _, c := range q.Changes {
				changed = append(changed, c.Key)
			}
		}
		require.Equal(t, []string{"a/2", "b/20"}, changed)
	}
}

// After a set-up or a migration, the runs begin with a dump.
func TestUnusualSchemaOutlastsADump(t *testing.T) {
	db, err := mysql.Product.Start(unusualSchema, true)
	require.NoError(t, err)
	dump, err := db.Dump()
	require.NoError(t, db.Close())
	require.NoError(t, err)

	t.Run("settings", func(t *testing.T) {
		var got string
		log := onSchema(t, dump, func(s *session) {
			s.try("INSERT INTO plain VALUES (1)")
			got = s.try("SELECT @@transaction_isolation, @@sql_mode, @@innodb_lock_wait_timeout, @@time_zone")
		})
		require.Equal(t, "READ-COMMITTED,,7,+02:00", got)
		require.Empty(t, log.Unsupported)
	})
	t.Run("event", func(t *testing.T) {
		log := onSchema(t, dump, func(s *session) { s.try("CALL free()") })
		require.Contains(t, strings.Join(log.Unsupported, ""), "MySQL's event sweep, which uses the table leases")
	})
	t.Run("omissions", func(t *testing.T) {
		log := onSchema(t, dump, func(s *session) {
			s.try("SET net_write_timeout = 600, binlog_format = STATEMENT")
			s.try("CALL fill()")
			s.try("INSERT INTO clustered VALUES (1)")
			s.try("INSERT INTO old VALUES (1), (1)")
		})
		require.Equal(t, map[string]bool{
			"the MySQL variable sync_binlog": false, "the MySQL variable binlog_format": false,
			"SET PERSIST_ONLY wait_timeout": true, "the MySQL variable innodb_rollback_on_timeout": true,
			"the MySQL engine MEMORY": false, "the MySQL engine MyISAM": false, "the MySQL engine ndbcluster": true,
			"a partly failed write to the MyISAM table old": true,
		}, wiretest.Omissions(log))
	})
}

func TestBodyOfARoutineCountsWhenItIsUsed(t *testing.T) {
	const schema = `CREATE TABLE a (n int); CREATE TABLE b (n int);
		CREATE PROCEDURE plain(Wanted int) BEGIN
			DECLARE done, seen int; DECLARE CONTINUE HANDLER FOR NOT FOUND SET done = 1;
			SET wanted = 1, seen = 2, @own = 3, innodb_lock_wait_timeout = 5; UPDATE a SET n = 1;
		END;
		CREATE PROCEDURE chains() IF true THEN SET completion_type = CHAIN; END IF;
		CREATE PROCEDURE wraps() CALL chains();
		CREATE PROCEDURE dynamic_sql() PREPARE s FROM 'DO 1';
		CREATE TRIGGER counts BEFORE INSERT ON b FOR EACH ROW SET NEW.n = (SELECT count(*) FROM a);`
	run := func(statements string) *evidence.Log {
		return onSchema(t, schema, func(s *session) {
			for sql := range strings.SplitSeq(statements, "|") {
				s.try("%s", sql)
			}
		})
	}
	for statements, want := range map[string]string{
		"CALL plain(1)": "", "CALL wraps()": "completion_type", "SET GLOBAL wait_timeout = 5": "SET GLOBAL",
		"SELECT GET_LOCK('a', 0), count(*) FROM a": "GET_LOCK", "SELECT GET_LOCK('a', 0) AS a": "",
		"INSERT INTO b VALUES (1)": "", "INSERT INTO b VALUES (1)|DELETE FROM a": "a change to a while a write to b",
	} {
		wiretest.RequireUntested(t, want, run(statements))
	}
	require.Equal(t, []string{"PREPARE in MySQL"}, run("CALL dynamic_sql()").Unsupported)
}

func TestErrorInsideAProcedureIsListed(t *testing.T) {
	const schema = `CREATE TABLE a (n int);
		CREATE PROCEDURE hides() BEGIN DECLARE CONTINUE HANDLER FOR SQLWARNING, SQLEXCEPTION BEGIN END; INSERT INTO a VALUES (1); END;
		CREATE PROCEDURE twice() BEGIN INSERT INTO a VALUES (1); INSERT INTO a VALUES (2); END;`
	for statements, want := range map[string]string{
		"CALL hides()": "a routine that catches it", "CALL twice()": "has committed a part", "BEGIN|CALL twice()|COMMIT": "",
	} {
		wiretest.RequireListed(t, want, onSchema(t, schema, func(s *session) {
			for sql := range strings.SplitSeq(statements, "|") {
				s.try("%s", sql)
			}
		}))
	}
}

// On MySQL 8.4, the first handler let the waiter go on without the lock, and an update was lost.
func TestLockTimeoutThatAProcedureCatchesIsUntested(t *testing.T) {
	const schema = `CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1);
		CREATE PROCEDURE hides() BEGIN DECLARE CONTINUE HANDLER FOR 1205 BEGIN END; SELECT id INTO @id FROM a FOR UPDATE; END;
		CREATE PROCEDURE wraps() CALL hides();
		CREATE PROCEDURE raises() BEGIN DECLARE CONTINUE HANDLER FOR 1062 BEGIN END; SELECT id INTO @id FROM a FOR UPDATE; END;`
	for _, c := range []struct {
		procedure string
		work      time.Duration
		want      string
	}{
		{"hides", 5 * time.Second, "lock wait timeout"}, {"wraps", 5 * time.Second, "lock wait timeout"},
		{"hides", time.Second, ""}, {"raises", 5 * time.Second, ""},
	} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			s := connect(p)
			s.try("SET innodb_lock_wait_timeout = 2")
			s.try("BEGIN")
			s.try("CALL %s()", c.procedure)
			p.Sleep(c.work)
			s.try("COMMIT")
		})}
		target := harness.Deployment{Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job)
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0, time.Second / 2}, Horizon: time.Minute}, 0)
		wiretest.RequireUntested(t, c.want, log)
	}
}

// On MySQL 8.4, clients on two addresses got different locks by USER(), and one by CURRENT_USER().
func TestUserWithTheClientsHostIsListed(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT USER()": "function user", "SELECT SESSION_USER()": "session_user",
		"SELECT CURRENT_USER()": "", "INSERT INTO user (n) VALUES (1)": "",
	} {
		wiretest.RequireListed(t, want, onSchema(t, "CREATE TABLE user (n int)", func(s *session) { s.try("%s", sql) }))
	}
}

func TestDirtyReadsLockProbesAndTablesBehindTriggersAreListed(t *testing.T) {
	const schema = `CREATE TABLE a (n int); CREATE TABLE b (n int); CREATE TABLE c (n int);
		CREATE TABLE seen (n int PRIMARY KEY); CREATE TABLE cached (n int) ENGINE MEMORY;
		CREATE TRIGGER once BEFORE INSERT ON a FOR EACH ROW INSERT INTO seen VALUES (NEW.n);
		CREATE TRIGGER caches BEFORE INSERT ON b FOR EACH ROW INSERT INTO cached VALUES (NEW.n);
		CREATE EVENT sweep ON SCHEDULE EVERY 1 SECOND DO DELETE FROM seen;
		CREATE PROCEDURE takes() IF IS_USED_LOCK('x') IS NULL THEN DO GET_LOCK('x', 0); END IF;`
	const level = "SET SESSION TRANSACTION READ ONLY, ISOLATION LEVEL READ "
	for _, c := range []struct{ want, sql, control string }{
		{"read-uncommitted", level + "UNCOMMITTED", level + "COMMITTED"},
		{"read-uncommitted", "SET transaction_isolation = 'READ-UNCOMMITTED'", "SET transaction_isolation = 'SERIALIZABLE'"},
		{"from an expression", "SET transaction_isolation = concat('READ-', 'UNCOMMITTED')", "SET transaction_isolation = DEFAULT"},
		{"from an expression", "SET @a = 0; SET transaction_isolation = @a", "SET transaction_isolation = 1"},
		{"versioned comment", "SELECT 1 /*!80401 + 1 */", "SELECT '/*!80401 */' /*!80400 + 1 */ /*!100100 + 1 */"},
		{"IS_FREE_LOCK", "SELECT IF(IS_FREE_LOCK('x'), GET_LOCK('x', 0), 0)", "SELECT IS_FREE_LOCK('x')"},
		{"IS_FREE_LOCK", "CALL takes()", "SELECT GET_LOCK('x', 0)"},
		{"IS_FREE_LOCK", "INSERT INTO c SELECT 1 WHERE IS_FREE_LOCK('x')", "INSERT INTO c SELECT 1"},
		{"event sweep", "INSERT INTO a VALUES (1)", "SELECT n FROM a"},
		{"MEMORY table cached", "INSERT INTO b VALUES (1)", "SELECT n FROM b"},
	} {
		t.Run(c.want, func(t *testing.T) {
			for sql, want := range map[string]string{c.sql: c.want, c.control: ""} {
				log := onSchema(t, schema, func(s *session) { s.try("%s", sql) })
				wiretest.RequireListed(t, want, log)
				require.Empty(t, log.Unsupported)
			}
		})
	}
}

func TestSharedTransactionAndNarrowOwnerAreListed(t *testing.T) {
	const schema = "CREATE TABLE a (n int, narrow varchar(40), wide varchar(255))"
	const insert, owner = "INSERT INTO a (n) VALUES (1)", " INTO a (narrow) VALUES ('c1:7')"
	for _, c := range []struct{ steps, want string }{
		{"SET autocommit = 0|" + insert + "|switch|" + insert, "requests share"},
		{"SET autocommit = 0|" + insert + "|" + insert, ""},
		{"SET autocommit = 0|" + insert + "|COMMIT|switch|" + insert, ""},
		{"SET autocommit = 0|SELECT n FROM a|switch|SELECT n FROM a", ""},
		{"BEGIN|" + insert + "|switch|" + insert, ""},
		{"INSERT IGNORE" + owner, "host name"},
		{"SET sql_mode = ''|INSERT" + owner, "host name"},
		{"SET sql_mode = 'TRADITIONAL'|INSERT" + owner, ""},
		{"INSERT" + owner, ""},
		{"INSERT IGNORE INTO a VALUES (1, 'ac1f', 'c1:7')", ""},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, c.want, onSchema(t, schema, func(s *session) {
				for step := range strings.SplitSeq(c.steps, "|") {
					if step == "switch" {
						s.thread++
					} else {
						s.try("%s", step)
					}
				}
			}))
		})
	}
}

func TestOrderThatHoldsOnlyInARunIsListed(t *testing.T) {
	const schema = `CREATE TABLE a (id int PRIMARY KEY, n int); INSERT INTO a VALUES (1, 0), (2, 0);
		CREATE TABLE posts (id serial, coarse datetime(3), fine datetime(6)); CREATE TABLE ticks (at datetime(3) PRIMARY KEY);
		CREATE TABLE done (id int, refs text, raw varbinary(99), wide longtext); INSERT INTO done VALUES (0, 'a,b', 'a,b', 'a,b')`
	const page, update = "SELECT id FROM a ORDER BY ", "|UPDATE a SET n = 1 WHERE id = 1"
	const archive = "INSERT INTO done (id) SELECT id FROM a LIMIT 9|DELETE FROM a "
	const undone = "SELECT id FROM a WHERE n = 0 ORDER BY id LIMIT "
	const unseen = "SELECT id FROM a WHERE NOT EXISTS (SELECT 1 FROM done WHERE done.id = a.id) ORDER BY id LIMIT 0, 9|INSERT INTO "
	const after, since = page + "n, id LIMIT 9|SELECT id FROM a WHERE ", "n > (SELECT max(id) FROM done) ORDER BY n, id LIMIT 9"
	const newest, post = "SELECT id FROM posts ORDER BY ", " DESC LIMIT 1|INSERT INTO posts (coarse, fine) VALUES (now(6), now(6))"
	for _, c := range []struct{ want, sql, control string }{
		{"pages", page + "n LIMIT 20 OFFSET 0" + update, page + "id LIMIT 20 OFFSET 0" + update},
		{"pages", page + "n LIMIT 0, 20" + update, page + "n LIMIT 0, 1" + update},
		{"limited query", page + "id LIMIT 20|DELETE FROM a WHERE n = 0", page + "id LIMIT 20|DELETE FROM a WHERE id IN (1, 2)"},
		{"limited query", page + "id LIMIT 20|UPDATE a SET n = 1", page + "id LIMIT 20|UPDATE a SET n = 1 ORDER BY id LIMIT 20"},
		{"limited query", "SELECT id FROM a LIMIT 1|DELETE FROM a LIMIT 1", page + "id LIMIT 9|DELETE FROM a ORDER BY id LIMIT 2"},
		{"limited query", page + "n LIMIT 9|DELETE FROM a ORDER BY n LIMIT 9", page + "n, id LIMIT 9|DELETE FROM a ORDER BY n, id LIMIT 9"},
		{"limited query", archive + "LIMIT 9", archive + "WHERE id IN (SELECT id FROM done)"},
		{"as it is processed", undone + "0, 9" + update + "|" + undone + "2, 9", undone + "0, 9" + update + "|" + undone + "1, 9"},
		{"as it is processed", "SELECT count(*) FROM a|" + undone + "2" + update, "SELECT count(*) FROM a|" + undone + "9" + update},
		{"as it is processed", unseen + "done (id) VALUES (1)", unseen + "posts () VALUES ()"},
		{"cursor skips", after + "`n` > 0 ORDER BY n, id LIMIT 9", after + "n > 0 OR (n = 0 AND id > 2) ORDER BY n, id LIMIT 9"},
		{"cursor skips", after + "n = 7|UPDATE done SET refs = NULL|COMMIT|SELECT id FROM a WHERE " + since, after + since},
		{"cursor skips", "SELECT id FROM a LIMIT 9|SELECT id FROM a WHERE id > 2 LIMIT 9",
			page + "id LIMIT 9|SELECT id FROM a WHERE id > 2 ORDER BY id LIMIT 9"},
		{"column done.refs", "UPDATE done SET refs = concat(refs, ',c')", "UPDATE done SET wide = concat(wide, ',c')"},
		{"column done.raw", "UPDATE done SET raw = 'a,b,c'", "UPDATE done SET raw = 'a,b,c'|UPDATE done SET raw = 'b,c'"},
		{"choice", "SELECT id FROM a LIMIT 1 FOR UPDATE", page + "id LIMIT 1 FOR UPDATE"},
		{"ORDER BY returns", "SELECT id FROM a LIMIT 1|DELETE FROM a WHERE id = 1", page + "id LIMIT 1|DELETE FROM a WHERE id = 1"},
		{"tie", newest + "coarse" + post, newest + "fine" + post},
		{"as the key", "INSERT INTO ticks VALUES (now(3))", "INSERT INTO ticks VALUES ('2026-03-01 00:00:00.250')"},
	} {
		t.Run(c.want, func(t *testing.T) {
			for sql, want := range map[string]string{c.sql: c.want, c.control: ""} {
				log := onSchema(t, schema, func(s *session) {
					for statement := range strings.SplitSeq("BEGIN|"+sql+"|COMMIT", "|") {
						s.try("%s", statement)
					}
				})
				isUnseenRead := func(o evidence.Omission) bool { return strings.Contains(o.What, "unseen") }
				log.Omissions = slices.DeleteFunc(log.Omissions, isUnseenRead)
				wiretest.RequireListed(t, want, log)
			}
		})
	}
}

func TestSettingsThatMatterOnlyInProductionAreListed(t *testing.T) {
	for settings, want := range map[string]map[string]bool{
		"lock_wait_timeout = 1, innodb_lock_wait_timeout = 1": {"the MySQL variable lock_wait_timeout": false},
		"unique_checks = 0, SQL_SELECT_LIMIT = 1000":          {"the MySQL variable unique_checks": false, "the MySQL variable sql_select_limit": false},
		"unique_checks = ON, SQL_SELECT_LIMIT = DEFAULT":      {},
	} {
		log := onSchema(t, "CREATE TABLE a (n int)", func(s *session) { s.try("SET %s", settings) })
		require.Equal(t, want, wiretest.Omissions(log), settings)
	}
}
