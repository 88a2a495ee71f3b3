package sqldb

import (
	"regexp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// This file finds what depends on times in whole seconds or milliseconds.
// Runs begin at a full second, and their rows are often much older.

// timeAsVersion returns the only column that an update both checks and changes, if that gets the current time.
func (ch change) timeAsVersion() (column string, found bool) {
	if ch.Old == nil || ch.New == nil {
		return "", false
	}
	guards := filter(ch.table.Columns, func(column string) bool {
		return (ch.Old.text(column) != ch.New.text(column) || ch.New.hasTime(column) && ch.sets(column)) && ch.Tokens.Checks(column)
	})
	if len(guards) != 1 || !ch.Tokens.Seeks(guards[0]) {
		return "", false
	}
	at, _ := ch.New.time(guards[0])
	return guards[0], (at - ch.timeOf(guards[0])).Abs() < time.Second
}

func (c *Call) versionsBySeconds(t *tableWrites) bool {
	return c.hasChanged(t, func(ch change) bool {
		version, found := ch.timeAsVersion()
		return found && ch.rounds(version)
	})
}

// versionsByMilliseconds leaves out a lease and a time that guards no other write, such as that of a job's last run.
// A rival replaces those only once they are old.
func (c *Call) versionsByMilliseconds(t *tableWrites) bool {
	return c.hasChanged(t, func(ch change) bool {
		version, found := ch.timeAsVersion()
		if !found || !ch.Old.hasTime(version) || !ch.storesMilliseconds(version) {
			return false
		}
		lease := c.server.layoutOf(c, t.Table)
		if lease != nil && slices.Contains(lease.Times, version) && c.client.IsLock(lease.keyOf(ch.Report)) {
			return false
		}
		isGuarded := func(column string) bool { return column != version && ch.Old.text(column) != ch.New.text(column) }
		return c.LeavesTransactionOpen || slices.ContainsFunc(t.Columns, isGuarded)
	})
}

var (
	unixMilliseconds = regexp.MustCompile(`^\d{13}$`)
	// isoMilliseconds matches the time of a BSON date or of JavaScript's Date, and captures its seconds.
	isoMilliseconds = regexp.MustCompile(`\d[T ]\d\d:\d\d:(\d\d\.\d{3})(\D|$)`)
	// serverMilliseconds matches SQL that rounds the server's clock.
	serverMilliseconds = regexp.MustCompile(`(?i)(now|sysdate|timestamp(tz)?) ?\(3\)|date_trunc ?\('millisecond`)
)

// storesMilliseconds goes by the type and the spelling of a time. Its value tells nothing, since the clocks here are nearly
// always at a full millisecond.
func (ch change) storesMilliseconds(column string) bool {
	at, _ := ch.New.time(column)
	switch text := ch.New.text(column); {
	case at%time.Second == 0: // It may be coarser, which other runs show.
		return false
	case slices.Contains(ch.table.Milliseconds, column), unixMilliseconds.MatchString(text):
		return true
	case ch.table.Schemaless:
		return isoMilliseconds.MatchString(text)
	case !ch.usesClientClock(column):
		return serverMilliseconds.MatchString(ch.call.identity)
	}
	isStored := func(match []string) bool { return match[1] == time.Unix(0, int64(at)).UTC().Format("05.000") }
	return slices.ContainsFunc(isoMilliseconds.FindAllStringSubmatch(ch.call.identity, -1), isStored)
}

// rounds reports whether a change stores a time in whole seconds, and not just because its clock was read at a full second.
// Copies begin at one, so it may take a run with a later rival to tell.
func (ch change) rounds(column string) bool {
	at, _ := ch.New.time(column)
	if at == 0 || at%time.Second != 0 {
		return false
	}
	if slices.Contains(ch.table.Whole, column) {
		return true
	}
	isFull := func(wall time.Duration) bool { return wall%time.Second < time.Millisecond }
	if !ch.usesClientClock(column) {
		return !isFull(ch.wall)
	}
	c, world := ch.call, ch.call.server.node.World()
	offset := c.clientClock() - world.Now()
	for _, e := range slices.Backward(world.History().Events) {
		if e.At+offset < c.written-time.Second {
			break
		}
		if e.Who == c.Client && isFull(e.At+offset) {
			return false
		}
	}
	return !isFull(c.written)
}

func (c *Call) storesFloatTime(t *tableWrites) bool {
	return slices.ContainsFunc(t.Floats, func(column string) bool {
		return c.hasChanged(t, func(ch change) bool { return ch.New.hasTime(column) && (ch.Old == nil || ch.sets(column)) })
	})
}

// roundedLease is the last time in whole seconds that a client has stored in a lease.
type roundedLease struct {
	client string
	stored time.Duration
}

// noteRounding is for a committed change.
func (t *tableWrites) noteRounding(ch change) {
	lease := ch.call.server.layoutOf(ch.call, t.Table)
	if lease != nil && len(lease.Times) > 0 && ch.sets(lease.Times[0]) && ch.rounds(lease.Times[0]) {
		stored, _ := ch.New.time(lease.Times[0])
		t.rounded[ch.key] = roundedLease{ch.call.Client, stored}
	}
}

// needsLastSecond reports whether a lease in whole seconds is short, or its holder has used it almost to the end.
func (c *Call) needsLastSecond(t *tableWrites) bool {
	lease := c.server.layoutOf(c, t.Table)
	return lease != nil && len(lease.Times) > 0 && slices.ContainsFunc(c.commits, func(ch change) bool {
		if ch.table != t.Table || !c.client.IsLock(lease.keyOf(ch.Report)) {
			return false
		}
		column, last := lease.Times[0], t.rounded[ch.key]
		old, _ := ch.Old.time(column)
		wasRounded := old > 0 && old == last.stored && !lease.vacant(ch.Old)
		endsWithin := func(r Row, limit time.Duration) bool {
			expiry, _ := lease.expiryOf(r)
			return expiry > ch.wall && expiry-ch.wall <= limit && !ch.call.Blocked.Happened() &&
				declared.IsUndisturbed(c.server.node.World(), c.server.log)
		}
		switch {
		case !c.Has(evidence.Grant):
			return wasRounded && last.client == c.Client && endsWithin(ch.Old, time.Second)
		case lease.Expires:
			return ch.rounds(column) && endsWithin(ch.New, declared.ShortLease)
		}
		// The TTL of a heartbeat shows only when a rival takes over.
		return wasRounded && lease.Lapses && last.client != c.Client && ch.timeOf(column)-old <= declared.ShortLease+time.Second
	})
}
