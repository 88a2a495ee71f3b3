package sql

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/models"
)

// TestGetLock: S47 and the table that was measured on MariaDB 10.11 and MySQL 9.7,
// cell by cell.
func TestGetLock(t *testing.T) {
	type answer struct {
		number int64
		null   bool
		code   string
		after  time.Duration // from the call to the reply, less the two hops
	}
	long := func(n int) string { return strings.Repeat("x", n) }
	yes, no, null := answer{number: 1}, answer{}, answer{null: true}
	for _, c := range []struct {
		name           string
		held           string // the lock that another session has for 20 s
		ask            *statement
		mysql, mariadb answer
	}{
		{"free", "", getLock("n", 5*sec), yes, yes},
		{"held: 0 after the time-out", "n", getLock("n", 5*sec), answer{after: 5 * sec}, answer{after: 5 * sec}},
		{"held, no time-out", "n", getLock("n", 0), no, no},
		{"64 characters", "", getLock(long(64), 0), yes, yes},
		{"65 characters", "", getLock(long(65), 0), answer{code: "4163"}, yes},
		{"192 characters", "", getLock(long(192), 0), answer{code: "4163"}, yes},
		{"193 characters", "", getLock(long(193), 0), answer{code: "4163"}, answer{code: "4163"}},
		{"'CaSe' and 'case'", "CaSe", getLock("case", 0), no, yes},
		{"''", "", getLock("", 0), answer{code: "3057"}, null},
		{"time-out 0.3", "n", getLock("n", 300*hop), no, answer{after: 300 * hop}},
		{"time-out -1: for ever, or NULL", "n", getLock("n", -1), answer{number: 1, after: 20*sec - sec}, null},
	} {
		for _, d := range []Dialect{MySQL, MariaDB} {
			t.Run(d.String()+" "+c.name, func(t *testing.T) {
				want := c.mysql
				if d == MariaDB {
					want = c.mariadb
				}
				s := served(t, settings{Dialect: d})
				if c.held != "" {
					s.client("a", 0, func(u *user) {
						require.EqualValues(t, 1, u.exec(getLock(c.held, 0)).Number)
						u.until(20 * sec)
					})
				}
				s.client("b", sec, func(u *user) {
					r := u.exec(c.ask)
					require.Equal(t, want, answer{r.Number, r.Null, code(r), s.w.Now() - sec - 2*hop})
				})
				s.run()
			})
		}
	}
}

// TestGetLockAndTransactions: S47: several locks a session, each counted; COMMIT and
// ROLLBACK release none, the end of the session (KILL) all.
func TestGetLockAndTransactions(t *testing.T) {
	for _, d := range []Dialect{MySQL, MariaDB} {
		s := served(t, settings{Dialect: d})
		free := func(u *user, name string) bool {
			r := u.exec(getLock(name, 0))
			if r.Number == 1 {
				require.EqualValues(t, 1, u.exec(releaseLock(name)).Number)
			}
			return r.Number == 1
		}
		s.client("a", 0, func(u *user) {
			for _, end := range []*statement{commit(), rollback()} {
				u.exec(begin())
				require.EqualValues(t, 1, u.exec(getLock("m", 0)).Number)
				require.EqualValues(t, 1, u.exec(getLock("n", 0)).Number)
				u.exec(end)
			}
			u.until(2 * sec)
			require.EqualValues(t, 1, u.exec(releaseLock("n")).Number, "taken twice, given up once")
			u.until(4 * sec)
			require.EqualValues(t, 1, u.exec(releaseLock("n")).Number)
			require.True(t, u.exec(releaseLock("n")).Null, "nobody has it")
			u.until(6 * sec)
			db := s.db.Handler().(*Database)
			db.sessions[0].conn.Close()
			db.hangUp(db.sessions[0])
		})
		s.client("b", sec, func(u *user) {
			require.False(t, free(u, "n"), "COMMIT and ROLLBACK keep it")
			require.False(t, u.exec(releaseLock("n")).Null, "another's: 0, not NULL")
			u.until(3 * sec)
			require.False(t, free(u, "n"))
			u.until(5 * sec)
			require.True(t, free(u, "n"))
			require.False(t, free(u, "m"))
			u.until(7 * sec)
			require.True(t, free(u, "m"), "KILL releases it")
		})
		s.run()
	}
}

