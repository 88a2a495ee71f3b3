package sqltext

// Comparisons returns the conditions on a column, and the results that compare it or subtract it.
func (t Tokens) Comparisons(column string) []Tokens {
	found := t.conditions(column)
	for _, list := range t.clauses("select", "from") {
		for _, item := range list.items() {
			if item.Has(column) && item.Has("<", ">", "=", "-", "age") {
				found = append(found, item)
			}
		}
	}
	return found
}

// TakesPartOfTime reports whether an expression of PostgreSQL uses only a date, a time of day, or one field of a time.
func (t Tokens) TakesPartOfTime() bool {
	for i, word := range t {
		isCast := t.hasAt(i, "date", "time", "timetz") && (t.hasAt(i-1, ":", "as") || t.hasAt(i+1, "("))
		if isCast || word == "extract" && !t.hasAt(i+2, "epoch", value) {
			return true
		}
	}
	return t.Has("current_date", "current_time", "localtime")
}
