package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

func TestMailBeforeItsMarkIsNoLostUpdate(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: "CREATE TABLE mails (id int); CREATE TABLE orders (id int PRIMARY KEY, sent int); " +
		"INSERT INTO orders VALUES (1, 0), (2, 0)"}
	r := firstBug(t, deployed(t, targetOf(t, func(s *session) {
		for id := 1; id <= 2; id++ {
			if s.do("SELECT sent FROM orders WHERE id = %d", id) == "0" {
				s.do("INSERT INTO mails VALUES (%d)", id)
				s.do("UPDATE orders SET sent = 1 WHERE id = %d", id)
			}
		}
	}), db), "everyday", first)
	require.Len(t, r.errors(), 1)
	require.Equal(t, "extra-writes", r.errors()[0].Rule)
}

func TestWorkersThatSkipLockedRowsMayShareThem(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const next = "SELECT id FROM accounts WHERE fence = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"
	requireCorrect(t, targetOf(t, func(s *session) {
		for {
			s.do("BEGIN")
			id := s.do(next)
			if id != "1" && id != "2" {
				s.do("COMMIT")
				return
			}
			s.do("UPDATE accounts SET fence = ascii(substr('%s', 2)) WHERE id = %s", s.Name(), id)
			s.do("COMMIT")
		}
	}), "pauses")
}
