package sqltext

import (
	"slices"
	"unicode"
)

// Order returns the ORDER BY clauses.
func (t Tokens) Order() Tokens { return slices.Concat(t.clauses("order", "limit", "for", "on")...) }

// Ranks reports whether a query compares a column by size, sorts by it, or takes its least or greatest value. It does not if it
// only sorts the rows that it picks by that column, to lock them or by their values.
func (t Tokens) Ranks(column string) bool {
	if !t.Has(column) {
		return false
	}
	extremes := slices.Concat(slices.Concat(t.clauses("min", ")"), t.clauses("max", ")"))...)
	picks := func(c Tokens) bool {
		c = c.until("order")
		return c.Has(column) && c.Has("=", "in") && !c.isInequality() && !c.Has("select", "not")
	}
	isPicked := t.LocksRows() && t.Checks(column) || slices.ContainsFunc(t.conditions(column), picks)
	return t.Orders(column) || (t.Order().Has(column) || extremes.Has(column)) && !isPicked
}

// ContinuesFrom reports whether a query asks for the rows in which a column is above some bound, other than the server's time.
func (t Tokens) ContinuesFrom(column string) bool {
	return t.Has(column) && t.Has("select") && slices.ContainsFunc(t.conditions(column), func(c Tokens) bool {
		at := slices.Index(c, column)
		return (c[at:].Has(">", "between") || c[:at].Has("<")) && !c.isInequality() && !c.UsesServerClock()
	})
}

// JoinsLimitedLock reports whether a write picks its rows by a locking subquery with a LIMIT, which a plan may run again.
func (t Tokens) JoinsLimitedLock() bool {
	for i := 2; i < len(t); i++ {
		if t[i] != "select" || t[i-1] != "(" || !t[i-2:i-1].Has("in", "any", "from", "using") {
			continue
		}
		if query := t[i:].until(); query.Has("limit", "fetch") && query.LocksRows() && t[:i].Has("update", "delete") {
			return true
		}
	}
	return false
}

// Picks reports whether a condition of a WHERE clause mentions a column. Unlike Checks, it stops at ORDER BY.
func (t Tokens) Picks(column string) bool {
	return slices.ContainsFunc(t.clauses("where", "order", "returning"), func(c Tokens) bool { return c.Has(column) })
}

// ComparesWithServerClock reports whether a condition on a column has the server's time.
func (t Tokens) ComparesWithServerClock(column string) bool {
	return slices.ContainsFunc(t.conditions(column), Tokens.UsesServerClock)
}

// SetsByServerClock reports whether the time that a write stores in a column may be the server's.
func (t Tokens) SetsByServerClock(column string) bool {
	if expression := t.assignment(column); expression != nil && !expression.Has("excluded") {
		return expression.UsesServerClock()
	}
	return t.until("conflict", "where").UsesServerClock()
}

// ReadsAssignmentOfJoin reports whether an UPDATE of several tables, as MySQL writes it, computes one column from another that it sets.
func (t Tokens) ReadsAssignmentOfJoin() bool {
	tables := t.until("set")
	if !t.hasAt(0, "update") || len(tables) == len(t) || len(tables.until(",", "join", "straight_join")) == len(tables) {
		return false
	}
	items := slices.Concat(Tokens{","}, t[len(tables)+1:].until("where")).clauses(",", ",")
	for i, item := range items {
		target := item.until("=")
		for j, other := range items {
			if i != j && 0 < len(target) && len(target) < len(item) && other[len(other.until("=")):].Has(target[len(target)-1]) {
				return true
			}
		}
	}
	return false
}

// ReplacesTimeThatItUses reports whether an UPDATE sets a column to the server's time, and another one from its old value.
func (t Tokens) ReplacesTimeThatItUses(column string) bool {
	own := t.assignment(column)
	mentions := 0
	for _, list := range t.clauses("set", "where", "returning") {
		mentions += len(slices.DeleteFunc(slices.Clone(list), func(token string) bool { return token != column }))
	}
	return own.UsesServerClock() && !own.Has(column) && mentions > 1
}

// Bounds returns the literals that directly follow a column and an operator that compares by size.
func Bounds(sql, column string) (bounds []string) {
	tokens, values := Split(sql), Values(sql, nil)
	for i := 3; i < len(tokens); i++ {
		if before := tokens[i-3 : i]; tokens[i] == value && before.Has(column) && before.Has("<", ">") {
			bounds = append(bounds, values[i])
		}
	}
	return bounds
}

// Converts reports whether a column is cast, concatenated or passed to a function, which may give it another type.
func (t Tokens) Converts(column string) bool {
	for i, word := range t {
		isCall := i+1 < len(t) && t[i+1] == "(" && unicode.IsLetter([]rune(word + " ")[0]) &&
			!t[i:i+1].Has("min", "max", "select", "where", "and", "or", "not", "by")
		if isCall && t[i:].Arguments(word).withoutQueries().Has(column) {
			return true
		}
		if word == column && (t[i:min(i+2, len(t))].Has(":", "|") || t[max(0, i-3):i].Has("|")) {
			return true
		}
	}
	return false
}
