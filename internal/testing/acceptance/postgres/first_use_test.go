package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/simulator/database"
)

func TestRowLockIsAlsoRacedBeforeItsRowExists(t *testing.T) {
	t.Parallel()
	race := func(first string) result {
		target := routes{"count": "BEGIN|" + first + "SELECT coalesce((SELECT n FROM tally WHERE id = 1 FOR UPDATE), 0)|" +
			"INSERT INTO tally VALUES (1, LAST + 1) ON CONFLICT (id) DO UPDATE SET n = LAST + 1|COMMIT"}.target(t)
		db := database.Postgres{Schema: "CREATE TABLE tally (id int PRIMARY KEY, n int, made timestamp DEFAULT now());" +
			"INSERT INTO tally VALUES (1, 5);"}
		return firstBug(t, deployed(t, target, db), "everyday", 20)
	}
	found := race("").Findings
	require.Len(t, found, 1)
	require.Contains(t, found[0].Detail, "The locking read of tally finds no row")
	require.Contains(t, found[0].Detail, "tally/1 does not exist yet")
	require.Empty(t, race("?INSERT INTO tally VALUES (1, 0) ON CONFLICT DO NOTHING|").Findings)
}
