package sqldb

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// This file finds what depends on times in whole seconds. Runs begin at a full second, and their rows are often much older.

// shortLease is the longest TTL of which rounding can take a third.
const shortLease = 3 * time.Second

// versionsBySeconds reports whether the current second is all that an update both checks and changes.
func (c *Call) versionsBySeconds(t *tableWrites) bool {
	return c.hasChanged(t, func(ch change) bool {
		if ch.Old == nil || ch.New == nil {
			return false
		}
		guards := filter(t.Columns, func(column string) bool {
			return (ch.Old.text(column) != ch.New.text(column) || ch.New.hasTime(column) && ch.sets(column)) && ch.Tokens.Checks(column)
		})
		if len(guards) != 1 || !ch.Tokens.Seeks(guards[0]) {
			return false
		}
		at, known := ch.New.time(guards[0])
		return known && at%time.Second == 0 && (at-ch.timeOf(guards[0])).Abs() < time.Second
	})
}

// takesRoundedLease leaves out a TTL that may be short only because its request was late or has waited.
func (c *Call) takesRoundedLease(t *tableWrites) bool {
	lease := c.server.layoutOf(c, t.Table)
	return lease != nil && c.HasOn(c.client.IsLock, evidence.Grant) && slices.ContainsFunc(c.commits, func(ch change) bool {
		expiry, known := lease.expiryOf(ch.New)
		if ch.table != t.Table || !known || ch.usesClientClock(lease.Times[0]) || ch.call.Blocked.Happened() {
			return false
		}
		return expiry%time.Second == 0 && expiry > ch.wall && expiry-ch.wall <= shortLease
	})
}
