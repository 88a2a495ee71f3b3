// Package dialect understands MongoDB's query language as far as a test needs: it splits commands into statements,
// translates those into the tokens of SQL, and takes the server's clock and its random order out of them.
package dialect

import (
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
)

// Verb is what a statement does to documents.
type Verb uint8

// The verbs.
const (
	Read Verb = iota
	Insert
	Update
	Delete
)

// Statement is a query, or one write of a command.
type Statement struct {
	Verb Verb
	// Table is its collection, after the name of the database and a dot.
	Table string
	// Method is what a shell calls it.
	Method string
	Filter bson.D
	// Options holds what else decides which documents it finds, under the names that the command find has for that.
	Options bson.D
	// Change is the document that it inserts, or the operators, the replacement or the pipeline of an update.
	Change        any
	Upsert, Multi bool
	// Returns means that it answers with documents, and Projection selects their fields.
	Returns    bool
	Projection bson.D
	// Pipeline holds the stages of an aggregation after its first filter.
	Pipeline []bson.D
}

// Name returns the name of a command in lower case, since servers take two spellings of some.
func Name(command bson.D) string { return strings.ToLower(command[0].Key) }

// Table returns the collection that a command is for, after the name of the database and a dot.
func Table(command bson.D) string {
	collection, named := command[0].Value.(string)
	if !named {
		collection = document.Get[string](command, "collection")
	}
	return document.Get[string](command, "$db") + "." + collection
}

// Batch returns the name of the field in which a command lists its writes, or "".
func Batch(command bson.D) string {
	return map[string]string{"insert": "documents", "update": "updates", "delete": "deletes"}[Name(command)]
}

// Statements returns what a command does to documents, or nothing if it has another purpose.
func Statements(command bson.D) (statements []Statement) {
	if batch := Batch(command); batch != "" {
		for _, item := range document.List(command, batch) {
			statements = append(statements, writeOf(command, item))
		}
		return statements
	}
	s := Statement{Table: Table(command), Method: command[0].Key, Filter: document.Get[bson.D](command, "query"), Returns: true,
		Options: document.Only(command, "sort", "skip", "limit", "collation", "hint", "let", "min", "max")}
	switch Name(command) {
	case "find":
		s.Filter, s.Projection = document.Get[bson.D](command, "filter"), document.Get[bson.D](command, "projection")
	case "count":
		s.Pipeline = []bson.D{document.Of("$count", "n")}
	case "distinct":
		s.Projection = document.Of(document.Get[string](command, "key"), true)
	case "aggregate":
		s.Pipeline = document.List(command, "pipeline")
		if len(s.Pipeline) > 0 && document.Has(s.Pipeline[0], "$match") {
			s.Filter, s.Pipeline = document.Get[bson.D](s.Pipeline[0], "$match"), s.Pipeline[1:]
		}
	case "findandmodify":
		s.Verb, s.Method, s.Projection = Update, "findOneAndUpdate", document.Get[bson.D](command, "fields")
		s.Change, s.Upsert = document.Get[any](command, "update"), document.Int(command, "upsert") != 0
		if document.Int(command, "remove") != 0 {
			s.Verb, s.Method = Delete, "findOneAndDelete"
		}
	default:
		return nil
	}
	return []Statement{s}
}

func writeOf(command, item bson.D) Statement {
	if Name(command) == "insert" {
		return Statement{Verb: Insert, Table: Table(command), Method: "insertOne", Change: item}
	}
	s := Statement{Verb: Delete, Table: Table(command), Filter: document.Get[bson.D](item, "q"), Multi: document.Int(item, "limit") == 0,
		Options: slices.Concat(document.Only(item, "sort", "collation", "hint"), document.Only(command, "let"))}
	if Name(command) == "update" {
		s.Verb, s.Change = Update, document.Get[any](item, "u")
		s.Upsert, s.Multi = document.Int(item, "upsert") != 0, document.Int(item, "multi") != 0
	}
	if s.Method = Name(command) + "One"; s.Multi {
		s.Method = Name(command) + "Many"
	}
	return s
}

// Text returns the statement much as one types it into a shell.
func (s Statement) Text() string {
	var arguments []string
	if s.Verb != Insert {
		arguments = append(arguments, document.Text(s.Filter))
	}
	if s.Change != nil {
		arguments = append(arguments, document.Text(s.Change))
	}
	if len(s.Pipeline) > 0 && s.Method == "aggregate" {
		arguments = append(arguments, document.Text(document.Array(s.Pipeline)))
	}
	if s.Upsert {
		arguments = append(arguments, "{upsert: true}")
	}
	_, collection, _ := strings.Cut(s.Table, ".")
	return collection + "." + s.Method + "(" + strings.Join(arguments, ", ") + ")"
}