// TestAdvisoryLocks: S48, as measured on PostgreSQL 15.
func TestAdvisoryLocks(t *testing.T) {
	s := served(t, settings{})
	try := func(u *user, key int64, xact bool) bool {
		return u.exec(advisoryLock("n", key, 0, xact)).Number == 1
	}
	unlock := func(u *user, key int64) bool { return u.exec(advisoryUnlock(key)).Number == 1 }
	s.client("a", 0, func(u *user) {
		u.exec(begin())
		require.True(t, try(u, 1, false))
		require.True(t, try(u, 1, false), "it counts")
		require.True(t, try(u, 2, true))
		require.False(t, unlock(u, 2), "a lock of the transaction cannot be unlocked")
		u.until(2 * sec)
		u.exec(rollback())
		u.until(4 * sec)
		require.True(t, unlock(u, 1))
		u.until(6 * sec)
		require.True(t, unlock(u, 1))
		require.False(t, unlock(u, 1))
		u.exec(begin())
		require.True(t, try(u, 3, true))
		u.exec(commit())
		u.until(8 * sec)
	})
	s.client("b", sec, func(u *user) {
		require.False(t, try(u, 1, true), "one space of keys for both levels")
		require.False(t, try(u, 2, false))
		require.True(t, try(u, 1+1<<32, false), "all 64 bits of a key count")
		require.False(t, unlock(u, 1), "an unlock elsewhere returns false")
		u.until(3 * sec)
		require.False(t, try(u, 1, false), "ROLLBACK keeps a lock of the session")
		require.True(t, try(u, 2, false), "and frees one of the transaction")
		u.until(5 * sec)
		require.False(t, try(u, 1, false), "unlocked once of twice")
		u.until(7 * sec)
		require.True(t, try(u, 1, false))
		require.True(t, try(u, 3, false), "COMMIT frees it")
	})
	s.run()
}

// TestErrorsInTransactions: after an error PostgreSQL does nothing until the
// transaction is ended, and has given up its locks by then, but not those of the
// session.
func TestErrorsInTransactions(t *testing.T) {
	s := served(t, settings{})
	s.client("a", 0, func(u *user) {
		u.exec(insertRun("nightly"))
		u.exec(begin())
		u.exec(advisoryLock("n", 1, 0, false))
		u.exec(advisoryLock("n", 2, 0, true))
		require.Equal(t, "23505", code(u.exec(insertRun("nightly"))))
		require.Equal(t, "25P02", code(u.exec(ping())))
		u.until(2 * sec)
		require.Empty(t, code(u.exec(commit())))
		require.Empty(t, code(u.exec(ping())))
	})
	s.client("b", sec, func(u *user) {
		require.Zero(t, u.exec(advisoryLock("n", 1, 0, false)).Number)
		require.EqualValues(t, 1, u.exec(advisoryLock("n", 2, 0, false)).Number)
	})
	s.run()
}

// TestSessionsEnd: who the server learns to be gone, and when. c1 has the lock from
// 0.001 on; the server probes every 10 s that nothing came.
func TestSessionsEnd(t *testing.T) {
	for _, c := range []struct {
		name, schedule string
		freed          []string
	}{
		{"it ends", "", []string{"1m0.001s db.s1/1 session"}},
		{"killed", "at 2s  kill c1", []string{"2.001s db.s1/1 session"}},
		{"reset", "at 2s  reset c1 db", []string{"2s db.s1/1 session"}},
		{"cut off: the next probe", "at 2s  partition c1|db", []string{"10.001s db.s1/1 session"}},
		{"cut off for less than that", "at 2s  partition c1|db 8s", []string{"1m0.001s db.s1/1 session"}},
		{"suspended", "at 12s  pause c1 suspend 20s", []string{"20.001s db.s1/1 session"}},
		{"stopped: its kernel answers for ever", "at 2s  pause c1 gc 2h", []string{"2h0m2.001s db.s1/1 session"}},
		{"killed behind a partition: the close, sent again after 6.2 s", "at 2s  partition c1|db 5s\nat 3s  kill c1",
			[]string{"9.201s db.s1/1 session"}},
		{"killed behind a longer one: the probe", "at 2s  partition c1|db 20s\nat 3s  kill c1", []string{"10.001s db.s1/1 session"}},
		{"the server restarts", "at 2s  restart db power-loss", []string{"2s db.s1/1 session"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := locked(t, Advisory{Keepalive: 10 * sec})
			s.client("c1", 0, func(u *user) {
				_, err := u.acquire()
				require.NoError(t, err)
				u.until(60 * sec)
			})
			s.apply(c.schedule)
			s.run()
			require.Equal(t, c.freed, s.freed())
		})
	}
}

