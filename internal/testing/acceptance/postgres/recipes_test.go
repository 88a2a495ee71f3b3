package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/testreport"
	"locksim/models/redis"
)

func (s *session) deposit() {
	balance := s.do(read)
	s.Sleep(time.Second)
	s.do("UPDATE accounts SET balance = %s + 10 WHERE id = 1", balance)
}

// locked returns a program that deposits if its acquire succeeds. NAME in a
// statement is the client's name.
func locked(acquire, release string) func(*session) {
	return func(s *session) {
		named := strings.NewReplacer("NAME", "'"+s.Name()+"'")
		if reply := s.do("%s", named.Replace(acquire)); reply != "f" && !strings.HasSuffix(reply, " 0") {
			s.deposit()
			s.do("%s", named.Replace(release))
		}
	}
}

func TestRecipes(t *testing.T) {
	t.Parallel()
	const (
		shedLock = "INSERT INTO shedlock VALUES ('job', now() + '10s', NAME) ON CONFLICT (name) " +
			"DO UPDATE SET lock_until = excluded.lock_until, locked_by = NAME WHERE shedlock.lock_until <= now()"
		shedUnlock = "UPDATE shedlock SET lock_until = now() WHERE name = 'job'"
		millis     = "extract(epoch FROM now()) * 1000"
		claimJob   = "INSERT INTO jobs VALUES (1, 0, NAME, " + millis + " + 10000) ON CONFLICT (id) " +
			"DO UPDATE SET locked_by = NAME, locked_until = excluded.locked_until WHERE jobs.locked_by IS NULL OR jobs.locked_until < " + millis
	)
	for name, c := range map[string]struct {
		program       func(*session)
		profile, rule string
		// paused is what a long pause does to the data, if it gives two holders.
		paused string
	}{
		"try lock":    {locked("SELECT pg_try_advisory_lock(-1, 2)", "SELECT pg_advisory_unlock_all()"), "everyday", "", ""},
		"skip locked": {locked("BEGIN; SELECT count(*) > 0 FROM ("+read+" FOR UPDATE SKIP LOCKED) a", "COMMIT"), "everyday", "", ""},
		"idle timeout": {locked("SET idle_session_timeout = '1min'; SELECT pg_try_advisory_lock(1)", "SELECT pg_advisory_unlock(1)"),
			"pauses", "", "safe"},
		"transaction lock without a transaction": {locked("SELECT pg_try_advisory_xact_lock(1)", "SELECT 1"), "everyday", "lost-update", ""},
		"release by expiry":                      {locked(shedLock, shedUnlock+" AND locked_by = NAME"), "pauses", "", "overwritten"},
		"release by expiry, unchecked":           {locked(shedLock, shedUnlock), "pauses", "releases-foreign-lock", "overwritten"},
		"lease in a data row":                    {locked(claimJob, "UPDATE jobs SET locked_by = NULL WHERE id = 1 AND locked_by = NAME"), "pauses", "", "overwritten"},
		"row without expiry": {locked("INSERT INTO locks VALUES ('job') ON CONFLICT DO NOTHING", "DELETE FROM locks WHERE name = 'job'"),
			"everyday", "never-expires", ""},
		"unlock through a pool of one": {func(s *session) {
			s.do("SELECT pg_advisory_lock(1)")
			if s.Sleep(time.Second); s.try("SELECT 1") == "error" {
				s.connect()
			}
			s.do("SELECT pg_advisory_unlock(1)")
		}, "everyday", "releases-on-wrong-connection", ""},
		"lease under a row lock": {func(s *session) {
			s.do("INSERT INTO leases VALUES ('job') ON CONFLICT DO NOTHING")
			s.do("BEGIN")
			if s.do("SELECT owner IS NULL OR expires_at < now() FROM leases WHERE name = 'job' FOR UPDATE") == "t" {
				s.do("UPDATE leases SET owner = '%s', expires_at = now() + '10s' WHERE name = 'job'", s.Name())
				locked("COMMIT", "UPDATE leases SET owner = NULL WHERE name = 'job' AND owner = NAME")(s)
			}
		}, "pauses", "", "overwritten"},
	} {
		t.Run(name, func(t *testing.T) {
			r := test(t, targetOf(t, c.program), c.profile)
			r.requireRules(t, append([]string(nil), strings.Fields(c.rule)...)...)
			require.Equal(t, c.paused, r.outcomes()["pause"])
		})
	}
}

// A client that retries after a lost COMMIT reply pays twice, unless a key stops it.
func TestLostCommitReply(t *testing.T) {
	t.Parallel()
	pay := func(insert string) result {
		return test(t, targetOf(t, func(s *session) {
			for range 2 {
				s.do("BEGIN; UPDATE accounts SET fence = fence + 1")
				s.do(insert, s.Name()[1:])
				if s.try("COMMIT") == "COMMIT" {
					return
				}
				s.connect()
			}
		}, "SELECT count(*) <= 2 FROM ledger"), "everyday")
	}
	twice := pay("INSERT INTO ledger (amount) VALUES (%s)")
	twice.requireRules(t, "breaks-invariant")
	require.Empty(t, twice.outcomes(), "harm through a bug is no limit of the design")
	lost := twice.Faults[slices.IndexFunc(twice.Faults, func(f testreport.Fault) bool { return f.ID == "lost-reply" })]
	require.True(t, lost.ThroughBug)
	require.Equal(t, "overwritten", lost.Data)
	pay("INSERT INTO ledger (client) VALUES (%s) ON CONFLICT DO NOTHING").requireRules(t)
}

// The lock is in Redis, and the write goes through a view.
func TestFencingToken(t *testing.T) {
	t.Parallel()
	for condition, want := range map[string]string{"": "overwritten", " AND fence <= %[1]s": "safe"} {
		target := targetOf(t, func(s *session) {
			token := s.do("SELECT nextval('tokens')")
			if s.Redis("SET", "lock", token, "NX", "PX", 10000) == "OK" {
				s.Sleep(time.Second)
				s.do("UPDATE balances SET balance = %[1]s, fence = %[1]s WHERE id = 1"+condition, token)
				s.Redis("DELEX", "lock", "IFEQ", token)
			}
		})
		target.System = redis.SetNX{}
		require.Equal(t, want, test(t, target, "pauses").outcomes()["pause"], condition)
	}
}

// After a timeout, a pool asks again on a new connection while the old one,
// which has got the lock after all, is still closing.
func TestAcquireBehindOwnConnection(t *testing.T) {
	t.Parallel()
	target := targetOf(t, func(s *session) {
		s.do("SELECT pg_advisory_lock(1)")
		old := s.conn
		s.connect()
		require.NoError(t, old.Write(wire.New(wire.Query, "SELECT pg_sleep(1), pg_advisory_unlock(1)").Bytes(), guest.Caller{Thread: 2}))
		s.do("SELECT pg_advisory_lock(1)")
	})
	target.Program.Unmarked, target.Program.Lock = true, []string{"advisory-lock:1"}
	holds := map[string]int{}
	for _, e := range run(t, target, time.Minute).History.Events {
		if e.Kind == history.Believe {
			holds[e.Who]++
		}
	}
	require.Equal(t, map[string]int{"c1": 2, "c2": 2}, holds)
}
