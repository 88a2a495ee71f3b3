package dialect

import (
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

type tokens = sqltext.Tokens

// now is the variable for the server's clock.
const now = "$$NOW"

// comparisons holds SQL for the operators whose kind matters. Any other is an equality.
var comparisons = map[string]tokens{
	"$lt": {"<"}, "$lte": {"<"}, "$gt": {">"}, "$gte": {">"}, "$ne": {"!", "="}, "$nin": {"!", "="},
}

// Tokens returns SQL that does what the statement does, as far as package sqldb asks. Each path also
// stands for those of some columns that it covers.
func (s Statement) Tokens(columns []string) sqltext.Tokens {
	switch s.Verb {
	case Insert:
		return tokens{"insert", "into", s.Table}
	case Delete:
		return slices.Concat(tokens{"delete", "from", s.Table}, s.conditions(columns), s.returning(columns))
	case Update:
		var items []tokens
		for _, a := range s.assignments() {
			items = append(items, a.tokens(Column(a.path)))
		}
		return slices.Concat(s.updateWith(items, columns), s.returning(columns))
	}
	return slices.Concat(tokens{"select"}, s.results(columns), tokens{"from", s.Table}, s.conditions(columns))
}

func (s Statement) updateWith(items []tokens, columns []string) tokens {
	head := tokens{"update", s.Table}
	if s.Upsert {
		head = tokens{"insert", "into", s.Table, "on", "conflict", "do", "update"}
	}
	return slices.Concat(head, tokens{"set"}, join(items, ","), s.conditions(columns))
}

func join(items []tokens, separator string) (joined tokens) {
	for i, item := range items {
		if i > 0 {
			joined = append(joined, separator)
		}
		joined = append(joined, item...)
	}
	return joined
}

func (s Statement) returning(columns []string) tokens {
	if !s.Returns {
		return nil
	}
	return append(tokens{"returning"}, s.results(columns)...)
}

// results returns the list of what the statement may show of a document.
func (s Statement) results(columns []string) (list tokens) {
	projection := s.Projection
	for _, stage := range s.Pipeline {
		switch {
		case document.Has(stage, "$count"), document.Has(stage, "$group") && !mentions(stage, "$$ROOT"):
			return slices.Concat(tokens{"sum", "("}, operands(stage, columns), tokens{")"})
		case document.Has(stage, "$project") && projection == nil:
			projection = document.Get[bson.D](stage, "$project")
		}
	}
	for _, e := range projection {
		switch e.Value.(type) {
		case bson.D, string:
			list = slices.Concat(list, resolve(e.Key, columns), operands(e.Value, columns))
		default:
			if document.Int(projection, e.Key) != 0 {
				list = append(list, resolve(e.Key, columns)...)
			}
		}
	}
	onlyNarrowsArrays := !slices.ContainsFunc(projection, func(e bson.E) bool { return !mentions(e.Value, "$slice") })
	if len(list) == 0 || onlyNarrowsArrays || mentions(projection, "$$ROOT") { // It has only excluded fields, if any.
		return tokens{"*"}
	}
	return list
}

// mentions reports whether a word is a name or a string anywhere in a value.
func mentions(value any, word string) (found bool) {
	document.Walk(bson.A{value}, func(name string, v any) {
		text, _ := v.(string)
		found = found || name == word || text == word
	})
	return found
}

// operands returns the columns, the clock and the values that an aggregation expression uses.
func operands(expression any, columns []string) (used tokens) {
	switch v := expression.(type) {
	case bson.D:
		for _, e := range v {
			if e.Key == "$literal" {
				return tokens{"?"}
			}
			used = append(used, operands(e.Value, columns)...)
		}
		return used
	case bson.A:
		for _, item := range v {
			used = append(used, operands(item, columns)...)
		}
		return slices.Compact(used)
	case string:
		if v == now {
			return tokens{"now"}
		} else if isOperator(v) && !isOperator(v[1:]) {
			return resolve(v[1:], columns)
		}
	}
	return tokens{"?"}
}

// conditions returns the WHERE clause. It lists what is compared and how, but not how the results are combined.
func (s Statement) conditions(columns []string) tokens {
	all := filterConditions(s.Filter, "", columns)
	for _, a := range s.assignments() {
		all = append(all, expressionConditions(a.condition, columns)...)
	}
	if len(all) == 0 {
		return nil
	}
	// The order is of no meaning, and a Go map has a random one.
	slices.SortFunc(all, slices.Compare)
	return append(tokens{"where"}, join(slices.CompactFunc(all, slices.Equal), "and")...)
}

// filterConditions returns those of a filter, or of the operators for a path.
func filterConditions(filter bson.D, path string, columns []string) (all []tokens) {
	for _, e := range filter {
		nested, isDocument := e.Value.(bson.D)
		field := strings.TrimPrefix(path+"."+e.Key, ".")
		switch {
		case e.Key == "$and" || e.Key == "$or" || e.Key == "$nor":
			for _, part := range document.List(filter, e.Key) {
				all = append(all, filterConditions(part, path, columns)...)
			}
		case e.Key == "$expr":
			all = append(all, expressionConditions(e.Value, columns)...)
		case isDocument && (e.Key == "$elemMatch" || e.Key == "$not"):
			all = append(all, filterConditions(nested, path, columns)...)
		case isOperator(e.Key) && path != "":
			all = append(all, compare(resolve(path, columns), e.Key))
		case isOperator(e.Key):
		case hasOperators(e.Value):
			all = append(all, filterConditions(nested, field, columns)...)
		default:
			all = append(all, compare(resolve(field, columns), "$eq"))
		}
	}
	return all
}

func compare(left tokens, operator string) tokens {
	if sign, matters := comparisons[operator]; matters {
		return slices.Concat(left, sign, tokens{"?"})
	}
	return slices.Concat(left, tokens{"=", "?"})
}

func expressionConditions(expression any, columns []string) (all []tokens) {
	doc, _ := expression.(bson.D)
	items, isList := expression.(bson.A)
	switch {
	case expression == nil:
	case isList:
		for _, item := range items {
			all = append(all, expressionConditions(item, columns)...)
		}
	case len(doc) != 1:
		all = append(all, compare(operands(expression, columns), "$eq"))
	case slices.Contains([]string{"$and", "$or", "$not"}, doc[0].Key):
		return expressionConditions(doc[0].Value, columns)
	default:
		all = append(all, compare(operands(expression, columns), doc[0].Key))
	}
	return all
}
