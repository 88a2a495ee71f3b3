//go:build mysql

package mysqltest

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/fault"
	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/wiretest"
	"locksim/models/redis"
)

const unsplitSchema = `CREATE TABLE c (id int PRIMARY KEY, n int); INSERT INTO c VALUES (1, 0), (2, 0);
	CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, n int);
	CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
	CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE);
	CREATE TABLE seats (seat int, who char(9), UNIQUE (seat, (lower(who)))); CREATE TABLE mails (mail char(9), UNIQUE ((lower(mail))));
	CREATE TABLE jobs (id int PRIMARY KEY, state int, due datetime, KEY (state)); INSERT INTO jobs (id, state) VALUES (1, 0), (2, 1);
	CREATE TABLE fences (token varchar(9), n int, meta json); INSERT INTO fences VALUES ('8', 8, '{"a": 8}');
	CREATE TABLE grants (id int AUTO_INCREMENT PRIMARY KEY, name char(9) UNIQUE, who char(9), until datetime);
	CREATE TABLE guarded (token char(36), n bigint); INSERT INTO guarded VALUES ('', 0);
	CREATE TABLE stamps (narrow float, wide double);
	CREATE TABLE leases (name char(9) PRIMARY KEY, who char(9), until datetime);
	CREATE TABLE docs (n int, ms datetime(3), us datetime(6)); INSERT INTO docs VALUES (0, '2001-01-01', '2001-01-01');
	CREATE TABLE tags (id int AUTO_INCREMENT PRIMARY KEY, tag int UNIQUE);
	CREATE TABLE few (id smallint AUTO_INCREMENT PRIMARY KEY, tag int UNIQUE);
	CREATE PROCEDURE commits() BEGIN UPDATE c SET n = 7 WHERE id = 1; COMMIT; SELECT n FROM c; END;
	CREATE PROCEDURE writes() UPDATE c SET n = 7 WHERE id = 1;
	CREATE VIEW shown AS SELECT * FROM c;
	CREATE VIEW listed AS SELECT GROUP_CONCAT(id) AS ids FROM parent; CREATE TABLE ledger (narrow float, wide double);
	CREATE PROCEDURE locks_row() SELECT id FROM parent FOR UPDATE; CREATE PROCEDURE enters() CALL locks_row();
	CREATE TABLE made (utc datetime DEFAULT (utc_timestamp()), plain datetime DEFAULT now());
	CREATE PROCEDURE overdue() SELECT count(*) FROM made WHERE utc < now();
	CREATE PROCEDURE ages() DO now(6) - 30;
	CREATE PROCEDURE counts() SELECT table_rows FROM information_schema.tables WHERE table_name = 'mails';
	CREATE TABLE sums (id int PRIMARY KEY, n int); INSERT INTO sums VALUES (1, 0);
	CREATE TABLE entries (id int, FOREIGN KEY (id) REFERENCES sums (id)); CREATE TABLE loose (id int);
	CREATE TABLE early (id int, FOREIGN KEY (id) REFERENCES sums (id));
	CREATE TRIGGER entries AFTER INSERT ON entries FOR EACH ROW UPDATE sums SET n = n + 1 WHERE id = NEW.id;
	CREATE TRIGGER loose AFTER INSERT ON loose FOR EACH ROW UPDATE sums SET n = n + 1 WHERE id = NEW.id;
	CREATE TRIGGER early BEFORE INSERT ON early FOR EACH ROW UPDATE sums SET n = n + 1 WHERE id = NEW.id;
	CREATE PROCEDURE copies_first() BEGIN INSERT INTO t (n) SELECT n FROM sums; UPDATE sums SET n = n + 1; END;
	CREATE PROCEDURE copies_last() BEGIN UPDATE sums SET n = n + 1; INSERT INTO t (n) SELECT n FROM sums; END;
	CREATE PROCEDURE books() CALL copies_first();
	CREATE PROCEDURE takes() DO GET_LOCK('a', 0);
	CREATE PROCEDURE reads_first() BEGIN SELECT n FROM c; CALL takes(); END;`

