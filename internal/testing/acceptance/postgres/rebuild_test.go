package postgres

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/models"
)

// sell takes an item off the shelf. The bug is to look before it has the lock.
func sell(s *session, bug bool) {
	const look = "SELECT items FROM shelf WHERE id = 1"
	var items string
	if bug {
		items = s.do(look)
	}
	s.do("SELECT pg_advisory_lock(1)")
	if !bug {
		items = s.do(look)
	}
	if n, err := strconv.Atoi(items); err == nil {
		s.do("UPDATE shelf SET items = %d WHERE id = 1", n-1)
	}
	s.do("SELECT pg_advisory_unlock(1)")
}

func rebuildShelf(s *session) {
	s.do("DROP TABLE IF EXISTS shelf")
	s.do("CREATE TABLE shelf (id serial PRIMARY KEY, items int)")
	s.do("BEGIN")
	s.Log(s.do("INSERT INTO shelf (items) VALUES (10) RETURNING id"))
	s.do("COMMIT")
}

func withEmptyDatabase(target runner.Target) runner.Target {
	target.Resources = []models.Resource{database.Postgres{}}
	return target
}

func TestRebuildAtEachStartWipesNoOtherCopy(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	rebuilding := func(bug bool) runner.Target {
		return withEmptyDatabase(targetOf(t, func(s *session) {
			rebuildShelf(s)
			sell(s, bug)
			s.do("DROP TABLE shelf")
		}))
	}
	bug := firstBug(t, rebuilding(true), "everyday", first)
	bug.requireErrors(t, "lost-update")
	for _, r := range []result{bug, requireCorrect(t, rebuilding(false), "everyday")} {
		require.Contains(t, fmt.Sprint(r.NotTested), "a start or stop beside other copies")
		require.Contains(t, fmt.Sprint(r.NotTested), "no copy starts beside another")
	}
}

// A real process boots again for each new series of answers.
func TestRebuildGetsTheSameAnswersInEveryRun(t *testing.T) {
	t.Parallel()
	boots := map[string]bool{}
	target := withEmptyDatabase(targetOf(t, func(s *session) {
		answers := s.do("SELECT count(*) FROM pg_tables WHERE tablename = 'shelf'")
		rebuildShelf(s)
		boots[answers+" "+s.do("INSERT INTO shelf (items) VALUES (5) RETURNING id")] = true
		s.Serve(":80", func(string) int {
			sell(s, false)
			return http.StatusOK
		})
	}))
	target.Program.Requests, target.Program.Idle = []string{guesttest.Request("POST /sell")}, time.Second
	run(t, explore.Prepare(t.Context(), target, explore.Options{}), 5*time.Second)
	require.Equal(t, map[string]bool{"0 2": true}, boots)
}

func TestTruncateDeletesEachRow(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	truncating := func(bug bool) runner.Target {
		return targetOf(t, func(s *session) {
			const look = "SELECT coalesce(max(balance), 0) FROM accounts WHERE id = 1"
			balance := ""
			if bug {
				balance = s.do(look)
			}
			s.do("SELECT pg_advisory_lock(1)")
			if !bug {
				balance = s.do(look)
			}
			s.do("TRUNCATE accounts")
			s.do("INSERT INTO accounts VALUES (1, %s + 10)", balance)
			s.do("SELECT pg_advisory_unlock(1)")
		})
	}
	firstBug(t, truncating(true), "everyday", first).requireErrors(t, "lost-update")
	requireCorrect(t, truncating(false), "everyday")
}
