package dialect

import (
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
)

// Unrepeatable holds the operators whose results depend on chance, real time or the server's history, and those that write
// where nothing looks.
var Unrepeatable = strings.Fields(`$rand $sample $sampleRate $where $function $accumulator $changeStream $out $merge $currentOp
	$collStats $indexStats $listSessions $listLocalSessions $planCacheStats $createUUID $createObjectId`)

// accumulating holds the stages that combine the values of several documents.
var accumulating = []string{"$group", "$bucket", "$bucketAuto", "$setWindowFields"}

// Unsupported names what a command uses that a test cannot have, or returns "".
func Unsupported(command bson.D) (what string) {
	switch {
	case document.Int(command, "tailable") != 0:
		return "a tailable cursor"
	case Name(command) == "create" || Name(command) == "collmod":
		for _, option := range []string{"capped", "viewOn", "timeseries", "clusteredIndex", "encryptedFields"} {
			if document.Has(command, option) && document.Text(document.Get[any](command, option)) != "false" {
				return "a collection with " + option
			}
		}
		if mentions(command, now) {
			return now + " in a validator"
		}
	}
	document.Walk(command, func(name string, value any) {
		text, _ := value.(string)
		stamp, isStamp := value.(bson.Timestamp)
		switch {
		case name == "$clusterTime":
		case slices.Contains(Unrepeatable, name):
			what = name
		case text == "$$CLUSTER_TIME":
			what = text
		case name == "$currentDate" && asksForTimestamp(value), isStamp && stamp.IsZero() && Batch(command) != "":
			what = "a BSON timestamp that the server sets"
		case slices.Contains(accumulating, name) && mentions(value, "$addToSet"):
			what = "the random order of $addToSet in " + name
		}
	})
	return what
}

func asksForTimestamp(currentDate any) (asks bool) {
	document.Walk(currentDate, func(name string, value any) { asks = asks || name == "$type" && value == "timestamp" })
	return asks
}

// Rewrite returns a command that uses a time in place of the server's clock, and in which the order of keys replaces that of hash tables.
func Rewrite(command bson.D, at bson.DateTime) bson.D {
	r := rewriter{at}
	return mapFields(command, func(name string, value any) any {
		switch {
		case name == command[0].Key:
			return value
		case name == "updates" || name == "deletes":
			return mapItems(value, func(item any) any { return mapValues(item, r.argument) })
		}
		return r.argument(name, value)
	})
}

func mapFields(doc bson.D, change func(name string, value any) any) bson.D {
	mapped := make(bson.D, len(doc))
	for i, e := range doc {
		mapped[i] = bson.E{Key: e.Key, Value: change(e.Key, e.Value)}
	}
	return mapped
}

// mapValues and mapItems leave a value of another type for the server to refuse.
func mapValues(value any, change func(name string, value any) any) any {
	if doc, ok := value.(bson.D); ok {
		return mapFields(doc, change)
	}
	return value
}

func mapItems(value any, change func(item any) any) any {
	items, ok := value.(bson.A)
	if !ok {
		return value
	}
	mapped := make(bson.A, len(items))
	for i, item := range items {
		mapped[i] = change(item)
	}
	return mapped
}

// rewriter follows the grammar, because outside an expression "$$NOW" is just a string.
type rewriter struct{ at bson.DateTime }

func (r rewriter) argument(name string, value any) any {
	switch name {
	case "filter", "query", "q":
		return r.filter(value)
	case "projection", "fields", "let":
		return r.expression(value)
	case "pipeline":
		return r.pipeline(value)
	case "update", "u":
		return r.update(value)
	}
	return value
}

func (r rewriter) filter(value any) any {
	return mapValues(value, func(name string, operand any) any {
		switch name {
		case "$expr":
			return r.expression(operand)
		case "$and", "$or", "$nor":
			return mapItems(operand, r.filter)
		}
		return operand
	})
}

func (r rewriter) expression(value any) any {
	if text, _ := value.(string); text == now {
		return document.Of("$literal", r.at)
	}
	return mapValues(mapItems(value, r.expression), func(name string, operand any) any {
		switch name {
		case "$literal":
			return operand
		case "$match", "restrictSearchWithMatch":
			return r.filter(operand)
		case "$lookup", "$unionWith":
			return mapValues(operand, r.argument)
		case "$facet":
			return mapValues(operand, func(_ string, stages any) any { return r.pipeline(stages) })
		}
		return r.expression(operand)
	})
}

func (r rewriter) pipeline(value any) any {
	stages, ok := value.(bson.A)
	if !ok {
		return value
	}
	rewritten, hasGroups := bson.A{}, false
	for _, stage := range stages {
		doc, _ := stage.(bson.D)
		if sort := document.Get[bson.D](doc, "$sort"); hasGroups && len(sort) > 0 && !document.Has(sort, "_id") {
			stage = document.With(doc, "$sort", document.With(sort, "_id", 1)) // The server drops a sort that another follows.
		}
		rewritten = append(rewritten, r.expression(stage))
		// These stages keep their results in a hash table, whose seed differs between processes.
		switch found := document.Get[string](document.Get[bson.D](doc, "$graphLookup"), "as"); {
		case document.Has(doc, "$group"):
			rewritten, hasGroups = append(rewritten, document.Of("$sort", document.Of("_id", 1))), true
		case document.Has(doc, "$sortByCount"):
			rewritten, hasGroups = append(rewritten, document.Of("$sort", document.Of("count", -1, "_id", 1))), true
		case found != "":
			sorted := document.Of("$sortArray", document.Of("input", "$"+found, "sortBy", document.Of("_id", 1)))
			rewritten = append(rewritten, document.Of("$set", document.Of(found, sorted)))
		}
	}
	return rewritten
}

func (r rewriter) update(value any) any {
	operators, _ := value.(bson.D)
	dates := document.Get[bson.D](operators, "$currentDate")
	if len(dates) == 0 {
		return r.pipeline(value)
	}
	set := slices.Concat(document.Get[bson.D](operators, "$set"), mapFields(dates, func(string, any) any { return r.at }))
	return document.With(document.Without(operators, "$currentDate"), "$set", set)
}
