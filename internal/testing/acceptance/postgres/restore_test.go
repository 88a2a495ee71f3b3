package postgres

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/database"
	"locksim/models"
)

// These tests are not parallel, so that each run gets the server of the one before.

func TestNoRunLeavesARowBehind(t *testing.T) {
	const insert = "INSERT INTO accounts VALUES (7, 0)"
	for _, earlier := range []string{
		insert, "BEGIN;" + insert + ";ROLLBACK", insert + ", (1, 0)", "TRUNCATE accounts",
		"INSERT INTO accounts SELECT 7 + n, length(pg_sleep(n * 1e8)::text) FROM generate_series(0, 1) n",
	} {
		run(t, targetOf(t, func(s *session) { s.try("%s", earlier) }), time.Second)
		var places []string
		run(t, targetOf(t, func(s *session) {
			places = append(places, s.try("INSERT INTO accounts SELECT max(id) + 1, 0 FROM accounts RETURNING id, ctid"))
		}), time.Second)
		require.Equal(t, []string{"3,(0,3)", "4,(0,4)"}, places, earlier)
	}
}

func TestCatalogHasOneOrderAfterAnyRun(t *testing.T) {
	var orders []string
	for _, table := range []string{"locks", "leaders", "leases", "locks"} {
		run(t, targetOf(t, func(s *session) {
			orders = append(orders, s.try("SELECT string_agg(relname, ' ') FROM pg_class WHERE relnamespace = 'public'::regnamespace"))
			s.do("INSERT INTO %s (name) VALUES ('%s')", table, s.Name())
		}), time.Second)
	}
	for _, order := range orders {
		require.Equal(t, orders[0], order)
	}
}

func TestRestoringATableKeepsItsReferences(t *testing.T) {
	const schema = `CREATE TABLE teams (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE first_teams PARTITION OF teams FOR VALUES FROM (0) TO (100);
		CREATE TABLE members (id int PRIMARY KEY, team int REFERENCES teams ON DELETE CASCADE);
		CREATE TABLE guests () INHERITS (members);
		CREATE TABLE badges (member int REFERENCES members ON DELETE CASCADE);
		INSERT INTO teams VALUES (1); INSERT INTO members VALUES (1, 1); INSERT INTO guests VALUES (2, 1); INSERT INTO badges VALUES (1)`
	const foreignKeyViolation = "error 23503"
	for _, change := range []string{"UPDATE teams SET id = 1", "DELETE FROM first_teams", "UPDATE members SET team = NULL", "SELECT"} {
		target := targetOf(t, func(s *session) {
			if s.Name() == "c2" {
				s.do("%s", change)
				return
			}
			assert.Equal(t, "(0,1),2,1", s.try("SELECT ctid, (SELECT sum(team) FROM members), (TABLE badges) FROM teams"))
			assert.Equal(t, foreignKeyViolation, s.try("UPDATE teams SET id = 5"))
		})
		target.Resources = []models.Resource{database.Postgres{Schema: schema}}
		run(t, target, time.Second)
	}
}
