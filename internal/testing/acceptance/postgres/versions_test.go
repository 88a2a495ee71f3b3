package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/wiretest"
	"locksim/models"
)

const versionTables = `CREATE SEQUENCE revisions;
	CREATE TABLE likes (id int PRIMARY KEY, n int, at timestamptz, revision bigint, position serial);
	CREATE TABLE shown (LIKE likes INCLUDING ALL);
	INSERT INTO likes VALUES (1, 0, '2001-01-01', 0); INSERT INTO shown TABLE likes;
	CREATE TABLE addresses (id int PRIMARY KEY, owner int, chosen bool); INSERT INTO addresses VALUES (1, 7, false), (2, 7, false);`

// The time of now() is that of the transaction's start, whenever the statement gets its row (the manual, 9.9.5).
// now() is fixed before a statement has its row, so the later of two writes can store the earlier time.
func TestServerTimeInARowCanGoBack(t *testing.T) {
	t.Parallel()
	db := database.Postgres{
		Schema: `CREATE TABLE visits (id int PRIMARY KEY, n int, first timestamptz DEFAULT now(), last timestamptz DEFAULT now());
			INSERT INTO visits VALUES (2, 0, '2001-01-01', '2001-01-01')`,
		Invariants: []string{"SELECT bool_and(first <= last) FROM visits"},
	}
	const upsert = "INSERT INTO visits (id, n) VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = visits.n + 1, last = "
	for statement, want := range map[string]testreport.Status{
		upsert + "now()": testreport.Fail, upsert + "greatest(visits.last, now())": testreport.Pass,
		"UPDATE visits SET n = n + 1, first = last, last = now() WHERE id = 2":             testreport.Fail,
		"UPDATE visits SET n = n + 1, first = last, last = clock_timestamp() WHERE id = 2": testreport.Pass,
	} {
		r := firstBug(t, deployed(t, targetOf(t, func(s *session) { s.do("%s", statement) }), db), "pauses", 0)
		require.Equal(t, want, r.Status, "%s: %v", statement, r.NotTested)
	}
}

func TestTimesThatAreEqualOnlyHereAreListed(t *testing.T) {
	t.Parallel()
	for function, want := range map[string]string{"clock_timestamp()": "equal only here", "now()": ""} {
		schema := fmt.Sprintf("CREATE TABLE users (id int PRIMARY KEY, created timestamptz DEFAULT %s, updated timestamptz DEFAULT %[1]s)", function)
		target := targetOf(t, func(s *session) { s.do("INSERT INTO users VALUES (1) RETURNING created = updated") })
		log, _ := observe(t, deployed(t, target, database.Postgres{Schema: schema}), alone)
		wiretest.RequireListed(t, want, log)
	}
}

func TestServerTimeIsNoVersionOfARow(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]testreport.Status{"at": testreport.Fail, "revision": testreport.Pass} {
		db := database.Postgres{Schema: versionTables, Invariants: []string{
			fmt.Sprintf("SELECT s.%[1]s < l.%[1]s OR s.n = l.n FROM likes l, shown s", version)}}
		r := firstBug(t, deployed(t, targetOf(t, func(s *session) {
			s.do("UPDATE likes SET n = n + 1, at = now(), revision = revision + 1 WHERE id = 1")
			n, rank, _ := strings.Cut(s.do("SELECT n || '/' || %s FROM likes", version), "/")
			s.do("UPDATE shown SET n = %s, %s = '%s' WHERE id = 1 AND %[2]s < '%[3]s'", n, version, rank)
		}), db), "pauses", 0)
		require.Equal(t, want, r.Status, "%v", r.NotTested)
	}
}

// A real server evaluates VALUES before it waits for the row, and DO UPDATE afterwards.
func TestNumberThatAnUpsertDrawsEarlyIsListed(t *testing.T) {
	t.Parallel()
	const upsert = "INSERT INTO likes (id, revision) VALUES (1, nextval('revisions')) ON CONFLICT (id) DO UPDATE SET "
	for assignment, want := range map[string]string{
		"revision = EXCLUDED.revision": "upsert draws", "position = EXCLUDED.position": "upsert draws",
		"revision = nextval('revisions')": "", "revision = likes.revision + 1": "", "n = EXCLUDED.id": "",
	} {
		wiretest.RequireListed(t, want, converse(t, database.Postgres{Schema: versionTables}, upsert+assignment))
	}
}

// Under READ COMMITTED an UPDATE finds only the rows that match in its snapshot (the manual, 13.2.1).
func TestUpdateMissesARowThatARivalMakesMatch(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: versionTables, Invariants: []string{"SELECT count(*) <= 1 FROM addresses WHERE chosen"}}
	for filter, want := range map[string]testreport.Status{"chosen": testreport.Fail, "true": testreport.Pass} {
		choose := func(id int) string {
			return fmt.Sprintf("UPDATE addresses SET chosen = (id = %d) WHERE owner = 7 AND (%s OR id = %[1]d)", id, filter)
		}
		target := routes{"home": choose(1), "office": choose(2)}.target(t)
		target.Raced, target.Resources = true, []models.Resource{db}
		r := firstBug(t, target, "everyday", unlimited)
		require.Equal(t, want, r.Status, "%v", r.NotTested)
	}
}

// Whichever copy comes first draws the ID of the row.
func TestUpsertsByANaturalKeyContend(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: "CREATE TABLE users (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), email text UNIQUE, logins int)"}
	r := test(t, deployed(t, targetOf(t, func(s *session) {
		s.do("INSERT INTO users (email, logins) VALUES ('a', 1) ON CONFLICT (email) DO UPDATE SET logins = users.logins + 1")
	}), db), "everyday")
	require.Equal(t, testreport.Pass, r.Status, "%v", r.NotTested)
	require.NotContains(t, fmt.Sprint(r.NotTested), "larger results")
}
