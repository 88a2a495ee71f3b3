package dialect

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
)

func parse(t *testing.T, fields string) (command bson.D) {
	require.NoError(t, bson.UnmarshalExtJSON([]byte("{"+strings.ReplaceAll(fields, "'", `"`)+"}"), false, &command))
	return command
}

func TestTokens(t *testing.T) {
	for command, want := range map[string]string{
		`'find': 'c', 'filter': {'b': 1, 'a': {'$ne': 2}}`:                    "select * from d.c where a ! = ? and b = ?",
		`'find': 'c', 'projection': {'box': 1, '_id': 0}`:                     "select box box.n from d.c",
		`'find': 'c', 'projection': {'box': 0}`:                               "select * from d.c",
		`'aggregate': 'c', 'pipeline': [{'$group': {'_id': '$a'}}]`:           "select sum ( a ) from d.c",
		`'delete': 'c', 'deletes': [{'q': {'items.id': 1}}]`:                  "delete from d.c where items.id items.0.id = ?",
		`'update': 'c', 'updates': [{'u': {'$inc': {'from': 1}}}]`:            "update d.c set `from` = `from` + ?",
		`'update': 'c', 'updates': [{'u': {'$currentDate': {'a': true}}}]`:    "update d.c set a = now",
		`'find': 'c', 'filter': {'$or': [{'a': {'$lt': 1}}, {'b': null}]}`:    "select * from d.c where a < ? and b = ?",
		`'find': 'c', 'filter': {'$expr': {'$gt': ['$$NOW', '$a']}}`:          "select * from d.c where now a > ?",
		`'findAndModify': 'c', 'update': [{'$set': {'a': {'$add': ['$a']}}}]`: "update d.c set a = a + ? returning *",
	} {
		s := Statements(parse(t, command+`, '$db': 'd'`))[0]
		require.Equal(t, want, s.Tokens([]string{"box.n", "items.0.id"}).String(), command)
	}
}

// The manual says where $$NOW is a variable: in expressions, and so in a filter only within $expr.
func TestRewrite(t *testing.T) {
	const date = `{'$date': '1970-01-01T00:00:05Z'}`
	// In these, CLOCK stands for a use of the variable.
	for _, command := range []string{
		`'insert': 'c', 'documents': [{'a': '$$NOW'}]`,
		`'find': 'c', 'filter': {'a': '$$NOW'}, 'projection': {'a': CLOCK}`,
		`'findAndModify': 'c', 'update': {'$set': {'a': '$$NOW'}}`,
		`'aggregate': 'c', 'pipeline': [{'$match': {'a': '$$NOW', '$expr': CLOCK}}]`,
		`'findAndModify': 'c', 'update': [{'$set': {'a': {'$literal': '$$NOW'}, 'pipeline': CLOCK, 'b': [CLOCK]}}]`,
		`'delete': 'c', 'deletes': [{'q': {'$or': [{'$expr': CLOCK}]}}]`,
	} {
		requireRewrite(t, strings.ReplaceAll(command, "CLOCK", `'$$NOW'`), strings.ReplaceAll(command, "CLOCK", `{'$literal': `+date+`}`))
	}
	requireRewrite(t, `'findAndModify': 'c', 'update': {'$currentDate': {'a': true}, '$set': {'b': 1}}`,
		`'findAndModify': 'c', 'update': {'$set': {'b': 1, 'a': `+date+`}}`)
	requireRewrite(t, `'aggregate': 'c', 'pipeline': [{'$group': {'_id': 1}}]`,
		`'aggregate': 'c', 'pipeline': [{'$group': {'_id': 1}}, {'$sort': {'_id': 1}}]`)
	requireRewrite(t, `'aggregate': 'c', 'pipeline': [{'$sort': {'n': 1}}, {'$group': {'_id': 1}}, {'$sort': {'n': -1}}]`,
		`'aggregate': 'c', 'pipeline': [{'$sort': {'n': 1}}, {'$group': {'_id': 1}}, {'$sort': {'_id': 1}}, {'$sort': {'n': -1, '_id': 1}}]`)
}

// The manual of $sort: documents with equal values may come in any order, unless a unique field is a part of the sort.
func TestOnlyTheLastSortOrdersGroups(t *testing.T) {
	const group, byID, byTotal = `{'$group': {'_id': '$a'}}`, `{'$sort': {'_id': 1}}`, `{'$sort': {'total': 1}}`
	for stages, want := range map[string]bool{
		group + "," + byID + "," + byTotal: true, group + "," + byTotal + "," + byID: false, byTotal: false,
	} {
		require.Equal(t, want, Statements(parse(t, `'aggregate': 'c', 'pipeline': [`+stages+`]`))[0].ShowsOrderOfGroups(2), stages)
	}
}

func requireRewrite(t *testing.T, command, want string) {
	require.Equal(t, document.Text(parse(t, want)), document.Text(Rewrite(parse(t, command), 5000)))
}

func TestUnsupported(t *testing.T) {
	for command, want := range map[string]string{
		`'create': 'c', 'capped': false`:                               "",
		`'create': 'c', 'capped': true`:                                "a collection with capped",
		`'create': 'c', 'validator': {'$expr': '$$NOW'}`:               "$$NOW in a validator",
		`'find': 'c', 'tailable': true`:                                "a tailable cursor",
		`'aggregate': 'c', 'pipeline': [{'$changeStream': {}}]`:        "$changeStream",
		`'findAndModify': 'c', 'update': [{'$set': '$$CLUSTER_TIME'}]`: "$$CLUSTER_TIME",

		`'findAndModify': 'c', 'update': {'$currentDate': {'timestamp': true}}`:            "",
		`'findAndModify': 'c', 'update': {'$currentDate': {'at': {'$type': 'timestamp'}}}`: "a BSON timestamp that the server sets",
		`'aggregate': 'c', 'pipeline': [{'$bucket': {'output': {'a': {'$addToSet': 1}}}}]`: "the random order of $addToSet in $bucket",
	} {
		require.Equal(t, want, Unsupported(parse(t, command)), command)
	}
}