// TestReconnect: S49, S50: a driver that fails tells of the loss, one that is silent
// goes on without the lock.
func TestReconnect(t *testing.T) {
	for _, c := range []struct {
		how    Reconnect
		extend string
	}{{Fail, "SELECT 1: db: connection closed"}, {Silent, ""}} {
		s := locked(t, Advisory{Reconnect: c.how})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			u.until(3 * sec)
			_, err = s.lock.(models.Extender).Extend(u.Process, "k", g)
			if c.extend == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, c.extend)
			}
			require.ErrorIs(t, u.release(g), models.ErrNotHeld, "on a session that never had it")
		})
		s.apply("at 2s  reset c1 db")
		s.run()
		require.Equal(t, []string{"2s db.s1/1 session"}, s.freed())
	}
}

// TestTimeoutHangsUp: who gives up waiting for an answer closes the connection, so
// that what was done there is undone.
func TestTimeoutHangsUp(t *testing.T) {
	s := locked(t, Advisory{Timeout: sec})
	s.client("c1", 0, func(u *user) {
		_, err := u.acquire()
		require.ErrorContains(t, err, "pg_try_advisory_lock: db: no reply in time")
		u.until(5 * sec)
	})
	s.apply("at 0s  lose-reply db>c1")
	s.run()
	require.Equal(t, []string{"1.001s db.s1/1 session"}, s.freed())
}

// TestUnpinnedPool: S49: the unlock goes by another connection, returns false, and
// the lock is left behind.
func TestUnpinnedPool(t *testing.T) {
	for pool, want := range map[Pool]error{Pinned: nil, Unpinned: models.ErrNotHeld} {
		s := locked(t, Advisory{Pool: pool})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			require.Equal(t, want, u.release(g))
			u.until(3 * sec)
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.Equal(t, pool == Unpinned, err != nil)
		})
		s.run()
		require.Equal(t, pool == Unpinned, strays(s) != nil)
	}
}

// strays lists the requests that came on the wrong session.
func strays(s *stage) []string {
	var list []string
	for _, e := range s.w.History().Events {
		if e.Kind == history.Strayed {
			list = append(list, e.Peer+" "+e.Value+" "+e.Why)
		}
	}
	return list
}

// TestPgBouncer: S51, H20, as measured on PgBouncer 1.18 in transaction pooling.
func TestPgBouncer(t *testing.T) {
	t.Run("two clients get true on one session, with its defaults", func(t *testing.T) {
		s := locked(t, Advisory{Pool: PgBouncer})
		for i, name := range []string{"c1", "c2"} {
			s.client(name, time.Duration(i)*sec, func(u *user) {
				g, err := u.acquire()
				require.NoError(t, err)
				require.False(t, g.Nested)
				u.until(5 * sec)
			})
		}
		s.run()
		require.Equal(t, []string{"c2 db.s1/1 enter"}, strays(s))
	})
	t.Run("an unlock elsewhere is false, and the lock outlives its client until server_idle_timeout", func(t *testing.T) {
		s := locked(t, Advisory{Pool: PgBouncer, Routes: map[string][]int{"c1": {1, 2}, "c2": {2}}, Wait: -1})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			require.ErrorIs(t, u.release(g), models.ErrNotHeld)
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.NoError(t, err)
			require.Equal(t, 10*time.Minute+2*hop, s.w.Now())
		})
		s.run()
		require.Equal(t, []string{"c1 db.s1/1 release"}, strays(s))
		require.Equal(t, "10m0.001s db.s1/1 session", s.freed()[0])
	})
	t.Run("locks of the transaction are right", func(t *testing.T) {
		s := locked(t, Advisory{Pool: PgBouncer, Level: Transaction})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			u.until(2 * sec)
			require.NoError(t, u.release(g))
			u.until(4 * sec)
			_, err = u.acquire()
			require.NoError(t, err)
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.ErrorIs(t, err, models.ErrHeld)
			u.until(3 * sec)
			g, err := u.acquire()
			require.NoError(t, err)
			require.NoError(t, u.release(g))
			u.until(6 * sec)
			_, err = u.acquire()
			require.NoError(t, err, "c1 left within its transaction, and its server connection was closed")
		})
		s.run()
		require.Empty(t, strays(s))
	})
	t.Run("who finds no server connection free waits for one", func(t *testing.T) {
		s := locked(t, Advisory{Pool: PgBouncer, Level: Transaction, Routes: map[string][]int{"c1": {1}, "c2": {1}}})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			u.until(2 * sec)
			require.NoError(t, u.release(g))
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.NoError(t, err)
			require.Equal(t, 2*sec+4*hop, s.w.Now(), "c1's COMMIT is there at 2.001")
		})
		s.run()
	})
}

