//go:build mysql

package mysqltest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/redis"
)

// The counts are those of MySQL 8.4.2 without an observer.
func TestReplaceCountsLikeARealServer(t *testing.T) {
	const schema = `CREATE TABLE plain (id int PRIMARY KEY, n int); CREATE TABLE twice (id int PRIMARY KEY, n int UNIQUE);
		CREATE TABLE parent (id int PRIMARY KEY, n int); INSERT INTO parent VALUES (7, 7), (8, 8);
		CREATE TABLE child (id int PRIMARY KEY, n int, FOREIGN KEY (n) REFERENCES parent (id));
		CREATE TABLE watched (id int PRIMARY KEY, n int); CREATE TRIGGER w BEFORE DELETE ON watched FOR EACH ROW DO 0;
		CREATE TABLE stamped (id int PRIMARY KEY, n int); CREATE TRIGGER s AFTER INSERT ON stamped FOR EACH ROW DO 0;
		CREATE TABLE logged (id int PRIMARY KEY, n int); CREATE TABLE latest (id int PRIMARY KEY);
		CREATE TRIGGER l AFTER INSERT ON logged FOR EACH ROW REPLACE INTO latest VALUES (1);`
	inPlace, reinserted := []string{"1", "1", "2", "2"}, []string{"1", "2", "2", "3"}
	got := map[string][]string{}
	job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		for _, table := range []string{"plain", "twice", "parent", "child", "watched", "stamped", "logged"} {
			for _, rows := range []string{"(1, 7)", "(1, 7)", "(1, 8)", "(1, 8), (2, 7)"} {
				got[table] = append(got[table], s.try("REPLACE INTO %s VALUES %s", table, rows))
			}
		}
	})}
	target := harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{database.MySQL{Schema: schema}}}.Target(job)
	_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
	assert.Equal(t, map[string][]string{
		"plain": inPlace, "child": inPlace, "stamped": inPlace, "logged": inPlace,
		"twice": reinserted, "parent": reinserted, "watched": reinserted,
	}, got)
	assert.Contains(t, wiretest.Omissions(log), "the count of a REPLACE of an identical row in ROW_COUNT() or a routine", "in the trigger")
}

func TestCountOfAReplaceInsideTheServerIsListed(t *testing.T) {
	const same, other = "REPLACE INTO c VALUES (1, 0)", "REPLACE INTO c VALUES (1, 5)"
	for script, want := range map[string]string{
		same + "|SELECT ROW_COUNT()": "count of a REPLACE", same + "; DO 0": "count of a REPLACE", same: "", other + "|SELECT ROW_COUNT()": "",
	} {
		log := wiretest.Without("has committed a part", inTurn(t, script))
		wiretest.RequireListed(t, want, log)
		wiretest.RequireUntested(t, "", log)
	}
}

// On MySQL 8.4.2 the first kind lost the amount once more rows had turned the order of the join.
func TestJoinedUpdateThatReadsWhatItSetsIsListed(t *testing.T) {
	const joined = "UPDATE c JOIN jobs j ON j.id = c.id SET "
	for update, want := range map[string]string{
		joined + "c.n = c.n + j.state, j.state = 0":                    "order of the assignments",
		"UPDATE c, jobs SET state = 0, n = state WHERE c.id = jobs.id": "order of the assignments",
		joined + "c.n = c.n + j.state, j.due = NULL":                   "",
		"UPDATE fences SET n = token, token = '0'":                     "",
	} {
		wiretest.RequireListed(t, want, wiretest.Without("while a write to", inTurn(t, update)))
	}
}
