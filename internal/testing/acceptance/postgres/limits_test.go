package postgres

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/models"
)

var courseTables = database.Postgres{Schema: `
	CREATE TABLE course (id int PRIMARY KEY, n int);
	CREATE TABLE student (id serial PRIMARY KEY, course int);
	INSERT INTO course VALUES (1, 0);`}

// A statement keeps the snapshot with which it has begun, also after a wait for a lock, and sees no uncommitted row.
func TestCapacityIsRacedWhereverItIsChecked(t *testing.T) {
	t.Parallel()
	const (
		taken, enrol = "(SELECT count(*) FROM student)", "INSERT INTO student (course) SELECT 1"
		lock         = "SELECT id FROM course FOR UPDATE"
	)
	for name, c := range map[string]struct {
		statements []string
		fix        string
	}{
		"with the lock":    {[]string{"SELECT " + taken + " FROM course FOR UPDATE", "SELECT READ < 3", enrol}, "read in the next"},
		"in an update":     {[]string{"UPDATE course SET n = n + 1 WHERE " + taken + " < 3", enrol}, "read in the next"},
		"after its lock":   {[]string{"COMMIT", "SELECT n < 3 FROM course FOR UPDATE", "UPDATE course SET n = n + 1"}, "on one connection"},
		"in the insert":    {[]string{enrol + " WHERE " + taken + " < 3"}, "lock"},
		"after the insert": {[]string{enrol, "SELECT " + taken, "SELECT READ <= 3"}, "lock"},
		"in an old snapshot": {[]string{"SET TRANSACTION ISOLATION LEVEL repeatable read", lock, "SELECT " + taken + " < 3", enrol},
			"before the transaction's first query"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "with the lock" && name != "in the insert" {
				pinned.Only(t)
			}
			race := func(before ...string) result {
				program := script(slices.Concat(before, []string{"BEGIN"}, c.statements, []string{"COMMIT"})...)
				return firstBug(t, deployed(t, targetOf(t, program), courseTables), "everyday", 30)
			}
			found := race().errors()
			require.NotEmpty(t, found)
			require.Contains(t, found[0].Detail, "already run 2 times")
			require.Contains(t, found[0].Fix, c.fix)
			require.Empty(t, race("SELECT pg_advisory_lock(1)").errors())
		})
	}
}

func TestDistantCapacityIsLowered(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	race := func(constraint, lock string) result {
		target := routes{"book": "BEGIN|SELECT seats FROM hall" + lock + "|SELECT 3 * (count(*) + 1) <= LAST FROM ticket|" +
			"INSERT INTO ticket (hall) VALUES (7)|COMMIT"}.target(t)
		target.Resources = []models.Resource{database.Postgres{Schema: `CREATE TABLE ticket (id serial PRIMARY KEY, hall int);
			CREATE TABLE hall (id int PRIMARY KEY, floor int, seats int CHECK (` + constraint + `)); INSERT INTO hall VALUES (7, 4, 5000)`}}
		return firstBug(t, target, "everyday", 40)
	}
	found := race("seats > 0", "").errors()
	require.NotEmpty(t, found)
	require.Contains(t, found[0].Detail, "seats of hall/7 starts at 5 ", "that is room for one group of three")
	require.Empty(t, race("seats > 0", " FOR UPDATE").errors())

	r := race("seats > 999", "")
	require.Empty(t, r.errors())
	require.Contains(t, fmt.Sprint(r.NotTested), "an outdated read with other data")
}

func TestGuardedStockDoesNotHideALimitInTheCode(t *testing.T) {
	t.Parallel()
	target := routes{"buy": "SELECT n FROM course|SELECT count(*) < 25 FROM student|UPDATE course SET n = n - 1 WHERE n > 0|" +
		"INSERT INTO student (course) VALUES (1)"}.target(t)
	target.Resources = []models.Resource{database.Postgres{Schema: courseTables.Schema + "UPDATE course SET n = 500"}}
	found := firstBug(t, target, "everyday", unlimited).errors()
	require.NotEmpty(t, found)
	require.Contains(t, found[0].Detail, "already run 24 times")
}

func TestSecondCopyOfALimitIsPresetToo(t *testing.T) {
	t.Parallel()
	race := func(guard string) result {
		target := targetOf(t, script("SELECT free > 0 FROM hall", "UPDATE hall SET free = free - 1, sold = sold + 1"+guard,
			"INSERT INTO student (course) VALUES (1)"))
		tables := database.Postgres{Schema: courseTables.Schema +
			"CREATE TABLE hall (id int PRIMARY KEY, free int, sold smallint); INSERT INTO hall VALUES (7, 200, 0)"}
		return firstBug(t, deployed(t, target, tables), "everyday", 30)
	}
	require.Empty(t, race(" WHERE sold < 200").errors())
	found := race("").errors()
	require.NotEmpty(t, found)
	require.Contains(t, found[0].Detail, "free of hall/7 starts at 1 ")
}

func TestCallersWhoCountTheirOwnRowsHaveNotRaced(t *testing.T) {
	t.Parallel()
	race := func(course string) result {
		target := targetOf(t, func(s *session) {
			s.Serve(":80", func(request string) int {
				id, enrols := strings.CutPrefix(request, "POST /")
				if !enrols {
					return http.StatusNotFound
				}
				script("SELECT n FROM course WHERE id = "+id, "SELECT count(*) <= READ FROM student WHERE course = "+id,
					"INSERT INTO student (course) VALUES ("+id+")")(s)
				return http.StatusOK
			})
		})
		target.Program.Requests = []string{guesttest.Request("POST /" + course)}
		target.Resources = []models.Resource{database.Postgres{Schema: courseTables.Schema + "INSERT INTO course VALUES (2, 0)"}}
		return firstBug(t, target, "everyday", unlimited)
	}
	r := race("{{$caller}}")
	require.Equal(t, testreport.Fail, r.Status)
	require.Contains(t, r.errors()[0].Detail, "as in a double submit")
	require.Contains(t, fmt.Sprint(r.NotTested), "two callers on one record of student")
	require.NotEmpty(t, race("1").errors())
}

func TestSecondRefundIsNoLostUpdateOfItsMark(t *testing.T) {
	t.Parallel()
	target := routes{"cancel": "SELECT state = 'paid' FROM ticket WHERE id = 1|SELECT n FROM course|" +
		"UPDATE course SET n = n + 1 WHERE n = LAST|UPDATE ticket SET state = 'cancelled', at = now() WHERE id = 1"}.target(t)
	target.Resources = []models.Resource{database.Postgres{Schema: courseTables.Schema +
		"CREATE TABLE ticket (id int PRIMARY KEY, state text, at timestamptz); INSERT INTO ticket VALUES (1, 'paid')"}}
	found := firstBug(t, target, "everyday", 30).errors()
	require.NotEmpty(t, found)
	require.Equal(t, "accepts-twice", found[0].Rule)
}