// inTurn starts a copy every second. A script has requests between bars, of which "redis" takes a lock there, and "store" writes there.
// So does "fence", on a condition. With "reconnect" the copy says goodbye, and opens another connection, whose ID replaces {id}.
func inTurn(t *testing.T, scripts ...string) *evidence.Log { return inTurnWith(t, nil, scripts...) }

func inTurnWith(t *testing.T, faults fault.Schedule, scripts ...string) *evidence.Log {
	job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		for sql := range strings.SplitSeq(scripts[p.Name()[1]-'1'], "|") {
			if sql == "redis" {
				p.Redis("SET", "lock", p.Name(), "NX", "PX", "500")
			} else if sql == "reconnect" {
				require.NoError(t, s.conn.Write(wire.Command(wire.Quit, "").Bytes(), p.Caller()))
				s.conn.Close()
				s = connect(p)
			} else if value, found := strings.CutPrefix(sql, "store "); found {
				p.Redis("SET", "data", value)
			} else if value, found := strings.CutPrefix(sql, "fence "); found {
				p.Redis("SET", "data", value, "NX")
			} else {
				s.try("%s", strings.ReplaceAll(sql, "{id}", fmt.Sprint(s.id)))
			}
		}
	})}
	job.Unmarked, job.Lock = true, evidence.Patterns{"lock", "named-lock:a", "row:c/2", "lease:leases/a", "lease:grants/a"}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: unsplitSchema}}}.Target(job)
	_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0, time.Second}[:len(scripts)], Faults: faults, Horizon: time.Minute}, 0)
	require.Empty(t, log.Unsupported)
	return log
}

