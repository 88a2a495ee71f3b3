package sqltext

import "slices"

// This file tells the server's time in the session's zone from the same time converted to another zone, which is usually UTC.

// StoresConvertedTime reports whether a write converts the time that it puts into a column.
func (t Tokens) StoresConvertedTime(column string) bool {
	expression := t.assignment(column)
	if expression == nil || expression.Has("excluded") {
		expression = t.inserted(column)
	}
	conversions, _ := expression.countClocks()
	return conversions > 0
}

// FillsWithConvertedTime is [Tokens.StoresConvertedTime] for a trigger, which assigns to NEW.
func (t Tokens) FillsWithConvertedTime(column string) bool {
	for i := range t {
		if rest := t[i:]; len(rest) > 3 && slices.Equal(rest[:3], Tokens{"new", ".", column}) && rest[3:4].Has(":", "=") {
			if conversions, _ := rest.until(",", "then").countClocks(); conversions > 0 {
				return true
			}
		}
	}
	return false
}

// ComparedClocks reports which of the two times a condition or a result combines with a column.
func (t Tokens) ComparedClocks(column string) (session, converted bool) {
	expressions := t.conditions(column)
	for _, list := range t.clauses("select", "from") {
		expressions = append(expressions, list.items()...)
	}
	for _, e := range expressions {
		switch conversions, clocks := e.countClocks(); {
		case clocks == 0 || !e.Has(column):
		case conversions == 0 || conversions > clocks: // Converting the column as well cancels it out.
			session = true
		default:
			converted = true
		}
	}
	return session, converted
}

func (t Tokens) countClocks() (conversions, clocks int) {
	for i, word := range t {
		next := t[i+1 : min(i+2, len(t))]
		switch {
		case t[i : i+1].UsesServerClock():
			clocks++
		case word == "utc_timestamp", word == "at" && next.Has("time"), (word == "timezone" || word == "convert_tz") && next.Has("("):
			conversions++
		}
	}
	return conversions, clocks
}

// inserted returns the value of a column in the first row of an INSERT, or all values if their positions are not known.
func (t Tokens) inserted(column string) Tokens {
	insert := t[max(0, slices.Index(t, "into")):].until("conflict", "where")
	columns, values := slices.Index(insert, "("), slices.Index(insert, "values")
	if !insert.Has("into") {
		return nil
	}
	if columns < 0 || values < columns {
		return insert
	}
	position := slices.IndexFunc(insert[columns+1:].until().items(), func(name Tokens) bool { return name.Has(column) })
	if row := insert[values:].Arguments("values").items(); 0 <= position && position < len(row) {
		return row[position]
	}
	return nil
}

// items splits a list at the commas that are not in brackets.
func (t Tokens) items() (items []Tokens) {
	for len(t) > 0 {
		item := t.until(",")
		items, t = append(items, item), t[min(len(item)+1, len(t)):]
	}
	return items
}
