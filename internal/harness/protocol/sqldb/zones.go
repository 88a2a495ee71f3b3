package sqldb

import (
	"regexp"
	"slices"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the comparisons that depend on the time zone, which is UTC here.

// localTime matches the end of a quoted timestamp without a zone.
var localTime = regexp.MustCompile(`-\d\d[ T]\d\d:\d\d:[\d.]+['"]`)

func (t *tableWrites) addLocalTimes(ch change) {
	for _, column := range t.Columns {
		if t.Schemaless || ch.Old.text(column) == ch.New.text(column) || !ch.New.hasTime(column) || ch.New.isNumber(column) {
			continue
		}
		storesLocal, sendsLocal := localTime.Match(ch.New[column]), localTime.MatchString(ch.call.identity)
		byServer := ch.Tokens.SetsByServerClock(column) || !ch.Tokens.Has(column) && !sendsLocal
		if byServer {
			t.addServerTime(ch, column, storesLocal)
		}
		if byServer && storesLocal {
			t.add(ch.call, mark{kind: storedServerTime, columns: column})
		} else if !byServer && (storesLocal || sendsLocal) {
			t.add(ch.call, mark{kind: storedClientTime, columns: column})
		}
	}
}

func (c *Call) mixesZones(t *tableWrites) bool {
	return slices.ContainsFunc(t.Columns, func(column string) bool {
		isCompared := func(stored markKind) bool {
			return t.hasStored(stored, column) && c.Tokens.Orders(column)
		}
		return isCompared(storedClientTime) && c.Tokens.ComparesWithServerClock(column) ||
			isCompared(storedServerTime) && !c.Tokens.ComparesWithServerClock(column)
	})
}

// fixedZone matches the usual names of UTC and of fixed offsets, and no name at all.
var fixedZone = regexp.MustCompile(`(?i)^(Etc/.*|(UTC|UCT|GMT|Zulu|Universal|<[^>]*>)?[-+\d:]*)$`)

func (t *tableWrites) addServerTime(ch change, column string, storesLocal bool) {
	stores := func(s sqltext.Tokens) bool { return s.StoresConvertedTime(column) }
	fills := func(s sqltext.Tokens) bool { return s.FillsWithConvertedTime(column) }
	if slices.ContainsFunc(ch.call.zoned(ch.Tokens, t.Table), stores) || !ch.Tokens.Has(column) && slices.ContainsFunc(t.onWrite, fills) {
		t.add(ch.call, mark{kind: storedConverted, columns: column})
		return
	}
	t.add(ch.call, mark{kind: storedUnconverted, columns: column})
	if storesLocal && !fixedZone.MatchString(ch.call.Zone) {
		t.add(ch.call, mark{kind: storedSeasonal, columns: column})
	}
}

// zoned returns a statement of a call, and those on a table in the views and routines that it uses.
func (c *Call) zoned(statement sqltext.Tokens, t *Table) []sqltext.Tokens {
	all := []sqltext.Tokens{Definition{Body: statement, Zoned: c.Zoned}.zoned()}
	for _, s := range t.wrapped {
		if statement.Has(s.through...) {
			all = append(all, s.statement)
		}
	}
	return all
}

func (d Definition) zoned() sqltext.Tokens {
	if d.Zoned != nil {
		return d.Zoned
	}
	return d.Body
}

// wrappedStatement is one in a view or a routine.
type wrappedStatement struct {
	statement sqltext.Tokens
	// through holds the names that lead to it.
	through []string
}

// linkClocks tells a table what may use the server's clock for it unseen.
func linkClocks(t *Table, wrappers, triggers []Definition, callersOf map[string][]Definition) {
	t.wrapped, t.onWrite = nil, nil
	for _, d := range wrappers {
		for _, s := range d.zoned().Statements() {
			if s.Has(t.Name) && s.UsesServerClock() {
				t.wrapped = append(t.wrapped, wrappedStatement{s, withCallers(d.Name, callersOf)})
			}
		}
	}
	for _, d := range triggers {
		if d.Name == t.Name && d.Body.UsesServerClock() {
			t.onWrite = append(t.onWrite, d.zoned())
		}
	}
}

// comparedClocks is [sqltext.Tokens.ComparedClocks] for all that a call may execute.
func (c *Call) comparedClocks(t *Table, column string) (session, converted bool) {
	for _, s := range c.zoned(c.Tokens, t) {
		inSession, inOther := s.ComparedClocks(column)
		session, converted = session || inSession, converted || inOther
	}
	return session, converted
}

// mayUseClock reports whether a call can have the server's time in a statement on a table.
func (c *Call) mayUseClock(t *Table) bool { return c.Tokens.UsesServerClock() || len(t.wrapped) > 0 }

func (t *tableWrites) hasStored(kind markKind, column string) bool {
	return len(t.writers[mark{kind: kind, columns: column}]) > 0
}

func (c *Call) mixesServerClocks(t *tableWrites) bool {
	return c.mayUseClock(t.Table) && slices.ContainsFunc(t.Columns, func(column string) bool {
		hasConverted, hasUnconverted := t.hasStored(storedConverted, column), t.hasStored(storedUnconverted, column)
		if !hasConverted && !hasUnconverted {
			return false
		}
		session, converted := c.comparedClocks(t.Table, column)
		return session && hasConverted || converted && hasUnconverted
	})
}

// comparesSeasonalTime does not trust the session's zone for a lease: a real server has that of its machine by default.
func (c *Call) comparesSeasonalTime(t *tableWrites) bool {
	lease := c.server.layoutOf(c, t.Table)
	return c.mayUseClock(t.Table) && slices.ContainsFunc(t.Columns, func(column string) bool {
		isLocal := t.hasStored(storedServerTime, column) && t.hasStored(storedUnconverted, column)
		timesLease := lease != nil && slices.Contains(lease.Times, column)
		if !t.hasStored(storedSeasonal, column) && !(isLocal && timesLease) {
			return false
		}
		session, _ := c.comparedClocks(t.Table, column)
		return session
	})
}