func TestRacesInsideARequestAreNamed(t *testing.T) {
	const (
		update, ticket     = "UPDATE c SET n = n + 1", "INSERT INTO t (n) VALUES (1)"
		ifAbsent           = "INSERT INTO c SELECT 3, 0 WHERE NOT EXISTS (SELECT 1 FROM c WHERE id = 3)"
		twoQueries         = "SELECT n FROM c WHERE id = 1; SELECT n FROM c WHERE id = 2"
		remove, lock       = "DELETE FROM c WHERE id = 1", "BEGIN|SELECT n FROM c WHERE id = 1 FOR UPDATE"
		parent             = "BEGIN|SELECT id FROM parent FOR "
		lockOther          = "BEGIN|SELECT n FROM c WHERE id = 2 FOR UPDATE|"
		ignore, share      = "INSERT IGNORE INTO c VALUES (7, 0), (8, 0)", parent + "SHARE"
		oldShare           = "BEGIN|SELECT id FROM parent LOCK IN SHARE MODE"
		search, finish     = "UPDATE jobs SET due = NULL WHERE state = 0", "UPDATE jobs SET state = 2 WHERE id = 1"
		scan, job          = "BEGIN|SELECT id FROM jobs WHERE id + 0 = 1 FOR UPDATE|DO sleep(2)", "UPDATE jobs SET due = NULL WHERE id = "
		pick, next         = "BEGIN|SELECT id FROM jobs WHERE id = ", "BEGIN|SELECT id FROM jobs ORDER BY "
		skip, pair         = " LIMIT 1 FOR UPDATE SKIP LOCKED|DO sleep(2)", "DO GET_LOCK('x', 1), GET_LOCK('y', 1)"
		tags, orKeep       = "INSERT INTO tags (tag) VALUES ", " ON DUPLICATE KEY UPDATE tag = tag"
		lease              = "INSERT INTO leases (name, who, until) VALUES ('a', 'me', now() + INTERVAL "
		grant              = "INSERT INTO grants (name, who, until) VALUES ('a', 'me', now() + INTERVAL 1 HOUR)|"
		long, uuid         = "1876543210987654321", "'019b76da-a800-7000-8000-00000000abcd'"
		stream             = "CALL takes()|SELECT n FROM c"
		byUTC              = "SELECT id FROM jobs WHERE due < utc_timestamp(6)"
		ofCatalog          = " FROM information_schema.tables WHERE table_name = 'mails'"
		byServer, byClient = "SELECT id FROM jobs WHERE due < now()", "SELECT id FROM jobs WHERE due < '2027-01-01 00:00:00'"
	)
	for _, c := range []struct{ want, first, second, control string }{
		{"opposite orders", update, update + " ORDER BY id DESC", update},
		{"opposite orders", "redis|" + update, update + " ORDER BY id DESC", "redis|" + update + " ORDER BY id DESC"},
		{"no fixed order", ignore, "INSERT IGNORE INTO c VALUES (8, 0), (7, 0)", ignore},
		{"as a mutex", share, oldShare, parent + "UPDATE"},
		{"as a mutex", "redis|" + oldShare, "redis|" + share, "SELECT id FROM parent FOR SHARE"},
		{"secondary index", search, finish, "BEGIN|" + search + "|" + finish},
		{"secondary index", finish, search, search + " AND id = 1"},
		{"fewer rows", scan, job + "2", job + "1"},
		{"fewer rows", scan, pick + "2 FOR UPDATE NOWAIT", pick + "1 FOR UPDATE NOWAIT"},
		{"fewer rows", scan, pick + "2" + skip, pick + "1" + skip},
		{"fewer rows", pick + "1" + skip, "SELECT id FROM jobs WHERE id + 0 = 2 FOR UPDATE NOWAIT", pick + "3" + skip},
		{"is scanning", "DELETE FROM c WHERE n = 9", lock + " NOWAIT", lock},
		{"no fixed order", pair, "DO GET_LOCK('y', 1), GET_LOCK('x', 1)", "DO GET_LOCK('y', 0), GET_LOCK('x', 0)"},
		{"no fixed order", job + "1 OR id = 2", "UPDATE jobs SET due = NULL WHERE state < 2", "UPDATE jobs SET due = NULL"},
		{"gaps", "DO 0", "INSERT INTO t (n) SELECT n FROM c", ticket + ", (2)"},
		{"uncommitted", "DO 0", "BEGIN|" + ticket + "|store 1|COMMIT", "BEGIN|" + ticket + "|store x|COMMIT|store 1"},
		{"wait for one key", "BEGIN|" + tags + "(1)|DO sleep(2)|ROLLBACK", tags + "(1)", tags + "(2)"},
		{"batches of upserts", tags + "(1)", tags + "(1), (2)" + orKeep, tags + "(1)" + orKeep},
		{"zones", "UPDATE jobs SET due = '2027-01-01 00:00:00'", byServer, byClient},
		{"zones", "UPDATE jobs SET due = now() + INTERVAL 1 HOUR", byClient, byServer},
		{"in UTC", "UPDATE jobs SET due = utc_timestamp() + INTERVAL 1 HOUR", byServer, byUTC},
		{"in UTC", "UPDATE jobs SET due = now() + INTERVAL 1 HOUR", byUTC, byServer},
		{"in UTC", "UPDATE jobs SET due = now()", "SELECT due < utc_timestamp FROM jobs", "SELECT due < now(), utc_timestamp FROM jobs"},
		{"in UTC", "INSERT INTO made () VALUES ()", "SELECT utc < now() FROM made", "SELECT plain < now() FROM made"},
		{"in UTC", "INSERT INTO made () VALUES ()", "CALL overdue()", "SELECT utc < utc_timestamp() FROM made"},
		{"without INTERVAL", "DO 0", byServer + " - 30", byServer + " - INTERVAL 30 SECOND"},
		{"without INTERVAL", "DO 0", "SELECT 30 + j.due FROM jobs j", "SELECT 30 + j.state, unix_timestamp(due) + 30 FROM jobs j"},
		{"without INTERVAL", "DO 0", "CALL ages()", "DO INTERVAL 30 SECOND + now(), unix_timestamp() - 30"},
		{"midnight", "DO 0", "SELECT datediff(now(), due) FROM jobs", "SELECT timestampdiff(DAY, due, now()) FROM jobs"},
		{"midnight", "DO 0", "DELETE FROM jobs WHERE time(due) < current_time", "UPDATE jobs SET due = curdate() WHERE id = 1"},
		{"midnight", "DO 0", "SELECT minute(now()) - minute(due) FROM jobs", "SELECT minute(due), now() FROM jobs"},
		{"statistics", "DO 0", "SELECT auto_increment" + ofCatalog, "SELECT table_name" + ofCatalog},
		{"statistics", "DO 0", "SHOW TABLE STATUS LIKE 'mails'", "SHOW TABLES"},
		{"statistics", "DO 0", "CALL counts()", "SELECT 1 AS update_time"},
		{"as the version", "UPDATE jobs SET due = '2001-01-01'", "UPDATE jobs SET due = now() WHERE id = 1 AND due = '2001-01-01'",
			"UPDATE jobs SET due = now(), state = 1 WHERE id = 1 AND due = '2001-01-01' AND state = 0"},
		{"milliseconds", "DO 0", "UPDATE docs SET n = 1, us = '2026-01-01 00:00:01.131' WHERE us = '2001-01-01'",
			"UPDATE docs SET n = 1, us = '2026-01-01 00:00:01.131007' WHERE us = '2001-01-01'"},
		{"milliseconds", "DO 0", "UPDATE docs SET n = 1, ms = now(6) WHERE ms = '2001-01-01'",
			"UPDATE docs SET n = 1, us = now(6) WHERE us = '2001-01-01'"},
		{"lengths", "DO 0", "UPDATE fences SET token = '9' WHERE `token` <= '9'", "UPDATE fences SET token = '9' WHERE `token` <= 9"},
		{"lengths", "DO 0", "UPDATE fences SET token = greatest(9, token)", "UPDATE fences SET n = greatest(9, n) WHERE 9 >= token"},
		{"lengths", "DO 0", "SELECT max(token) FROM fences", "SELECT max(token + 0) FROM fences"},
		{"lengths", "DO 0", "SELECT n FROM fences ORDER BY token", "SELECT n FROM fences ORDER BY CAST(token AS unsigned)"},
		{"lengths", "DO 0", "SELECT max(meta->>'$.a') FROM fences", "SELECT n FROM fences WHERE meta->>'$.a' < 9"},
		{"unseen read", "DO 0", "SELECT n FROM shown|" + update, "SELECT n FROM c|" + update},
		{"unseen read", "DO 0", "SET @n = (SELECT n FROM c WHERE id = 1)|" + update, "SELECT n FROM shown|" + ticket},
		{"unrecognized", "DO 0", "BEGIN|CALL enters()|store x|COMMIT", "BEGIN|CALL enters()|COMMIT|store x"},
		{"unrecognized", "DO 0", oldShare + "|store x|COMMIT", "redis|" + oldShare + "|store x|COMMIT"},
		{"unrecognized", "DO 0", "BEGIN|SELECT n FROM c WHERE id = 9 FOR UPDATE|store x|COMMIT", lockOther + "store x|COMMIT"},
		{"small ID", "DO 0", "INSERT IGNORE INTO few (tag) VALUES (1)|INSERT IGNORE INTO few (tag) VALUES (1)",
			"INSERT INTO few (tag) VALUES (1)|" + tags + "(1)|" + tags + "(1)"},
		{"large result", "DO 0", stream + "|store x", stream + " LIMIT 100|store x"},
		{"large result", "DO 0", stream + " LIMIT 99999|store x|DO 0", stream + "|" + update + "|store x"},
		{"large result", "DO 0", "CALL takes()|SELECT count(*) FROM c GROUP BY n|store x", "CALL takes()|SELECT count(*) FROM c|store x"},
		{"large result", "DO 0", stream + " WHERE n = 0 ORDER BY id|store x", stream + " WHERE id = 1|store x"},
		{"large result", "DO 0", stream + " JOIN jobs ON jobs.id = c.id|store x", stream + " JOIN jobs USING (id) WHERE id = 1|store x"},
		{"large result", "DO 0", "CALL takes()|SELECT meta FROM fences LIMIT 9|store x", "CALL takes()|SELECT meta FROM fences LIMIT 1|store x"},
		{"time in UTC", "DO 0", "DO unix_timestamp(utc_timestamp(6) + INTERVAL 1 SECOND)", "DO (unix_timestamp(), utc_timestamp()) = (0, 0)"},
		{"time in UTC", "DO 0", "DO unix_timestamp(utc_date)", "DO unix_timestamp(convert_tz(utc_timestamp, '+00:00', '+09:00'))"},
		{"ID of a connection", "DO 0", "UPDATE guarded SET token = 'pid-{id}'", "UPDATE guarded SET token = 'pid-{id}0'"},
		{"4-byte float", "DO 0", "INSERT INTO stamps VALUES (unix_timestamp(), 0)", "INSERT INTO stamps VALUES (0, unix_timestamp())"},
		{"GROUP_CONCAT", "DO 0", "BEGIN|SELECT ids FROM listed", "BEGIN|SELECT JSON_ARRAYAGG(id) FROM parent"},
		{"FLOAT", "INSERT INTO ledger VALUES (1, 1)", "SELECT narrow FROM ledger|INSERT INTO ledger VALUES (2, 2)",
			"SELECT wide FROM ledger|INSERT INTO ledger VALUES (2, 2)"},
		{"rounded", "DO 0", lease + "2 SECOND)", lease + "30 SECOND)"},
		{"deleted key", remove, "INSERT INTO c VALUES (1, 0)", "INSERT INTO c VALUES (3, 0)"},
		{"first search", ifAbsent, ifAbsent, "INSERT IGNORE INTO c VALUES (3, 0)"},
		{"out of order", ticket, "SELECT min(id) FROM t", "SELECT min(n) FROM t"},
		{"out of order", ticket, "SELECT n FROM t WHERE id > 0", "SELECT n FROM t WHERE id = 1"},
		{"out of order", ticket, ticket + "|SELECT n FROM t LIMIT 1", "SELECT n FROM t LIMIT 1"},
		{"out of order", ticket, ticket + "|SELECT id FROM t WHERE n = 1", ticket + "|SELECT id FROM t WHERE id = 1"},
		{"middle of a read", update, twoQueries, "BEGIN|" + twoQueries},
		{"deleted row", remove + "|" + lock + "|DO sleep(2)", lock, lockOther + "COMMIT"},
		{"NOWAIT", update, lock + " NOWAIT", lock},
		{"SKIP LOCKED", "DO 0", "BEGIN|SELECT n FROM c FOR UPDATE SKIP LOCKED", lock + " SKIP LOCKED"},
		{"foreign key", "INSERT INTO child VALUES (1)", parent + "UPDATE SKIP LOCKED", parent + "SHARE SKIP LOCKED"},
		{"expression", "DO 0", "INSERT INTO mails VALUES ('a')", "SELECT * FROM mails"},
		{"out of order", ticket, "SELECT id FROM t WHERE n = 1 ORDER BY id", "SELECT n FROM t WHERE id = 1 ORDER BY id"},
		{"long number", "DO 0", "SELECT n FROM guarded WHERE token = " + long, "SELECT n FROM guarded WHERE token = '" + long + "'"},
		{"long number", "DO 0", "DELETE FROM guarded WHERE token IN (1, " + long + ")", "DELETE FROM guarded WHERE n = " + long},
		{"long number", "DO 0", "UPDATE guarded SET n = 1 WHERE " + long + " = token", "UPDATE guarded SET token = " + long},
		{"UUIDs", "DO 0", "UPDATE guarded SET token = " + uuid + " WHERE token < " + uuid, "UPDATE guarded SET token = " + uuid + " WHERE n < 1"},
		{"lock's row", "DO 0", grant + update + "|UPDATE guarded SET n = 1 WHERE n < 1", grant + "UPDATE guarded SET n = 7 WHERE n < 7"},
		{"lock's row", "DO 0", grant + "fence 1|DELETE FROM grants WHERE id = 1", grant + "fence 7|DELETE FROM grants WHERE id = 1"},
		{"cascade", "DO 0", "DELETE FROM parent", remove},
		{"GET_LOCK", "DO 0", "CALL reads_first()", "CALL takes()"},
		{"GET_LOCK", "DO 0", "CALL takes()|DO RELEASE_LOCK('a'); COMMIT", "CALL takes()|COMMIT; DO RELEASE_LOCK('a')"},
		{"holder's statement", "DO 0", "redis|CALL writes()", "CALL takes()|CALL writes()"},
		{"holder's statement", "DO 0", "redis|REPLACE INTO c SELECT id, n + 1 FROM c WHERE id = 1", "redis|REPLACE INTO c VALUES (1, 1)"},
		{"commits and then", "DO 0", "SET autocommit = 0|CALL commits();" + update, "SET autocommit = 0|CALL writes();" + update},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, c.want, inTurn(t, c.first, c.second))
			wiretest.RequireListed(t, "", inTurn(t, c.first, c.control))
		})
	}
	commitsTwice := inTurn(t, "DO 0", lockOther+"COMMIT;"+update)
	wiretest.RequireListed(t, "a release and a write", wiretest.Without("has committed a part", commitsTwice))
	wiretest.RequireListed(t, "has committed a part", wiretest.Without("a release and a write", commitsTwice))
	wiretest.RequireListed(t, "", inTurn(t, "DO 0", lockOther+update+"|COMMIT"))
	for order, want := range map[string]string{"due": "fewer rows", "id": ""} { // Only the second has an index.
		wiretest.RequireListed(t, want, inTurn(t, next+order+skip, next+order+skip))
	}
}