// TestGalera: H21: GET_LOCK is of one node.
func TestGalera(t *testing.T) {
	for nodes, want := range map[int]error{1: models.ErrHeld, 2: nil} {
		s := locked(t, Advisory{Dialect: MariaDB, Nodes: nodes, At: map[string]int{"c2": nodes}})
		for i, name := range []string{"c1", "c2"} {
			s.client(name, time.Duration(i)*sec, func(u *user) {
				g, err := u.acquire()
				if i == 1 {
					require.Equal(t, want, err)
				}
				if err == nil {
					require.Len(t, g.Votes, 1)
				}
				u.until(5 * sec)
			})
		}
		s.run()
	}
}

// TestStandbyHasNoLocks: advisory locks are never logged, so what takes over has none,
// however little it is behind (PostgreSQL, "Hot Standby").
func TestStandbyHasNoLocks(t *testing.T) {
	for failover, want := range map[string]error{"": models.ErrHeld, "at 500ms  failover db>db2": nil} {
		s := locked(t, Advisory{Standby: true, Timeout: sec})
		s.apply(failover)
		s.client("c1", 0, func(u *user) {
			_, err := u.acquire()
			require.NoError(t, err)
			u.until(5 * sec)
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.Equal(t, want, err)
		})
		s.run()
	}
}

// TestNestedLocks: a client that has the lock takes it again, and has to give it
// back as often.
func TestNestedLocks(t *testing.T) {
	for _, system := range []models.System{
		Advisory{}, Advisory{Level: Transaction}, Advisory{Dialect: MySQL}, Advisory{Dialect: MariaDB}, Row{By: SkipLocked},
	} {
		s := locked(t, system)
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			require.False(t, g.Nested)
			again, err := u.acquire()
			require.NoError(t, err)
			require.True(t, again.Nested)
			require.Equal(t, g.Value, again.Value)
			require.NoError(t, u.release(g))
			u.until(2 * sec)
			require.NoError(t, u.release(g))
			u.until(4 * sec)
		})
		s.client("c2", sec, func(u *user) {
			_, err := u.acquire()
			require.ErrorIs(t, err, models.ErrHeld)
			u.until(3 * sec)
			_, err = u.acquire()
			require.NoError(t, err)
		})
		s.run()
	}
}

// TestWaitersAreServedInOrder.
func TestWaitersAreServedInOrder(t *testing.T) {
	for _, system := range []models.System{Advisory{Wait: -1}, Advisory{Dialect: MySQL, Wait: time.Minute}, Row{}} {
		s := locked(t, system)
		var order []string
		for i, name := range []string{"c1", "c3", "c2", "c4"} {
			s.client(name, time.Duration(i)*10*hop, func(u *user) {
				g, err := u.acquire()
				require.NoError(t, err)
				order = append(order, name)
				u.Sleep(sec)
				require.NoError(t, u.release(g))
			})
		}
		s.run()
		require.Equal(t, []string{"c1", "c3", "c2", "c4"}, order)
	}
}

