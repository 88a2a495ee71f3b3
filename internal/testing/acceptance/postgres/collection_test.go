package postgres

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
	"locksim/models"
)

const librarySchema = `
CREATE TABLE books (id serial PRIMARY KEY, isbn text UNIQUE, title text);
CREATE TABLE codes (id serial PRIMARY KEY, who text, until timestamptz);
CREATE TABLE shelf1 (id int PRIMARY KEY, n int);
CREATE TABLE shelf2 (id int PRIMARY KEY, n int);
INSERT INTO shelf1 VALUES (1, 5);
INSERT INTO shelf2 VALUES (1, 5);`

// routes holds the statements behind each path, separated by "|". LAST stands for the last reply. One that begins
// with "?" may change nothing, and one that begins with "+" uses a connection of its own.
type routes map[string]string

// handle sends all statements from one line, as the generic view of a framework does.
func (all routes) handle(s *session, request string) int {
	script, found := all[strings.TrimPrefix(request, "POST /")]
	if !found {
		return http.StatusNotFound
	}
	last := ""
	for statement := range strings.SplitSeq(script, "|") {
		on := s
		if statement[0] == '+' {
			on = &session{Process: s.Process}
			on.connect()
		}
		last = on.try("%s", strings.ReplaceAll(strings.TrimLeft(statement, "?+"), "LAST", last))
		switch {
		case strings.HasPrefix(last, "error"):
			s.conn.Close()
			s.connect()
			return http.StatusInternalServerError
		case statement[0] != '?' && (last == "f" || strings.HasSuffix(last, " 0")):
			return http.StatusConflict
		}
	}
	return http.StatusOK
}

func (all routes) target(t *testing.T) runner.Target {
	target := targetOf(t, func(s *session) { s.Serve(":80", func(request string) int { return all.handle(s, request) }) })
	var reader httpfile.Reader
	for _, path := range slices.Sorted(maps.Keys(all)) {
		require.NoError(t, reader.Read("POST /"+path))
	}
	target.Resources = []models.Resource{database.Postgres{Schema: librarySchema}}
	target.Program.Requests = reader.Requests()
	return target
}

func (all routes) race(t *testing.T) result {
	target := all.target(t)
	target.Raced, target.Collection = true, &runner.Collection{}
	return test(t, target, "everyday")
}

const (
	lend    = "BEGIN|SELECT n FROM shelf1 WHERE id = 1 FOR UPDATE|UPDATE shelf1 SET n = n - 1 WHERE id = 1|COMMIT"
	restock = "SELECT n FROM shelf1 WHERE id = 1|UPDATE shelf1 SET n = LAST + 3 WHERE id = 1"
)

func TestSessionGuardsTheWritesOfItsOwnRoute(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := routes{"lend": lend, "restock": restock}.race(t)
	require.NotEmpty(t, r.errors())
	require.Equal(t, experiment.Safe, r.outcomes()["reset"], "although another route has a race")

	const outside = "BEGIN|SELECT pg_advisory_xact_lock(1)|+UPDATE shelf2 SET n = n + 1 WHERE id = 1|COMMIT"
	require.Equal(t, experiment.AtRisk, routes{"lend": lend, "count": outside}.race(t).outcomes()["reset"])
}

func TestExpiringRowUnderAGeneratedKeyIsData(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const issue = "SELECT count(*) = 0 FROM codes WHERE who = 'ann' AND until > now()|INSERT INTO codes %s 'ann', now() + '5m') " +
		"ON CONFLICT DO NOTHING RETURNING id|UPDATE shelf1 SET n = n + 1 WHERE id = 1"
	r := routes{"code": fmt.Sprintf(issue, "(who, until) VALUES (")}.race(t)
	require.Empty(t, r.Lock.Keys)
	r.requireErrors(t, "accepts-twice")
	require.Equal(t, []string{"lease:codes/7"}, routes{"code": fmt.Sprintf(issue, "(id, who, until) VALUES (7,")}.race(t).Lock.Keys)
}

func TestDuplicateThatFailsInPlaceOfItsRefusalGetsAWarning(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	const check, insert = "SELECT count(*) = 0 FROM books WHERE isbn = 'x'|", "INSERT INTO books (isbn, title) VALUES ('x', 'Emma')"
	for _, api := range []routes{{"add": check + insert}, {"add": check + insert, "lend": lend}} {
		r := api.race(t)
		require.Len(t, r.Findings, 1)
		require.Equal(t, "fails-under-contention", r.Findings[0].Rule)
		require.Equal(t, rules.Warning, r.Findings[0].Level)
		require.NotContains(t, fmt.Sprint(r.NotTested), "lease:")
	}
	require.Empty(t, routes{"add": check + insert + " ON CONFLICT DO NOTHING"}.race(t).Findings)
}

func TestUniqueKeyThatAlwaysFailsADuplicateIsNoLock(t *testing.T) {
	t.Parallel()
	r := routes{"add": "INSERT INTO books (isbn, title) VALUES ('x', 'Emma')"}.race(t)
	require.Empty(t, r.Lock.Keys)
	require.Empty(t, r.Findings, "it fails in series too")
}

func TestRacesAtOneGenericLineStayApart(t *testing.T) {
	t.Parallel()
	r := routes{"first": restock, "second": strings.ReplaceAll(restock, "shelf1", "shelf2")}.race(t)
	r.requireErrors(t, "lost-update", "lost-update")
	require.Contains(t, r.Summary(), "2 bugs")
	require.Contains(t, r.Findings[0].Detail, "POST /first")
	require.Contains(t, r.Findings[1].Detail, "POST /second")
}

func TestLockMapKeepsNumberedTablesApart(t *testing.T) {
	t.Parallel()
	var data []string
	for _, d := range (routes{"first": restock, "second": "UPDATE shelf2 SET n = n + 1"}).race(t).LockMap.Data {
		data = append(data, fmt.Sprint(d.Name, d.Findings))
	}
	require.Equal(t, []string{"shelf1[lost-update]", "shelf2[]"}, data)
}

func TestSaveThatBringsBackADeletedRowSaysSo(t *testing.T) {
	t.Parallel()
	const save, remove = "SELECT n FROM shelf1 WHERE id = 1|?UPDATE shelf1 SET n = 9 WHERE id = 1", "DELETE FROM shelf1 WHERE id = 1"
	r := routes{"save": save + "|?INSERT INTO shelf1 VALUES (1, 9) ON CONFLICT DO NOTHING", "remove": remove}.race(t)
	r.requireErrors(t, "repeated-effect")
	require.Contains(t, r.errors()[0].Detail, "brings back shelf1/1")
	require.NotContains(t, r.errors()[0].Message, "external")
	require.Empty(t, routes{"save": strings.Replace(save, "?", "", 1), "remove": remove}.race(t).errors())
}

// The retry after a fault meets a rival, and one of the two finds nothing left to delete.
func TestResetOfAttemptsLosesNoUpdateAfterAFault(t *testing.T) {
	t.Parallel()
	const count = "INSERT INTO shelf2 VALUES (7, 1) ON CONFLICT (id) DO UPDATE SET n = shelf2.n + 1 RETURNING n|"
	const reset = "|?DELETE FROM shelf2 WHERE id = 7"
	adding := func(amount string) result {
		api := routes{"login": count + "UPDATE shelf1 SET n = n + " + amount + " WHERE id = 1" + reset}
		return firstBug(t, api.target(t), "everyday", 0)
	}
	require.Empty(t, adding("1").errors())
	require.NotEmpty(t, adding("LAST").errors())
}