// On MySQL 8.4, with four clients, each form failed with error 1213 in 4 to 52 % of 1,600 tries, and no control did.
func TestSharedLockBeforeAWriteInOneRequestIsNamed(t *testing.T) {
	const add, first = "UPDATE sums SET n = n + 1 WHERE id = 1", "UPDATE sums JOIN (SELECT id FROM sums ORDER BY id LIMIT 1"
	isNamed := func(script string) bool {
		return strings.Contains(fmt.Sprint(wiretest.Omissions(inTurn(t, add, script))), "share a row of sums")
	}
	for _, c := range []struct{ form, control string }{
		{"INSERT INTO entries VALUES (1)", "INSERT INTO loose VALUES (1)"},
		{"BEGIN|INSERT INTO entries VALUES (1)", "INSERT INTO early VALUES (1)"},
		{"BEGIN|CALL books()", "BEGIN|CALL copies_last()"},
		{"BEGIN|INSERT IGNORE INTO sums VALUES (1, 0);" + add, "BEGIN|" + add + "|INSERT INTO entries VALUES (1)"},
		{"BEGIN|SELECT n FROM sums LOCK IN SHARE MODE;" + add, "BEGIN|SELECT n FROM sums;" + add},
		{first + ") x USING (id) SET n = n + 1", first + " FOR UPDATE) x USING (id) SET n = n + 1"},
		{"UPDATE sums SET n = n + 1 WHERE id = (SELECT id FROM (SELECT min(id) id FROM sums WHERE n >= 0) x)", add},
		{"REPLACE INTO sums SELECT id, n + 1 FROM sums WHERE id = 1", "REPLACE INTO sums VALUES (1, 5)"},
	} {
		assert.True(t, isNamed(c.form), c.form)
		assert.False(t, isNamed(c.control), c.control)
	}
}