// TestTransactionsEnd: who ends the transaction that has a lock: the client, or not.
func TestTransactionsEnd(t *testing.T) {
	for autocommit, want := range map[bool]string{true: "1ms db.s1/1 transaction", false: "1.003s db.s1/1 deleted"} {
		s := locked(t, Advisory{Level: Transaction, Autocommit: autocommit})
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			u.until(sec + 2*hop)
			if autocommit {
				require.ErrorIs(t, u.release(g), models.ErrNotHeld, "there is no transaction in progress")
			} else {
				require.NoError(t, u.release(g))
			}
		})
		s.run()
		require.Equal(t, []string{want}, s.freed())
	}
}

// TestLockTimeout: lock_timeout ends PostgreSQL's patience with an error.
func TestLockTimeout(t *testing.T) {
	s := locked(t, Advisory{Wait: 2 * sec})
	s.client("c1", 0, func(u *user) {
		_, err := u.acquire()
		require.NoError(t, err)
		u.until(9 * sec)
	})
	s.client("c2", sec, func(u *user) {
		_, err := u.acquire()
		require.ErrorIs(t, err, models.ErrHeld)
		require.EqualError(t, err, "55P03 canceling statement due to lock timeout")
		require.Equal(t, 3*sec+2*hop, s.w.Now())
	})
	s.run()
}

// TestProbesComeAfterSilence: what a client sends puts the next probe off.
func TestProbesComeAfterSilence(t *testing.T) {
	s := locked(t, Advisory{Keepalive: 10 * sec})
	s.client("c1", 0, func(u *user) {
		g, err := u.acquire()
		require.NoError(t, err)
		u.until(5 * sec)
		_, err = s.lock.(models.Extender).Extend(u.Process, "k", g)
		require.NoError(t, err)
		u.until(time.Minute)
	})
	s.apply("at 16s  partition c1|db")
	s.run()
	require.Equal(t, []string{"25.001s db.s1/1 session"}, s.freed())
}

// TestServerLifetime: a server connection whose time is over while it serves a
// transaction is closed when that has ended.
func TestServerLifetime(t *testing.T) {
	s := locked(t, Advisory{Pool: PgBouncer, Level: Transaction, Routes: map[string][]int{"c1": {1}, "c2": {1}}})
	s.client("c1", 0, func(u *user) {
		for _, want := range []string{"db.s1/1", "db.s2/2"} {
			g, err := u.acquire()
			require.NoError(t, err)
			require.Equal(t, want, g.Value)
			u.Sleep(2 * time.Hour)
			require.NoError(t, u.release(g))
		}
	})
	s.run()
	require.Equal(t, []string{"2h0m0.005s db.s1/1 deleted", "4h0m0.011s db.s2/2 deleted"}, s.freed())
}

// TestWhoWaitsWhenTheServerGoes gets nothing.
func TestWhoWaitsWhenTheServerGoes(t *testing.T) {
	for _, system := range []models.System{Advisory{Wait: -1}, Row{}} {
		s := locked(t, system)
		s.client("c1", 0, func(u *user) {
			_, err := u.acquire()
			require.NoError(t, err)
			u.until(9 * sec)
		})
		for _, name := range []string{"c2", "c3"} {
			s.client(name, sec, func(u *user) {
				_, err := u.acquire()
				require.ErrorContains(t, err, "connection reset")
			})
		}
		s.apply("at 2s  restart db kill")
		s.run()
		require.Len(t, s.freed(), 1, "c1's, and no lock of those who waited")
	}
}

// TestWhoWaitsAndIsGone gets nothing either.
func TestWhoWaitsAndIsGone(t *testing.T) {
	for _, system := range []models.System{Advisory{Wait: -1}, Row{}} {
		s := locked(t, system)
		s.client("c1", 0, func(u *user) {
			g, err := u.acquire()
			require.NoError(t, err)
			u.until(5 * sec)
			require.NoError(t, u.release(g))
		})
		var got time.Duration
		s.client("c2", sec, func(u *user) { _, _ = u.acquire() })
		s.client("c3", 2*sec, func(u *user) {
			_, err := u.acquire()
			require.NoError(t, err)
			got = s.w.Now()
		})
		s.apply("at 3s  kill c2")
		s.run()
		require.Equal(t, 5*sec+2*hop, got)
	}
}
