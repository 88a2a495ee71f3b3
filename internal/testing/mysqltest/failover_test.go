//go:build mysql

package mysqltest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
)

const failoverSchema = `CREATE TABLE kinds (id int AUTO_INCREMENT PRIMARY KEY, bytes varbinary(8), doc json, at datetime(3),
		price decimal(9, 2), flag bit(1), name text, ratio double, twice double AS (2 * ratio));
	CREATE TABLE keyless (kind int);
	CREATE TRIGGER copies AFTER INSERT ON kinds FOR EACH ROW INSERT INTO keyless VALUES (1);
	CREATE TABLE reports (id int PRIMARY KEY, author text, fence bigint NOT NULL);
	INSERT INTO reports VALUES (1, NULL, 0);
	CREATE TABLE leases (name varchar(64) PRIMARY KEY, owner varchar(64), expires_at datetime(3) NOT NULL, fence bigint NOT NULL);
	INSERT INTO leases VALUES ('report', NULL, '2000-01-01', 0);`

func withStandby(lag time.Duration, main func(*guesttest.Process)) runner.Target {
	db := database.MySQL{Schema: failoverSchema, Standby: true, Lag: lag}
	return harness.Deployment{System: redis.SetNX{}, Databases: []database.Resource{db}}.Target(process.Program{Path: "program", Runtime: guesttest.Program(main)})
}

func TestFailoverLosesExactlyTheCommitsOfTheLag(t *testing.T) {
	const insert = `INSERT INTO kinds VALUES (NULL, x'00ff', '{"a": ["it''s <"]}', now(3), 1.50, 1, 'größer \\ "x"', 0.1, DEFAULT)`
	const state = "SELECT group_concat(id, hex(bytes), doc, at, price, flag + 0, name, twice), (SELECT count(*) FROM keyless) FROM kinds"
	var replicated, latest, after, next string
	program := func(p *guesttest.Process) {
		s := connect(p)
		s.try("%s", insert)
		replicated = s.try(state)
		p.Sleep(2 * time.Second)
		s.try("%s", insert)
		s.try("UPDATE kinds SET ratio = 7")
		s.try("DELETE FROM kinds WHERE id = 1")
		latest = s.try(state)
		p.Sleep(time.Second)
		s = connect(p)
		after = s.try(state)
		s.try("%s", insert)
		next = s.try("SELECT concat(max(id), '/', (SELECT count(*) FROM keyless)) FROM kinds")
	}
	c := runner.Case{Starts: []time.Duration{0}, Faults: guesttest.Schedule(t, "at 2500ms  failover mysql>mysql-standby")}
	_, log := simulate(t, withStandby(time.Second, program), c, 1)
	require.Empty(t, log.Unsupported)
	require.NotEqual(t, replicated, latest)
	require.Equal(t, []string{replicated, "2/2"}, []string{after, next})
	simulate(t, withStandby(400*time.Millisecond, program), c, 1)
	require.Equal(t, []string{latest, "3/3"}, []string{after, next})
}

func TestFailoverGrantsATokenTwice(t *testing.T) {
	pinned.Only(t) // The suite of PostgreSQL has this test too.
	program := func(p *guesttest.Process) {
		s := connect(p)
		owner := s.try("SELECT concat('o', floor(1e9 * rand()))")
		s.try("UPDATE leases SET owner = '%s', expires_at = now(3) + INTERVAL 10 SECOND, fence = fence + 1 "+
			"WHERE name = 'report' AND expires_at <= now(3)", owner)
		token := s.try("SELECT coalesce(max(fence), 'none') FROM leases WHERE name = 'report' AND owner = '%s'", owner)
		if token[0] < '1' || token[0] > '9' {
			return
		}
		p.Sleep(time.Second)
		s.try("UPDATE reports SET author = '%s', fence = %s WHERE id = 1 AND fence <= %[2]s", owner, token)
		s.try("UPDATE leases SET owner = NULL, expires_at = now(3) WHERE name = 'report' AND owner = '%s'", owner)
	}
	r := test(t, withStandby(time.Second, program), "crashes", "")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
	i := slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == "failover" })
	require.GreaterOrEqual(t, i, 0)
	require.Equal(t, "overwritten", r.Faults[i].Data)
	require.Contains(t, r.Faults[i].TokenTwice, "both get 1 from leases/report.fence")
}