// On MySQL 8.4 under READ COMMITTED, with 3,000 rows in the range, such a search missed its row in 298 of 300 rounds.
func TestSearchThatAMovingRowCanPassIsNamed(t *testing.T) {
	const pay, move = "UPDATE jobs SET due = NULL WHERE ", "UPDATE jobs SET state = 0 WHERE id = 2"
	for _, c := range []struct{ want, rival, condition string }{
		{"misses a row", move, "state IN (0, 1)"},
		{"misses a row", move, "state <= 1"},
		{"misses a row", move, "state = 0 OR state = 1"},
		{"misses a row", "UPDATE jobs SET state = 0 WHERE state = 1", "state < 2"},
		{"", move, "state = 1"},
		{"", move, "state < 2 AND id = 2"},
		{"", "UPDATE jobs SET due = '2001-01-01' WHERE id = 2", "state < 2"},
	} {
		wiretest.RequireListed(t, c.want, wiretest.Without("deadlock", inTurn(t, c.rival, pay+c.condition)))
	}
}

// On MySQL 8.4, 215 of 384 such claims of three rows got only some under READ COMMITTED, and none of 290 under REPEATABLE READ.
func TestSearchThatCanSeeHalfOfACommitIsNamed(t *testing.T) {
	const level, want = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED|", "only a part of a rival's changes"
	const both, claim = "UPDATE jobs SET due = '2001-01-01'", "UPDATE jobs SET due = NULL WHERE due IS NOT NULL"
	for _, c := range []struct{ want, rival, search string }{
		{want, both, level + claim},
		{want, both, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED|" + claim},
		{want, both, level + claim + " AND id IN (1, 2)"},
		{want, both, level + "BEGIN|SELECT id FROM jobs WHERE due IS NOT NULL FOR UPDATE|COMMIT"},
		{want, "INSERT INTO jobs (id) VALUES (3), (4)", level + "DELETE FROM jobs WHERE due IS NULL"},
		{want, "BEGIN|" + both + " WHERE id = 1|" + both + " WHERE id = 2|COMMIT", level + claim},
		{"", both, claim},
		{"", both, level + claim + " AND id = 1"},
		{"", both, level + "SELECT id FROM jobs WHERE due IS NOT NULL"},
		{"", both + " WHERE id = 1|" + both + " WHERE id = 2", level + claim},
	} {
		t.Run("", func(t *testing.T) {
			wiretest.RequireListed(t, c.want, wiretest.Without("deadlock", inTurn(t, c.rival, c.search)))
		})
	}
}

// NOW() is the time at which a statement began to execute, however long it then waits for its row.
func TestServerTimeAsTheVersionOfACopyIsNamed(t *testing.T) {
	const start = "'2026-01-01 00:00:00'"
	for condition, want := range map[string]string{"us < " + start: "version of a copy", "n = 0": ""} {
		wiretest.RequireListed(t, want, inTurn(t, "UPDATE jobs SET due = now() WHERE id = 1|UPDATE docs SET us = "+start+" WHERE "+condition))
	}
}

// By default a real server has the zone of its machine, in which NOW() goes back or ahead by an hour twice a year.
func TestLeaseInLocalTimeIsNamed(t *testing.T) {
	const take = "DELETE FROM leases WHERE name = 'a' AND until < %[1]s|INSERT IGNORE INTO leases VALUES ('a', '%[2]s', %[1]s + INTERVAL 1 HOUR)"
	for clock, want := range map[string]string{"now()": "daylight saving time", "utc_timestamp()": ""} {
		wiretest.RequireListed(t, want, inTurn(t, fmt.Sprintf(take, clock, "one"), fmt.Sprintf(take, clock, "two")))
	}
}

func TestTimeSinceTheLastWriteIsNamed(t *testing.T) {
	const update = "UPDATE docs SET us = now(6)|UPDATE docs SET n = %s, us = now(6)"
	for value, want := range map[string]string{"n + timestampdiff(SECOND, us, now(6))": "later time than its own", "n + 1": ""} {
		wiretest.RequireListed(t, want, inTurn(t, fmt.Sprintf(update, value)))
	}
}

func TestWorkElsewhereUnderATableLockIsNamed(t *testing.T) {
	for rest, want := range map[string]bool{"store x|UNLOCK TABLES": true, "UNLOCK TABLES|store x": false} {
		require.Equal(t, want, slices.ContainsFunc(inTurn(t, "LOCK TABLES c WRITE|"+rest).Omissions, func(o evidence.Omission) bool {
			return strings.Contains(o.What, "unrecognized")
		}), rest)
	}
}

func TestMoreConnectionsThanTheDefaultLimitAreNamed(t *testing.T) {
	pinned.Only(t)
	for count, want := range map[int]string{151: "", 152: "limit on connections"} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			for range count {
				connect(p)
			}
		})}
		_, log := simulate(t, targetOf(t, job, "testdata/schema.sql"), runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
		wiretest.RequireListed(t, want, log)
	}
}

