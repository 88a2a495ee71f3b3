package sqldb

import (
	"regexp"
	"slices"
	"time"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// Runs begin at midnight, so no minute, hour or day turns during an undisturbed hold.

// calendarUnit matches a function that gets its unit or format as a literal, which tokens do not show.
var calendarUnit = regexp.MustCompile(`(?i)date_(trunc|part)\s*\(\s*'(min|hour|d|week|month|quarter|year)|date_part\s*\(\s*'sec|to_char`)

func (c *Call) agesLeaseByCalendar(t *tableWrites) bool {
	lease := c.server.layoutOf(c, t.Table)
	if lease == nil {
		return false
	}
	if t.Schemaless {
		return c.UsesCalendar && c.Tokens.Has(lease.Times...)
	}
	goesByCalendar := func(tokens sqltext.Tokens, sql string) bool {
		return slices.ContainsFunc(lease.columns(), func(column string) bool {
			return slices.ContainsFunc(tokens.Comparisons(column), func(e sqltext.Tokens) bool {
				return e.TakesPartOfTime() || e.Has("date_trunc", "date_part", "to_char") && calendarUnit.MatchString(sql)
			})
		})
	}
	return goesByCalendar(c.Tokens, c.identity) || c.hasChanged(t, func(ch change) bool { return goesByCalendar(ch.Tokens, ch.Statement) })
}

// insertsOldLease finds an acquire that leaves the time of its lease to the schema, and gets one from before its transaction.
func (c *Call) insertsOldLease(t *tableWrites) bool {
	lease := c.server.layoutOf(c, t.Table)
	if lease == nil || len(lease.Times) == 0 {
		return false
	}
	return c.hasChanged(t, func(ch change) bool {
		if ch.Old != nil || lease.vacant(ch.New) || lease.Expires || ch.Tokens.Inserts(lease.Times[0]) {
			return false
		}
		stored, isTime := ch.New.time(lease.Times[0])
		began := c.Sent
		if len(c.transaction) > 0 {
			began = c.transaction[0].Sent
		}
		return isTime && ch.wall-stored > c.server.now().At-began.At+time.Second
	})
}
