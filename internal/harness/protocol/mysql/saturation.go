package mysql

import (
	"strconv"

	"locksim/internal/harness/protocol/sqldb"
)

// checkSaturation is for a change whose values are clipped without an error. No run counts far enough for that.
func (t *table) checkSaturation(c *sqldb.Call, change sqldb.Report) {
	for _, column := range t.SmallIntegers {
		before, err := strconv.Atoi(string(change.Old[column]))
		if err != nil || string(change.New[column]) != strconv.Itoa(before+1) {
			continue
		}
		// A flag goes from 0 to 1 too. A version that the client computes shows with its second update.
		_, computed := c.Tokens.Assigns(column)
		behaviours.CheckIf((computed || before > 0) && c.Tokens.Seeks(column), c.Use(), "the maximum of a small version column in "+t.Own)
	}
}