func TestIndexWithAnExpressionDoesNotMakeItsColumnsUnique(t *testing.T) {
	for sql, want := range map[string]bool{
		"INSERT INTO seats SELECT 3, 'a' WHERE NOT EXISTS (SELECT 1 FROM seats WHERE seat = 3)": true,
		"INSERT INTO c SELECT 3, 0 WHERE NOT EXISTS (SELECT 1 FROM c WHERE id = 3)":             false,
	} {
		require.Equal(t, want, slices.ContainsFunc(inTurn(t, sql).Requests, func(q *evidence.Request) bool { return q.Compound }), sql)
	}
}

func TestCommitThatNoReplyShowsCounts(t *testing.T) {
	for script, writes := range map[string]int{
		"CALL commits()": 1, "CALL writes(); COMMIT; BEGIN": 1, "CALL writes()|LOCK TABLES c WRITE": 1,
		"CALL writes()|CREATE TABLE c (id int)": 1, "CALL writes()": 0, "LOCK TABLES c WRITE|CALL writes()": 0,
	} {
		require.Len(t, keysOf(inTurn(t, "SET autocommit = 0|"+script+"|ROLLBACK"), evidence.Write), writes, script)
	}
}

// On MySQL 8.4, two workers with their tokens in the text stopped for good at a Prepared_stmt_count of 16382.
func TestPreparedStatementsThatPileUpAreNamed(t *testing.T) {
	for closes, want := range map[bool]string{false: "prepared statements", true: ""} {
		wiretest.RequireListed(t, want, onSchema(t, unsplitSchema, func(s *session) {
			for id := byte(1); id <= 4; id++ {
				s.exchange(wire.Prepare, wire.Command(wire.Prepare, fmt.Sprintf("UPDATE guarded SET token = 't%d'", id)))
				if closes {
					require.NoError(t, s.conn.Write(wire.Command(wire.CloseStatement, string([]byte{id, 0, 0, 0})).Bytes(), s.Caller()))
				}
			}
		}))
	}
}

