package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/database"
	"locksim/models"
)

func TestSmallResultIsAnAssumption(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]bool{
		"SELECT n FROM a ORDER BY id":                    true,
		"SELECT n FROM a JOIN b USING (id) WHERE id = 1": false,
	} {
		target := targetOf(t, func(s *session) {
			s.do("BEGIN; SELECT pg_advisory_xact_lock(1)")
			s.do("%s", query)
			s.do("UPDATE b SET m = m + 1 WHERE id = 1")
			s.do("COMMIT")
		})
		target.Resources = []models.Resource{database.Postgres{Schema: `CREATE TABLE a (id int PRIMARY KEY, n int);
			CREATE TABLE b (id int PRIMARY KEY, m int); INSERT INTO a VALUES (1, 0), (2, 0); INSERT INTO b VALUES (1, 0)`}}
		require.Equal(t, want, strings.Contains(fmt.Sprint(test(t, target, "pauses").NotTested), "larger results"), query)
	}
}
