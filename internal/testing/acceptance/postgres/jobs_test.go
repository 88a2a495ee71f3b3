package postgres

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

// jobWorker looks for a new job and then for an abandoned one, each under a table lock. It deletes the job once it is done.
func jobWorker(t *testing.T, key string) runner.Target {
	db := database.Postgres{Schema: fmt.Sprintf(`CREATE TABLE jobs (id int %s, taken bigint); INSERT INTO jobs VALUES (1, 0);
		CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`, key)}
	return deployed(t, targetOf(t, func(s *session) {
		take := func(condition string) bool {
			now := int64(s.Wall().Seconds())
			s.do("BEGIN; LOCK TABLE jobs")
			found := s.do("SELECT count(id) FROM jobs WHERE "+condition, now) == "1"
			if found {
				s.do("UPDATE jobs SET taken = %d WHERE id = 1", now)
			}
			s.do("COMMIT")
			return found
		}
		isNew := take("taken = 0 AND %d > 0")
		if isAbandoned := take("taken > 0 AND taken <= %d - 30"); isNew || isAbandoned {
			n := s.do("SELECT n FROM tally")
			s.Sleep(100 * time.Millisecond)
			s.do("UPDATE tally SET n = %s + 1 WHERE id = 1", n)
			s.do("DELETE FROM jobs WHERE id = 1")
		}
	}), db)
}

// A queue with a visibility timeout delivers a job at least once, so only a long pause or partition may let two workers do it.
func TestWorkerThatDeletesItsLeasedJobPasses(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	require.Empty(t, requireCorrect(t, jobWorker(t, "PRIMARY KEY"), "everyday").Findings)
	for profile, key := range map[string]string{"pauses": "", "cuts": "PRIMARY KEY"} {
		if profile == "cuts" && !pinned.On() {
			continue
		}
		r := requireCorrect(t, jobWorker(t, key), profile)
		require.Len(t, r.Findings, 1)
		require.Contains(t, r.Findings[0].Detail, "both do the work")
	}
}

func TestRowThatTheNextHolderBringsBackIsNoJob(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE turns (id int PRIMARY KEY, until timestamptz); INSERT INTO turns VALUES (1, '2001-01-01');
		CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	const acquire = "INSERT INTO turns VALUES (1, now() + '30s') ON CONFLICT (id) DO UPDATE SET until = now() + '30s' " +
		"WHERE turns.until < now() RETURNING 'mine'"
	firstBug(t, deployed(t, targetOf(t, func(s *session) {
		if s.do("%s", acquire) == "mine" {
			s.do("UPDATE tally SET n = %s + 1 WHERE id = 1", s.do("SELECT n FROM tally"))
			s.do("DELETE FROM turns WHERE id = 1")
		}
	}), db), "pauses", unlimited).requireErrors(t, "releases-foreign-lock")
}

// The solo run only deletes its job. A worker's own token stays in the row that it gives back after an error.
func TestJobThatIsReturnedWithItsTokenIsReleased(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, state text, token text, until timestamptz);
		INSERT INTO jobs VALUES (1, 'new', 'none', NULL); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	const isFree = "(state IN ('new', 'retry') OR until < now())"
	worker := func(condition, giveBack string) runner.Target {
		return deployed(t, targetOf(t, func(s *session) {
			token := s.do("SELECT token FROM jobs WHERE id = 1 AND %s", condition)
			if s.do("UPDATE jobs SET state = 'running', token = '%s', until = now() + '30s' WHERE token = '%s' RETURNING 'mine'",
				s.Name(), token) != "mine" {
				return
			}
			if strings.HasPrefix(s.try("UPDATE tally SET n = n + 1 WHERE id = 1"), "error") {
				s.do("UPDATE jobs SET %s WHERE token = '%s'", giveBack, s.Name())
				return
			}
			s.do("DELETE FROM jobs WHERE token = '%s'", s.Name())
		}), db)
	}
	for _, giveBack := range []string{"state = 'new'", "state = 'retry', until = NULL"} {
		requireCorrect(t, worker(isFree, giveBack), "everyday")
	}
	firstBug(t, worker("true", "state = 'new'"), "everyday", unlimited).requireErrors(t, "extra-writes")
}

// The acquire names no row, so a rival's finds nothing. The row stays, with a mark that the job is done.
func TestJobWithAVisibilityTimeoutIsALease(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, token text, visible timestamptz, done timestamptz);
		INSERT INTO jobs VALUES (7, NULL, '2001-01-01', NULL); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	worker := func(now func(*session) string) runner.Target {
		return deployed(t, targetOf(t, func(s *session) {
			if s.do("UPDATE jobs SET token = '%s', visible = %s + '30s' WHERE done IS NULL AND visible <= %[2]s RETURNING 'mine'",
				s.Name(), now(s)) != "mine" {
				return
			}
			n := s.do("SELECT n FROM tally")
			s.Sleep(200 * time.Millisecond)
			s.do("UPDATE tally SET n = %s + 1 WHERE id = 1", n)
			s.do("UPDATE jobs SET done = %s WHERE token = '%s'", now(s), s.Name())
		}), db)
	}
	byClient := func(s *session) string {
		return "timestamptz '" + time.Unix(0, int64(s.Wall())).UTC().Format(time.RFC3339Nano) + "'"
	}
	firstBug(t, worker(byClient), "clocks", unlimited).requireErrors(t, "expires-by-client-clock")
	for _, profile := range []string{"everyday", "clocks"} {
		r := requireCorrect(t, worker(func(*session) string { return "now()" }), profile)
		require.NotContains(t, fmt.Sprint(r.NotTested), "none frees the lock")
	}
}