func isOperator(name string) bool { return strings.HasPrefix(name, "$") }

// hasOperators reports whether a value is a document of operators, and not one to compare or to store.
func hasOperators(value any) bool {
	doc, _ := value.(bson.D)
	return len(doc) > 0 && isOperator(doc[0].Key)
}

// Equalities returns the fields that a filter requires to have one value, with those values.
func Equalities(filter bson.D) (fixed bson.D) {
	for _, e := range filter {
		operators, _ := e.Value.(bson.D)
		switch {
		case e.Key == "$and":
			for _, part := range document.List(filter, e.Key) {
				fixed = append(fixed, Equalities(part)...)
			}
		case isOperator(e.Key):
		case !hasOperators(e.Value):
			fixed = append(fixed, e)
		case document.Has(operators, "$eq"):
			fixed = append(fixed, bson.E{Key: e.Key, Value: document.Get[any](operators, "$eq")})
		}
	}
	return fixed
}

// Names reports whether a filter has a condition on a path, in any branch.
func Names(filter bson.D, path string) (found bool) {
	document.Walk(bson.A{filter}, func(name string, _ any) { found = found || name == path })
	return found
}

// Conditions counts those that a filter joins with AND.
func Conditions(filter bson.D) int {
	count := len(document.Without(filter, "$and", "$comment"))
	for _, part := range document.List(filter, "$and") {
		count += Conditions(part)
	}
	return count
}

// ShowsOrder reports whether the result of a query can tell which document comes first. A count cannot.
func (s Statement) ShowsOrder() bool {
	mentioned := func(operator string) bool { return mentions(document.Array(s.Pipeline), operator) }
	return s.Method == "find" || slices.ContainsFunc([]string{"$sort", "$first", "$last", "$min", "$max"}, mentioned)
}

// Reshapes reports whether an aggregation may return something other than whole documents.
func (s Statement) Reshapes() bool {
	return slices.ContainsFunc([]string{"$project", "$unset", "$set", "$addFields", "$group", "$count", "$sortByCount", "$bucket",
		"$bucketAuto", "$replaceRoot", "$replaceWith", "$redact",
	}, func(stage string) bool { return mentions(document.Array(s.Pipeline), stage) })
}

// ShowsOrderOfGroups reports whether the results of an aggregation can depend on the order of its groups. Only a sort by _id has no ties.
func (s Statement) ShowsOrderOfGroups(results int) bool {
	hasGroups, isOpen := false, false
	for _, stage := range s.Pipeline {
		if isOpen && (document.Has(stage, "$limit") || document.Has(stage, "$skip") || usesPosition(document.Get[bson.D](stage, "$group"))) {
			return results > 0
		}
		switch {
		case document.Has(stage, "$group"), document.Has(stage, "$sortByCount"):
			hasGroups = document.Has(stage, "$sortByCount") || document.Get[any](document.Get[bson.D](stage, "$group"), "_id") != nil
			isOpen = hasGroups
		case document.Has(stage, "$sort"):
			isOpen = hasGroups && !document.Has(document.Get[bson.D](stage, "$sort"), "_id")
		}
	}
	return isOpen && results > 1
}

func usesPosition(group bson.D) bool {
	isUsed := func(accumulator string) bool { return mentions(group, accumulator) }
	return slices.ContainsFunc([]string{"$first", "$last", "$firstN", "$lastN", "$push"}, isUsed)
}

// WalksGraph reports whether an aggregation has a $graphLookup.
func (s Statement) WalksGraph() bool { return mentions(document.Array(s.Pipeline), "$graphLookup") }

// WithID returns the change of an upsert that gives the new document an ID, unless it has one. The server's own would be random.
func (s Statement) WithID(id bson.ObjectID) any {
	named := slices.ContainsFunc(Equalities(s.Filter), func(e bson.E) bool { return e.Key == "_id" || strings.HasPrefix(e.Key, "_id.") })
	switch change := s.Change.(type) {
	case bson.A:
		if !named {
			return append(slices.Clip(change), document.Of("$set", document.Of("_id", document.Of("$ifNull", bson.A{"$_id", id}))))
		}
	case bson.D:
		onInsert := document.Get[bson.D](change, "$setOnInsert")
		switch {
		case named || document.Has(change, "_id") || document.Has(onInsert, "_id") || document.Has(document.Get[bson.D](change, "$set"), "_id"):
		case hasOperators(change):
			return document.With(change, "$setOnInsert", document.With(onInsert, "_id", id))
		default:
			return document.With(change, "_id", id)
		}
	}
	return s.Change
}