// On MySQL 8.4, PyMySQL without TLS and without the package cryptography could not log in again after a restart.
func TestLoginAfterARestartIsNamed(t *testing.T) {
	login := wire.Login{Collation: 255}.As("anyone")
	login.Body = bytes.Replace(login.Body, []byte("anyone\x00\x00"), []byte("anyone\x00\x20"+strings.Repeat("x", 0x20)), 1)
	job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		p.Sleep(3 * time.Second)
		require.NoError(t, p.Dial("db.example:3306").Write(login.Bytes(), p.Caller()))
		p.Sleep(time.Second)
	})}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: unsplitSchema}}}.Target(job)
	for line, want := range map[string]bool{"at 1s restart mysql kill": true, "at 1s pause mysql gc 1s": false} {
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}, Faults: guesttest.Schedule(t, line)}, 0)
		require.Equal(t, want, strings.Contains(fmt.Sprint(wiretest.Omissions(log)), "first login"), line)
	}
}

func TestCommitAfterAnErrorIsNamed(t *testing.T) {
	const write = "UPDATE c SET n = n + 1 WHERE id = 1|"
	faults := fault.Schedule{fault.At(time.Second).Do(fault.ErrorReply("mysql", "c1", 0))}
	for reaction, want := range map[string]string{"": "whole transaction", "ROLLBACK|BEGIN|": ""} {
		wiretest.RequireListed(t, want, inTurnWith(t, faults, "BEGIN|"+write+"DO sleep(2)|"+write+reaction+write+"COMMIT"))
	}
}

func TestTryRightAfterACloseIsNamed(t *testing.T) {
	const try, row = "SELECT GET_LOCK('a', 0)", "BEGIN|SELECT n FROM c WHERE id = 2 FOR UPDATE"
	for _, c := range []struct{ first, second, control string }{
		{try, try, "SELECT GET_LOCK('a', 1)"},
		{try, "SELECT GET_LOCK(concat('a', ''), 0.0)", "DO sleep(1)|" + try},
		{try, "SELECT IS_FREE_LOCK('a')", "SELECT IS_FREE_LOCK('b')"},
		{row, row + " NOWAIT", row},
	} {
		wiretest.RequireListed(t, "outlasts", inTurn(t, c.first+"|reconnect|"+c.second))
		wiretest.RequireListed(t, "", inTurn(t, c.first+"|reconnect|"+c.control))
	}
}
