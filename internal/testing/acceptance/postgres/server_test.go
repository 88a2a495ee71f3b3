package postgres

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/models/redis"
)

const (
	read  = "SELECT balance FROM accounts WHERE id = 1"
	write = "UPDATE accounts SET balance = 110 WHERE id = 1"
)

// Both clients send the first statement before either sends the others.
func TestDamage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script string
		want   check.Status
	}{
		"autocommit":            {read + "|" + write, check.Damaged},
		"commit":                {"BEGIN;" + read + "|" + write + "|COMMIT", check.Damaged},
		"rollback":              {"BEGIN;" + read + "|" + write + "|ROLLBACK", check.None},
		"no commit":             {"BEGIN;" + read + "|" + write, check.None},
		"released savepoint":    {"BEGIN;" + read + "|SAVEPOINT a|" + write + "|RELEASE a|COMMIT", check.Damaged},
		"rolled back savepoint": {"BEGIN;" + read + "|SAVEPOINT a|" + write + "|ROLLBACK TO a|COMMIT", check.None},
		"retry after savepoint": {"BEGIN;" + read + "|SAVEPOINT a|" + write + "|ROLLBACK TO a|" + write + "|COMMIT", check.Damaged},
		"two writes":            {"BEGIN;" + read + " FOR UPDATE|" + write + "|UPDATE accounts SET balance = 120 WHERE id = 1|COMMIT", check.None},
		"increment, then write": {"BEGIN;" + read + "|UPDATE accounts SET balance = balance + 1 WHERE id = 1|" + write + "|COMMIT", check.Damaged},
		"repeatable read":       {"BEGIN ISOLATION LEVEL REPEATABLE READ;" + read + "|" + write + "|COMMIT", check.None},
		"increment":             {read + "|UPDATE accounts SET balance = balance + 10 WHERE id = 1", check.None},
		"compare and set":       {read + "|" + write + " AND balance = 100", check.None},
		"weak condition":        {read + "|" + write + " AND balance > 0", check.Damaged},
		"returning":             {read + "|" + write + " RETURNING balance", check.Damaged},
		"function":              {read + "|SELECT set_balance(110)", check.Damaged},
		"upsert":                {read + "|INSERT INTO accounts VALUES (1, 110) ON CONFLICT (id) DO UPDATE SET balance = excluded.balance", check.Damaged},
		"upsert of a new row":   {"SELECT balance FROM accounts WHERE id = 3|INSERT INTO accounts VALUES (3, 10) ON CONFLICT (id) DO UPDATE SET balance = 10", check.Damaged},
		"reads another row":     {read + "|SELECT balance FROM accounts WHERE id = 2|" + write, check.Damaged},
		"reads another column":  {read + "|SELECT fence FROM accounts WHERE id = 1|" + write, check.Damaged},
		"reads a total":         {read + "|SELECT sum(balance) FROM accounts|" + write, check.Damaged},
		"reads again":           {read + "|" + read + "|" + write, check.None},
	} {
		t.Run(name, func(t *testing.T) {
			target := targetOf(t, func(s *session) {
				for i, statement := range strings.Split(c.script, "|") {
					if s.do("%s", statement); i == 0 {
						s.Sleep(time.Second)
					}
				}
			})
			require.Equal(t, c.want, run(t, target, time.Second/2).Damage.Status)
		})
	}
}

// The codes and the default deadlock_timeout of 1 s are from PostgreSQL's manual.
func TestVirtualTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sql, reply string
		takes      time.Duration
	}{
		{"SELECT now()", "2026-01-01 00:00:01.003+00", 0},
		{"SELECT 1 FROM pg_sleep(30)", "1", 30 * time.Second},
		{"SET statement_timeout = '3s'; SELECT pg_sleep(30)", "error 57014", 3 * time.Second},
		{"SET lock_timeout = '2s'; SELECT pg_advisory_lock(1)", "error 55P03", 2 * time.Second},
		{"SELECT pg_advisory_lock(2), pg_sleep(70), pg_advisory_lock(1)", "error 40P01", 71 * time.Second},
		{"SELECT length('" + strings.Repeat("x", 1<<19) + "')", "524288", 0},
	} {
		var reply string
		var took time.Duration
		run(t, targetOf(t, func(s *session) {
			if s.Name() == "c1" {
				s.do("SELECT pg_advisory_lock(1), pg_sleep(60), pg_advisory_lock(2)")
				return
			}
			began := s.Monotonic()
			reply, took = s.try("%s", c.sql), s.Monotonic()-began
		}), time.Second)
		require.Equal(t, c.reply, reply)
		require.InDelta(t, c.takes+2*time.Millisecond, took, float64(time.Millisecond), "%.60s", c.sql)
	}
}

