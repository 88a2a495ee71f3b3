package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
)

func TestRowFromAPreludeIsJudgedWhateverItsKey(t *testing.T) {
	t.Parallel()
	race := func(lock string) result {
		target := routes{
			"create": "?INSERT INTO item (sku) VALUES ('mug') ON CONFLICT DO NOTHING",
			"sell":   "BEGIN|SELECT n FROM item" + lock + "|UPDATE item SET n = LAST + 1|COMMIT",
		}.target(t)
		target.Raced, target.Program.Prelude = true, 1
		db := database.Postgres{Schema: "CREATE TABLE item (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), sku text UNIQUE, n int DEFAULT 0);"}
		return firstBug(t, deployed(t, target, db), "everyday", 20)
	}
	require.Equal(t, testreport.Fail, race("").Status)
	require.Empty(t, race(" FOR UPDATE").Findings)
}

func TestRaceShowsTheFieldThatItSetsBack(t *testing.T) {
	t.Parallel()
	target := routes{
		"reserve": "UPDATE item SET reserved = reserved + 1",
		"restock": "SELECT reserved FROM item|UPDATE item SET reserved = LAST, stock = stock + 1",
	}.target(t)
	target.Raced = true
	db := database.Postgres{Schema: "CREATE TABLE item (id int PRIMARY KEY, reserved int, stock int); INSERT INTO item VALUES (1, 0, 0);"}
	found := firstBug(t, deployed(t, target, db), "everyday", 20).errors()
	require.NotEmpty(t, found)
	require.Contains(t, found[0].Race.Outcomes[0].Data, "reserved of item/1 is back at 0")
}
