package postgres

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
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
	// TestRowsAreLocksByBehaviour has rows like these.
	secondOfTheirKind := []string{"lease in a data row", "row without expiry", "lease under a row lock"}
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
			if slices.Contains(secondOfTheirKind, name) {
				pinned.Only(t)
			}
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

// With commit_delay, PostgreSQL 18 booked each of 20 credits twice after the plain recheck, and once after the one that locks the row.
func TestWriteThatOutlivesItsConnection(t *testing.T) {
	t.Parallel()
	const find, insert = "SELECT 1 FROM ledger WHERE amount = %[1]s", "INSERT INTO ledger (amount) SELECT %[1]s"
	rechecking := func(locks bool) func(*session, bool) string {
		return func(s *session, again bool) string {
			s.do("BEGIN")
			if again && locks {
				s.do("SELECT 1 FROM accounts FOR UPDATE")
			}
			if again && s.do(find, s.Name()[1:]) == "1" {
				return s.try("COMMIT")
			}
			s.do("UPDATE accounts SET fence = fence + 1")
			s.do(insert, s.Name()[1:])
			return s.try("COMMIT")
		}
	}
	guarded := func(s *session, _ bool) string { return s.try(insert+" WHERE NOT EXISTS ("+find+")", s.Name()[1:]) }
	for name, c := range map[string]struct {
		attempt func(s *session, again bool) string
		want    []string
	}{
		"plain recheck":   {rechecking(false), []string{"breaks-invariant"}},
		"locking recheck": {rechecking(true), nil},
		"guarded retry":   {guarded, []string{"breaks-invariant"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, targetOf(t, func(s *session) {
				if c.attempt(s, false) == "error" {
					s.connect()
					c.attempt(s, true)
				}
			}, "SELECT count(*) = count(DISTINCT amount) FROM ledger"), "everyday").requireRules(t, c.want...)
		})
	}
}

// fenced returns a program that takes a Redis try-lock and writes its token through a view. With an empty
// draw, the token comes with the grant.
func fenced(t *testing.T, draw, condition string) runner.Target {
	const acquire = `if redis.call("set", KEYS[1], ARGV[1], "NX", "PX", 10000) then return redis.call("incr", KEYS[2]) end return 0`
	target := targetOf(t, func(s *session) {
		token := ""
		if s.do("SELECT count(*) FROM jobs"); draw != "" {
			token = s.do("%s", draw) // BUG early token
		}
		granted := s.Redis("EVAL", acquire, 2, "lock", "grants", s.Name())
		if n, err := strconv.Atoi(granted); err == nil && n > 0 {
			s.Sleep(time.Second)
			s.do("UPDATE balances SET balance = %[1]s, fence = %[1]s WHERE id = 1"+condition, cmp.Or(token, granted))
			s.Redis("DELEX", "lock", "IFEQ", s.Name())
		}
	})
	target.System = redis.SetNX{}
	return target
}

func TestFencingToken(t *testing.T) {
	t.Parallel()
	const fence = " AND fence <= %[1]s"
	for condition, want := range map[string]string{"": "overwritten", fence: "safe"} {
		r := test(t, fenced(t, "", condition), "pauses")
		r.requireRules(t)
		require.Equal(t, want, r.outcomes()["pause"], condition)
	}
	draws := []string{
		"SELECT nextval('tokens')",
		"UPDATE accounts SET fence = fence + 1 WHERE id = 2 RETURNING fence",
		"INSERT INTO ledger DEFAULT VALUES RETURNING id",
	}
	if !pinned.On() {
		draws = draws[:1]
	}
	for _, draw := range draws {
		r := test(t, fenced(t, draw, fence), "pauses")
		r.requireBug(t, "token-before-grant", "early token")
		require.NotContains(t, slices.Collect(maps.Values(r.outcomes())), "safe", draw)
	}
}

// A lock's row may stay as a record, under another name. In the control, the release is for any owner.
func TestReleaseMayRenameTheRow(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const retire = "UPDATE leases SET name = name || owner || expires_at WHERE name = 'job'"
	releasing := func(condition string) runner.Target {
		return targetOf(t, func(s *session) {
			s.do(retire + " AND expires_at < now()")
			locked("INSERT INTO leases VALUES ('job', NAME, now() + '10s') ON CONFLICT DO NOTHING", retire+condition)(s)
		})
	}
	test(t, releasing(" AND owner = NAME"), "pauses").requireRules(t)
	test(t, releasing(""), "pauses").requireRules(t, "releases-foreign-lock")
}

// The next holder's read waits for the commit of the paused one, and so sees its fence. In the control, only writes raise that.
func TestFenceThatReadsRaiseInATransaction(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const acquire = `if redis.call("set", KEYS[1], ARGV[1], "NX", "EX", 10) then return redis.call("incr", KEYS[2]) end return 0`
	for raise, want := range map[string]string{"fence = %[1]s": "safe", "fence = fence": "overwritten"} {
		target := targetOf(t, func(s *session) {
			token := s.Redis("EVAL", acquire, 2, "lock", "grants", s.Name())
			if n, err := strconv.Atoi(token); err != nil || n == 0 {
				return
			}
			s.do("BEGIN")
			balance := s.do("UPDATE accounts SET "+raise+" WHERE id = 1 AND fence <= %[1]s RETURNING balance", token)
			s.do("COMMIT")
			if s.Sleep(time.Second); balance != "UPDATE 0" {
				s.do("UPDATE accounts SET balance = %[2]s + 10, fence = %[1]s WHERE id = 1 AND fence <= %[1]s", token, balance)
			}
			s.Redis("DELEX", "lock", "IFEQ", s.Name())
		})
		target.System = redis.SetNX{}
		require.Equal(t, want, test(t, target, "pauses").outcomes()["pause"], raise)
	}
}

// A session that has acquired an advisory lock twice keeps it until the second unlock.
func TestStackedAdvisoryLock(t *testing.T) {
	t.Parallel()
	unlocking := func(times int) runner.Target {
		return targetOf(t, func(s *session) {
			s.do("SELECT pg_advisory_lock(1)")
			s.do("SELECT pg_advisory_lock(1)")
			s.deposit()
			for range times {
				s.do("SELECT pg_advisory_unlock(1)") // BUG stacked
			}
			s.Sleep(time.Minute) // The connection idles in its pool.
		})
	}
	firstBug(t, unlocking(1), "everyday", first).requireBug(t, "stranded-lock", "stacked")
	requireCorrect(t, unlocking(2), "everyday")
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

func TestLateGrantStaysWithItsThreadWhileAnotherWaits(t *testing.T) {
	t.Parallel()
	acquire := wire.New(wire.Query, "SELECT pg_advisory_lock(7)")
	target := targetOf(t, func(s *session) {
		waiter := s.another()
		s.send(acquire)
		s.Sleep(time.Second)
		if err := waiter.conn.Write(acquire.Bytes(), guest.Caller{Thread: 2}); err != nil {
			panic(err)
		}
		s.Sleep(time.Second)
		s.ask(wire.Message{Type: wire.Flush}) // Only now does it read the grant.
	})
	target.Program.Unmarked, target.Program.Lock = true, []string{"advisory-lock:7"}
	log, _ := observe(t, target, []time.Duration{0})
	require.Len(t, log.Holds, 1)
	require.EqualValues(t, 1, log.Holds[0].Thread)
}
