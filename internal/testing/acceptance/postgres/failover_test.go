package postgres

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

func underFencedLease(s *session) {
	owner := s.do("SELECT gen_random_uuid()")
	token := s.do(`INSERT INTO leases VALUES ('account', '%s', now() + '10s', 1) ON CONFLICT (name) DO UPDATE
		SET owner = excluded.owner, expires_at = excluded.expires_at, fence = leases.fence + 1
		WHERE leases.expires_at <= now() RETURNING fence`, owner)
	if token == "INSERT 0 0" {
		return
	}
	if balance := s.do("UPDATE accounts SET fence = %s WHERE id = 1 AND fence <= %[1]s RETURNING balance", token); balance != "UPDATE 0" {
		s.Sleep(time.Second)
		s.do("UPDATE accounts SET balance = %s + 10 WHERE id = 1 AND fence <= %s", balance, token)
	}
	s.do("UPDATE leases SET owner = NULL, expires_at = now() WHERE name = 'account' AND owner = '%s'", owner)
}

func (r result) row(t *testing.T, class *experiment.Class) testreport.Fault {
	i := slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == class.Test.ID })
	require.GreaterOrEqual(t, i, 0, "%s was not tested: %+v", class.Test.ID, r.NotTested)
	return r.Faults[i]
}

func TestFailoverGrantsATokenTwice(t *testing.T) {
	lagging := deployed(t, targetOf(t, underFencedLease), database.Postgres{Standby: true, Lag: time.Second})
	r := test(t, lagging, "crashes")
	r.requireRules(t)
	require.Equal(t, map[string]string{"failover": "overwritten"}, r.outcomes())
	require.Contains(t, r.row(t, experiment.Failover).TokenTwice, "c1 and c2 both get 1 from leases/account.fence")
	require.True(t, r.row(t, experiment.Failover).LostCommits)
	require.Equal(t, "safe", test(t, lagging, "pauses").outcomes()["pause"])
}

func TestFailoverRepeatsATokenFromASequence(t *testing.T) {
	pinned.Only(t)
	target := targetOf(t, func(s *session) {
		s.do("SELECT pg_advisory_lock(1)")
		token := s.do("SELECT nextval('tokens')")
		s.Sleep(time.Second)
		s.do("UPDATE accounts SET balance = 0, fence = %s WHERE id = 1 AND fence <= %[1]s", token)
		s.do("SELECT pg_advisory_unlock(1)")
	})
	db := database.Postgres{Schema: "CREATE SEQUENCE tokens START 70", Standby: true, Lag: time.Second}
	r := test(t, deployed(t, target, db), "crashes")
	r.requireRules(t)
	require.Contains(t, r.row(t, experiment.Failover).TokenTwice, "both get 70 from tokens")
}

func TestSynchronousStandbyLosesNothing(t *testing.T) {
	pinned.Only(t)
	r := test(t, deployed(t, targetOf(t, underFencedLease), database.Postgres{Standby: true}), "crashes")
	r.requireRules(t)
	require.Equal(t, "safe", r.row(t, experiment.Failover).Data)
	require.Empty(t, r.row(t, experiment.Failover).TokenTwice)
}

func TestSynchronousStandbyHasOnlyLoggedTables(t *testing.T) {
	var counts []string
	target := targetOf(t, func(s *session) {
		s.do("INSERT INTO durable VALUES (1); INSERT INTO fleeting VALUES (1)")
		s.Sleep(2 * time.Second)
		s.connect()
		counts = []string{s.do("SELECT count(*) FROM durable"), s.do("SELECT count(*) FROM fleeting")}
	})
	db := database.Postgres{Schema: "CREATE TABLE durable (n int); CREATE UNLOGGED TABLE fleeting (n int)", Standby: true}
	observe(t, deployed(t, target, db), alone, "at 200ms  failover postgres>postgres-standby")
	require.Equal(t, []string{"1", "0"}, counts)
}

// The two tests above are the controls.
func TestUnloggedLeaseIsLostEvenWithASynchronousStandby(t *testing.T) {
	db := database.Postgres{Schema: "ALTER TABLE leases SET UNLOGGED", Standby: true}
	r := test(t, deployed(t, targetOf(t, underFencedLease), db), "crashes")
	r.requireRules(t)
	require.NotEqual(t, "safe", r.row(t, experiment.Failover).Data)
	for _, class := range []*experiment.Class{experiment.Failover, experiment.Restart} {
		require.Contains(t, r.row(t, class).TokenTwice, "both get 1")
	}
}

func TestFailoverLosesExactlyTheCommitsOfTheLag(t *testing.T) {
	const schema = `CREATE TABLE kinds (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, "Bytes" bytea, doc json, at timestamptz,
			list text[], ratio float8, twice float8 GENERATED ALWAYS AS (2 * ratio) STORED);
		CREATE TABLE keyless (kind int REFERENCES kinds ON DELETE CASCADE);`
	const insert = `INSERT INTO kinds VALUES (DEFAULT, '\x00ff', '{"a":  ["it''s <\\"]}', now(), '{x,NULL}', 0.1);`
	const state = "SELECT (SELECT string_agg(k::text, ' ' ORDER BY id) FROM kinds k), " +
		"(SELECT count(*) FROM keyless), sum(balance) FROM accounts"
	var replicated, latest, after, next, old string
	target := targetOf(t, func(s *session) {
		s.do("%s", insert+"INSERT INTO keyless VALUES (1), (1)")
		replicated = s.do(state)
		s.Sleep(2 * time.Second)
		s.do("%s", "SET TimeZone = 'Asia/Tokyo';"+insert+"UPDATE kinds SET ratio = 7; DELETE FROM kinds WHERE id = 1; RESET TimeZone")
		s.do("TRUNCATE accounts")
		latest = s.do(state)
		s.Sleep(2 * time.Second)
		old = s.try("SELECT 1")
		s.connect()
		after, next = s.do(state), s.do("INSERT INTO kinds DEFAULT VALUES RETURNING id")
	})
	for _, c := range []struct {
		lag         time.Duration
		fault, next string
		want        *string
	}{
		{time.Second, "at 2500ms  failover postgres>postgres-standby", "2", &replicated},
		{time.Second, "at 2500ms  failover postgres>postgres-standby 1s", "2", &replicated},
		{400 * time.Millisecond, "at 2500ms  failover postgres>postgres-standby", "35", &latest},
	} {
		lagging := deployed(t, target, database.Postgres{Schema: schema, Standby: true, Lag: c.lag, Pooler: database.TransactionMode})
		_, trace := observe(t, lagging, alone, c.fault)
		require.NotEqual(t, replicated, latest)
		require.Equal(t, []string{"error", *c.want, c.next}, []string{old, after, next}, "%+v", c)
		_, again := observe(t, lagging, alone, c.fault)
		require.Equal(t, trace, again)
	}
}

// A real server that is killed after the first draw goes on with 34.
func TestSequenceSkipsValuesInACrash(t *testing.T) {
	var next string
	target := targetOf(t, func(s *session) {
		s.do("SELECT nextval('tokens')")
		s.Sleep(5 * time.Second)
		s.connect()
		next = s.do("SELECT nextval('tokens')")
	})
	target = deployed(t, target, database.Postgres{Schema: "CREATE SEQUENCE tokens"})
	observe(t, target, alone, "at 1s  restart postgres kill")
	require.Equal(t, "34", next)
	observe(t, target, alone)
	require.Equal(t, "2", next)
}