func TestServerRandomnessRepeats(t *testing.T) {
	t.Parallel()
	requireRepeatable(t, targetOf(t, func(s *session) {
		s.Log(s.do("INSERT INTO ledger DEFAULT VALUES RETURNING id, ctid, random(), gen_random_uuid(), clock_timestamp()"))
	}))
}

// A lease with a heartbeat expires in an ordinary way while its holder is paused.
func TestPromiseNeedsTheTTL(t *testing.T) {
	t.Parallel()
	for stated, want := range map[string]check.Status{"": check.Unknown, " ttl=10s": check.Kept, " ttl=30s": check.Broken} {
		target := targetOf(t, func(s *session) {
			s.Log("lock: acquire job" + stated)
			s.do("INSERT INTO leaders VALUES ('job', '%s', now()) ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, seen = now() "+
				"WHERE leaders.seen < now() - interval '10s'", s.Name())
			s.Log("lock: acquired job")
			s.Sleep(time.Second)
		})
		require.Equal(t, want, run(t, target, 11*time.Second, "at 500ms  pause c1 gc 20s").Promise.Status, stated)
	}
}

func TestUnobservableStatementsAreInconclusive(t *testing.T) {
	t.Parallel()
	const increment = "UPDATE accounts SET balance = balance + 1"
	for _, sql := range []string{"CREATE TABLE more (id int)", "DROP TABLE jobs", "COPY jobs FROM STDIN", "TABLE missing", write} {
		r := test(t, targetOf(t, func(s *session) {
			s.do(increment)
			s.try("%s", sql)
		}), "everyday")
		require.Equal(t, testreport.Inconclusive, r.Status, sql)
	}
	test(t, targetOf(t, func(s *session) {
		s.do("CREATE TABLE IF NOT EXISTS jobs (id int); CREATE INDEX IF NOT EXISTS jobs_pkey ON jobs (id); CREATE TEMP TABLE scratch (id int)")
		s.do(increment)
	}), "everyday").requireRules(t)
}

func TestOnlyAMigrationIsLeftOutOfAPass(t *testing.T) {
	t.Parallel()
	const increment = "UPDATE accounts SET balance = balance + 1"
	create := func(s *session) { s.do("CREATE TABLE IF NOT EXISTS more (id int)") }
	missing := func(s *session) bool { return s.do("SELECT count(*) FROM pg_tables WHERE tablename = 'more'") == "0" }
	for name, c := range map[string]struct {
		program func(*session)
		want    testreport.Status
		gap     string
	}{
		"migration under an advisory lock": {func(s *session) {
			if missing(s) {
				s.do("SELECT pg_advisory_lock(7)")
				create(s)
				s.do("SELECT pg_advisory_unlock(7)")
			}
			s.do(increment)
		}, testreport.Pass, "concurrent migrations"},
		"under a Redis lock": {func(s *session) {
			if missing(s) && s.Redis("SET", "lock", s.Name(), "NX") == "OK" {
				create(s)
			}
			s.do(increment)
		}, testreport.Inconclusive, "under a lock on another server"},
		"with a message": {func(s *session) {
			if missing(s) {
				s.Redis("RPUSH", "mail", "welcome")
				create(s)
			}
			s.do(increment)
		}, testreport.Inconclusive, "also writes to another server"},
		"after a look at the missing table": {func(s *session) {
			if missing(s) {
				s.try("TABLE more")
				s.do("UPDATE accounts SET balance = 0")
				create(s)
			}
			s.do(increment)
		}, testreport.Inconclusive, "changes rows before"},
		"as the only work": {create, testreport.Inconclusive, "writes nothing once"},
	} {
		target := targetOf(t, c.program)
		target.System = redis.SetNX{}
		r := test(t, target, "everyday")
		require.Equal(t, c.want, r.Status, name)
		require.Contains(t, fmt.Sprint(r.NotTested), c.gap, name)
	}
}

func TestMigrationUnderAStartUpLockMattersOnlyIfThatIsNamed(t *testing.T) {
	t.Parallel()
	target := targetOf(t, func(s *session) {
		if s.do("SELECT count(*) FROM pg_tables WHERE tablename = 'more'") == "0" && s.Redis("SET", "start", s.Name(), "NX", "EX", 9) == "OK" {
			s.do("CREATE TABLE more (id int)")
		}
		s.Serve(":80", func(string) int {
			s.do("UPDATE accounts SET balance = balance + 1")
			return http.StatusOK
		})
	})
	target.System, target.Program.Requests = redis.SetNX{}, []string{guesttest.Request("POST /pay")}
	gaps := fmt.Sprint(requireCorrect(t, target, "pauses").NotTested)
	require.Contains(t, gaps, "concurrent migrations")
	require.Contains(t, gaps, "no migration stops halfway or meets another copy")
	target.Program.Lock = []string{"start"}
	require.Contains(t, fmt.Sprint(test(t, target, "pauses").NotTested), "under a lock on another server")
}
