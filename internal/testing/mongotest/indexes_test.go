//go:build mongodb

package mongotest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

const asDate, asNumber = "{'$date': {'$numberLong': '%d'}}", "%d"

// testUpsertedLease tests a lease that a TTL index ends, with a format for its time, and unique indexes on some fields.
func testUpsertedLease(t *testing.T, timeFormat string, unique ...string) testreport.Result {
	indexes := `{"key": {"since": 1}, "name": "since", "expireAfterSeconds": 7}`
	for _, field := range unique {
		indexes += fmt.Sprintf(`, {"key": {%q: 1}, "name": %[1]q, "unique": true}`, field)
	}
	job := guesttest.Program(func(p *guesttest.Process) {
		db := connect(p)
		reply := db.send("'update': 'l', 'updates': [{'q': {'name': 'job'}, 'u': {'$setOnInsert': {'by': '%s', 'since': %s}}, 'upsert': true}]",
			p.Name(), fmt.Sprintf(timeFormat, p.Wall().Milliseconds()))
		if document.Has(reply, "upserted") {
			p.Sleep(time.Second)
			db.send("'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': {'$inc': {'n': 1}}}]")
			db.send("'delete': 'l', 'deletes': [{'q': {'name': 'job', 'by': '%s'}, 'limit': 1}]", p.Name())
		}
	})
	target := targetOf(process.Program{Path: "job", Runtime: job}, schema+"\n"+`{"createIndexes": "l", "$db": "shop", "indexes": [`+indexes+`]}`)
	r := test(t, target, explore.Options{Profile: experiment.Pauses, FailFast: true})
	require.Equal(t, []string{"lease:shop.l/job"}, r.Lock.Keys, simruntest.Describe(r))
	return r
}

func TestIndexesOfALease(t *testing.T) {
	simruntest.RequireTwin(t, testUpsertedLease(t, asDate, "by", "name"))

	withoutUniqueIndex := testUpsertedLease(t, asDate)
	require.Equal(t, testreport.Inconclusive, withoutUniqueIndex.Status)
	require.Contains(t, simruntest.Describe(withoutUniqueIndex), "races within one statement")

	require.NotEqual(t, withoutUniqueIndex.Lock.TTL, testUpsertedLease(t, asNumber, "name").Lock.TTL, "only a date expires")
}

// A set-up leaves its definitions as such a schema.
func TestOptionOfAnIndexCountsWhenItsCollectionIsUsed(t *testing.T) {
	const index = `{"createIndexes": "l", "$db": "shop", "indexes": [{"key": {"a": 1}, "name": "a", "prepareUnique": true}]}`
	for _, collection := range []string{"c", "l"} {
		job := guesttest.Program(func(p *guesttest.Process) { connect(p).send("'insert': '%s', 'documents': [{'_id': 9}]", collection) })
		r := test(t, targetOf(process.Program{Path: "job", Runtime: job}, schema+"\n"+index), explore.Options{Budget: 1})
		require.Equal(t, collection == "l", strings.Contains(fmt.Sprint(r.NotTested), "indexes.prepareUnique"))
	}
}

const uniqueEmail = `{"createIndexes": "users", "$db": "shop", "indexes": [{"key": {"email": 1}, "name": "email_1", "unique": true}]}`

func TestUniqueIndexThatIsNotAwaitedIsNamed(t *testing.T) {
	const insert = "'insert': 'users', 'documents': [{'email': 'ada'}]"
	const update = "'update': 'users', 'updates': [{'q': {'_id': 1}, 'u': {'$inc': {'%s': 1}}}]"
	const user = `{"insert": "users", "$db": "shop", "documents": [{"_id": 1}]}`
	isNamed := func(schema, write string, awaits bool) bool {
		job := guesttest.Program(func(p *guesttest.Process) {
			builder := connect(p)
			builder.post("'createIndexes': 'users', 'indexes': [{'key': {'email': 1}, 'name': 'email_1', 'unique': true}]")
			if awaits {
				builder.receive()
			}
			p.Sleep(time.Second)
			connect(p).send("%s", write)
		})
		r := test(t, targetOf(process.Program{Path: "job", Runtime: job}, schema), explore.Options{Profile: experiment.Everyday})
		simruntest.RequireTwin(t, r)
		return strings.Contains(fmt.Sprint(r.Faults), "unique indexes exist before the first insert")
	}
	require.True(t, isNamed("", insert, false))
	require.False(t, isNamed("", insert, true))
	require.False(t, isNamed(uniqueEmail, insert, false))
	require.True(t, isNamed(user, fmt.Sprintf(update, "email"), false))
	require.False(t, isNamed(user, fmt.Sprintf(update, "logins"), false))
}

func TestMongooseDoesNotAwaitItsIndexes(t *testing.T) {
	pinned.Only(t)
	program := load(t, "testdata/signup.js", process.Options{Requests: []string{guesttest.Request("POST /users")}})
	for env, isNamed := range map[string]bool{"AWAIT=": true, "AWAIT=1": false} {
		program.Env = []string{env}
		r := test(t, targetOf(program, ""), explore.Options{Profile: experiment.Everyday})
		simruntest.RequireTwin(t, r)
		require.Equal(t, isNamed, strings.Contains(simruntest.Describe(r), "before its unique index is built"), env)
	}
}

// The IDs from MongoDB 8.0 shared their first nine bytes and counted up, which the balances of medici rely on.
func TestIDsThatTheServerMakesRise(t *testing.T) {
	var ids []string
	job := guesttest.Program(func(p *guesttest.Process) {
		for range 8 {
			reply := connect(p).send("'update': 'l', 'updates': [{'q': {'n': %d}, 'u': {'$set': {'a': 1}}, 'upsert': true}]", len(ids))
			ids = append(ids, document.Text(document.Get[any](document.List(reply, "upserted")[0], "_id")))
		}
	})
	program := process.Program{Path: "job", Runtime: job, Options: process.Options{Protocol: []string{"mongodb-rising-ids"}}}
	simulate(t, targetOf(program, schema), runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
	require.Len(t, ids, 8)
	require.IsIncreasing(t, ids)
}
