//go:build mongodb

package mongotest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const upsert = `'update': 'u', 'updates': [{'q': {%s}, 'u': {'$inc': {'n': 1}}, 'upsert': true%s}]`

func TestUniqueIndexCoversOnlySomeUpserts(t *testing.T) {
	const partial, anyCase = `, 'partialFilterExpression': {'paid': true}`, `, 'collation': {'locale': 'en', 'strength': 2}`
	races := func(index, filter, options string) bool {
		return converse(t, nil, []step{
			{`'createIndexes': 'u', 'indexes': [{'key': {'seat': 1}, 'name': 's', 'unique': true` + index + `}]`, "ok @0"},
			{fmt.Sprintf(upsert, `'seat': 'a'`+filter, options), "1 @0"},
		}).Requests[1].Compound
	}
	require.True(t, races(partial, "", ""))
	require.False(t, races(partial, `, 'paid': true`, ""))
	require.True(t, races("", "", anyCase))
	require.False(t, races(anyCase, "", anyCase))
}

func TestUpsertsCollideUnlessTheirFilterIsTheKey(t *testing.T) {
	for filter, want := range map[string]string{
		`'_id': 1`: "", `'_id': 1, 'n': {'$lt': 9}`: "duplicate key", `'_id': 1, 'a': 1`: "duplicate key",
	} {
		command := fmt.Sprintf(upsert, filter, "")
		wiretest.RequireListed(t, want, converse(t, nil, []step{{"500ms"}, {command, "1 @0"}}, []step{{command, "1 @1"}}))
	}
}

func TestUpsertsCollideUnderTwoCollations(t *testing.T) {
	const anyCase = `, 'collation': {'locale': 'en', 'strength': 2}`
	const index = `'createIndexes': 'u', 'indexes': [{'key': {'seat': 1}, 'name': 's', 'unique': true%s}]`
	for _, c := range []struct{ definition, filter, options, want string }{
		{fmt.Sprintf(index, ""), `'seat': 'a'`, "", ""},
		{fmt.Sprintf(index, anyCase), `'seat': 'a'`, anyCase, ""},
		{fmt.Sprintf(index, anyCase), `'seat': 'a'`, "", "duplicate key"},
		{fmt.Sprintf(index, ""), `'seat': ['a', 'b']`, "", "duplicate key"},
		{`'create': 'u'` + anyCase, `'_id': 'a'`, "", "duplicate key"},
	} {
		command := fmt.Sprintf(upsert, c.filter, c.options)
		wiretest.RequireListed(t, c.want, converse(t, nil, []step{{c.definition, "ok @0"}, {"500ms"}, {command, "1 @0"}}, []step{{command, "1 @1"}}))
	}
}

// A transaction moves a value from the second document to the first, or leaves it there, while a write for that value waits.
func TestWriteThatFindsAnotherDocumentAfterAWaitIsNamed(t *testing.T) {
	const set = `'update': 'c', 'updates': [{'q': {%s}, 'u': {'$set': {%s}}}]`
	for id, want := range map[int]string{1: "finds another document", 2: ""} {
		log := converse(t, nil, []step{
			{fmt.Sprintf(set, `'_id': 2`, `'n': 7`), "1 @0"},
			{fmt.Sprintf(set, `'_id': 2`, `'n': 0`) + beginning(1), "1 @0"},
			{fmt.Sprintf(set, fmt.Sprint(`'_id': `, id), `'n': 7`) + inTransaction(1), "1 @0"},
			{"5s"}, {commit + inTransaction(1), "ok @5"},
		}, []step{{fmt.Sprintf(set, `'n': 7`, `'paid': true`), "1 @5"}})
		wiretest.RequireListed(t, want, wiretest.Without("single write", log))
	}
}

func TestWhatARealServerDoesLessExactlyIsNamed(t *testing.T) {
	const group, groups = `'aggregate': 'c', 'cursor': {}, 'pipeline': [{'$group': {'_id': '$_id'}}%s]`, "[{_id: 1}, {_id: 2}] @1"
	const other = `'update': 'c', 'updates': [{'q': {'_id': 2}, 'u': {'$inc': {'n': 1}}}]`
	const majority = `, 'readConcern': {'level': 'majority'}`
	const scan = `'distinct': 'c', 'key': 'n'`
	const union = `'aggregate': 'absent', 'cursor': {}, 'pipeline': [{'$unionWith': 'c'}, {'$count': 'n'}]`
	for _, c := range []struct {
		want  string
		steps []step
	}{
		{"middle of a read", []step{{scan, "ok @1"}}},
		{"middle of a read", []step{{union, "[{n: 2}] @1"}}},
		{"", []step{{strings.Replace(union, "'c'", "'unused'", 1), "[] @1"}}},
		{"", []step{{readN, "[{n: 1}] @1"}, {scan + beginning(1), "ok @1"}}},
		{"$group", []step{{fmt.Sprintf(group, "") + beginning(1), groups}}},
		{"", []step{{fmt.Sprintf(group, `, {'$sort': {'_id': 1}}`) + beginning(1), groups}}},
		{"$group", []step{{fmt.Sprintf(group, `, {'$sort': {'tied': 1}}`) + beginning(1), groups}}},
		{"$group", []step{{fmt.Sprintf(group, `, {'$sort': {'tied': 1}}, {'$limit': 1}`) + beginning(1), "[{_id: 1}] @1"}}},
		{"", []step{{fmt.Sprintf(group, `, {'$sort': {'tied': 1, '_id': -1}}, {'$limit': 1}`) + beginning(1), "[{_id: 2}] @1"}}},
		{"", []step{{fmt.Sprintf(group, `, {'$count': 'n'}`) + beginning(1), "[{n: 2}] @1"}}},
		{"after 60 s", []step{{other + beginning(1), "1 @1"}, {"70s"}, {commit + inTransaction(1), "error 251 @71"}}},
		{"", []step{{other + beginning(1), "1 @1"}, {"95s"}, {commit + inTransaction(1), "error 251 @96"}}},
		{"single write", []step{{increment + beginning(1), "1 @1"}}},
		{"", []step{{increment, "1 @1"}}},
		{"estimated", []step{{`'count': 'absent'`, "0 @1"}}},
		{"", []step{{`'count': 'absent', 'query': {'n': 1}`, "0 @1"}}},
		{"maxTimeMS", []step{{increment + `, 'maxTimeMS': 500`, "1 @1"}}},
		{"", []step{{readN + `, 'maxTimeMS': 500`, "[{n: 1}] @1"}}},
		{"after a local read", []step{{readN, "[{n: 1}] @1"}, {readN + majority, "[{n: 1}] @1"}}},
		{"", []step{{readN, "[{n: 1}] @1"}, {increment, "1 @1"}, {readN + majority, "[{n: 2}] @1"}}},
		{"dropped", []step{{`'drop': 'c'`, "ok @1"}}},
		{"", []step{{`'drop': 'absent'`, "ok @1"}}},
	} {
		wiretest.RequireListed(t, c.want, converse(t, nil, []step{{increment, "1 @0"}}, c.steps))
	}
}

// With 20 documents, the order of a hash table is that of their keys once in 20! runs.
func TestOrderOfAHashTableReachesNoRun(t *testing.T) {
	var docs, ids []string
	for i := range 20 {
		docs, ids = append(docs, fmt.Sprintf("{'_id': %d, 'team': 'a'}", i)), append(ids, fmt.Sprint(i))
	}
	insert := step{`'insert': 'people', 'documents': [` + strings.Join(docs, ", ") + `]`, "20 @0"}
	for want, stages := range map[string]string{
		"$group": `{'$group': {'_id': '$_id', 'n': {'$sum': 1}}}, {'$sort': {'n': 1}}, {'$group': {'_id': null, 'ids': {'$push': '$_id'}}},
			{'$unset': '_id'}`,
		"$graphLookup": `{'$limit': 1}, {'$graphLookup': {'from': 'people', 'startWith': '$team', 'connectFromField': 'none',
			'connectToField': 'team', 'as': 'found'}}, {'$project': {'_id': 0, 'ids': '$found._id'}}`,
	} {
		query := step{`'aggregate': 'people', 'cursor': {}, 'pipeline': [` + stages + `]` + beginning(1),
			"[{ids: [" + strings.Join(ids, ", ") + "]}] @1"}
		log := converse(t, nil, []step{insert}, []step{query})
		wiretest.RequireListed(t, want, wiretest.Without("insertMany", wiretest.Without("halfway", log)))
	}
}

// MongoDB 8.0 can miss a document that a rival moves within such a range, as from the state "running" to "queued".
func TestQueryForOneDocumentInARangeOfAnIndexIsListed(t *testing.T) {
	const index = `'createIndexes': 'c', 'indexes': [{'key': {'batch': 1, 'n': 1}, 'name': 'state'}]`
	for filter, want := range map[string]string{
		`'batch': 7, 'n': {'$in': [0, 2]}`: "middle of a read", `'$or': [{'batch': 7}, {'batch': 8}]`: "middle of a read",
		`'batch': 7, 'n': 0`: "", `'batch': 7, '_id': 1`: "", `'other': {'$gt': 7}`: "",
	} {
		find := step{`'find': 'c', 'limit': 1, 'singleBatch': true, 'filter': {` + filter + `}`, "[] @1"}
		wiretest.RequireListed(t, want, converse(t, nil, []step{{index, "ok @0"}, {increment, "1 @0"}}, []step{find}))
	}
}

// Among 60,000 documents, MongoDB 8.0 misses it within a few hundred such moves, although each is a transaction.
func TestSearchForAFlagThatARivalMovesIsListed(t *testing.T) {
	set := func(id int, value bool) step {
		return step{fmt.Sprintf(`'update': 'c', 'updates': [{'q': {'_id': %d}, 'u': {'$set': {'current': %v}}}]`, id, value), "1 @0"}
	}
	const find = `'count': 'c', 'limit': 1, 'query': {%s'current': true}`
	for _, c := range []struct {
		rival        []step
		filter, want string
	}{
		{[]step{set(1, true), set(1, false), set(2, true)}, "", "middle of a read"},
		{[]step{set(1, true), set(1, false), set(2, true)}, `'_id': 2, `, ""},
		{[]step{set(2, true)}, "", ""},
	} {
		wiretest.RequireListed(t, c.want, converse(t, nil, c.rival, []step{{fmt.Sprintf(find, c.filter), "1 @1"}}))
	}
}

func TestUpdateAfterAPartialLookupIsListed(t *testing.T) {
	const join = `'aggregate': 'u', 'cursor': {}, 'pipeline': [
		{'$lookup': {'from': 'c', 'pipeline': [{'$match': {'_id': 2}}], 'as': 'c'}}%s]`
	for read, want := range map[step]string{
		{fmt.Sprintf(join, `, {'$project': {'_id': 0, 'c.n': 1}}`), "[{c: [{n: 0}]}] @0"}: "unseen read",
		{fmt.Sprintf(join, `, {'$project': {'c.n': 1}}`), "[{_id: 1, c: [{n: 0}]}] @0"}:   "unseen read",
		{fmt.Sprintf(join, ""), "[{_id: 1, n: 1, c: [{_id: 2, n: 0}]}] @0"}:               "",
	} {
		wiretest.RequireListed(t, want, converse(t, nil, []step{{fmt.Sprintf(upsert, `'_id': 1`, ""), "1 @0"}, read, {increment, "1 @0"}}))
	}
}

func TestCursorEndsWithItsIdleSession(t *testing.T) {
	const more = `'getMore': {'$numberLong': '1'}, 'collection': 'c'`
	open := step{`'find': 'c', 'projection': {'_id': 1}, 'batchSize': 1, 'noCursorTimeout': true`, "[{_id: 1}] @0"}
	converse(t, nil, []step{open, {"40m"}, {more, "error 43 @2400"}})
	converse(t, nil, []step{open, {"20m"}, {readN, "[{n: 0}] @1200"}, {"20m"}, {more, "[{_id: 2}] @2400"}})
}

func TestInsertsMayCommitOutOfOrder(t *testing.T) {
	insert := func(id int) step {
		return step{fmt.Sprintf(`'insert': 'u', 'documents': [{'_id': %d}]`, id), fmt.Sprint("1 @", id)}
	}
	first := func(filter string) step { return step{`'find': 'u', 'limit': 1, 'filter': ` + filter, "[{_id: 0}] @1"} }
	for _, c := range []struct {
		want  string
		steps []step
	}{
		{"out of order", []step{insert(1), first(`{}`)}},
		{"out of order", []step{first(`{'_id': {'$gt': -1}}`)}},
		{"", []step{first(`{}`)}},
		{"", []step{insert(1), first(`{'_id': 0}`)}},
		{"", []step{insert(1), {`'count': 'u', 'query': {'a': null}`, "2 @1"}}},
	} {
		wiretest.RequireListed(t, c.want, converse(t, nil, []step{insert(0)}, c.steps))
	}
}

func TestVersionInWholeSecondsIsNamed(t *testing.T) {
	const update = `'update': 'c', 'updates': [{'q': {'_id': 1, 'n': 0}, 'u': {'$set': {'n': %d}}}]`
	second := int64(protocol.Epoch / time.Second)
	for _, c := range []struct {
		want, pause, reply string
		version            int64
	}{
		{"as the version", "1300ms", "1 @1", second + 1},
		{"", "1300ms", "1 @1", second*1000 + 1300},
		{"", "0s", "1 @0", second * 1000}, // The clock is at a full second.
	} {
		wiretest.RequireListed(t, c.want, converse(t, nil, []step{{c.pause}, {fmt.Sprintf(update, c.version), c.reply}}))
	}
}

func TestUpsertThatReliesOnAnExpiringDocumentIsNamed(t *testing.T) {
	const update = `'update': 'u', 'updates': [{'q': {'_id': 1}, 'u': {'$inc': {'n': 1}%s}, 'upsert': true}]`
	const expiry = `, '$setOnInsert': {'at': {'$date': '2100-01-01T00:00:00Z'}}`
	for second, want := range map[string]bool{"": true, expiry: false} {
		_, named := wiretest.Omissions(converse(t, nil, []step{
			{`'createIndexes': 'u', 'indexes': [{'key': {'at': 1}, 'name': 'a', 'expireAfterSeconds': 9}]`, "ok @0"},
			{fmt.Sprintf(update, expiry), "1 @0"}, {fmt.Sprintf(update, second), "1 @0"},
		}))["a document that expires just before an upsert"]
		require.Equal(t, want, named)
	}
}

func TestVersionInMillisecondsIsNamed(t *testing.T) {
	const update = `'update': 'c', 'updates': [{'q': {'_id': 1%s}, 'u': {%s}}]`
	const old = `{'$date': '2025-01-01T00:00:00Z'}`
	for _, c := range []struct{ want, filter, change string }{
		{"milliseconds", "", `'$set': {'n': 1, 'at': {'$date': '2026-01-01T00:00:01.300Z'}}`},
		{"milliseconds", "", `'$set': {'n': 1, 'at': 1767225601300}`},
		{"milliseconds", "", `'$set': {'n': 1}, '$currentDate': {'at': true}`},
		{"", `, 'n': 0`, `'$set': {'n': 1}, '$currentDate': {'at': true}`},
		{"", "", `'$set': {'n': 1, 'at': 1767225601300000}`},
		{"", "", `'$currentDate': {'at': true}`},
	} {
		wiretest.RequireListed(t, c.want, converse(t, nil, []step{
			{fmt.Sprintf(update, "", `'$set': {'at': `+old+`}`), "1 @0"}, {"1300ms"},
			{fmt.Sprintf(update, `, 'at': `+old+c.filter, c.change), "1 @1"},
		}))
	}
}

func TestNumberThatRanksAsTextIsNamed(t *testing.T) {
	const update, find = `'update': 'u', 'updates': [{'q': {%s}, 'u': {'%s': {'k': '9'}}}]`, `'find': 'u', 'projection': {'_id': 1}, `
	for s, want := range map[step]string{
		{fmt.Sprintf(update, `'k': {'$lt': '9'}`, "$set"), "1 @0"}:                                            "lengths",
		{fmt.Sprintf(update, `'k': '8', 'n': {'$lt': 9}`, "$set"), "1 @0"}:                                    "",
		{fmt.Sprintf(update, `'$expr': {'$lt': ['$k', '9']}`, "$set"), "1 @0"}:                                "lengths",
		{fmt.Sprintf(update, `'$expr': {'$lt': [{'$toInt': '$k'}, 9]}`, "$set"), "1 @0"}:                      "",
		{fmt.Sprintf(update, "", "$max"), "1 @0"}:                                                             "lengths",
		{find + `'sort': {'k': -1}`, "[{_id: 1}] @0"}:                                                         "lengths",
		{find + `'sort': {'k': -1}, 'collation': {'locale': 'en', 'numericOrdering': true}`, "[{_id: 1}] @0"}: "",
	} {
		wiretest.RequireListed(t, want, converse(t, nil, []step{{`'insert': 'u', 'documents': [{'_id': 1, 'k': '8', 'n': 8}]`, "1 @0"}, s}))
	}
}

func TestFenceUnderATTLIndexIsNamed(t *testing.T) {
	const expiry = `'at': {'$date': '2100-01-01T00:00:00Z'}`
	for update, want := range map[string]bool{
		`'q': {'_id': 1, 'k': {'$lt': 9}}, 'u': {'$set': {'k': 9, ` + expiry + `}}`: true,
		`'q': {'_id': 1}, 'u': {'$max': {'k': 9}, '$set': {` + expiry + `}}`:        true,
		`'q': {'_id': 1, 'k': {'$lt': 9}}, 'u': {'$set': {'k': 9}}`:                 false,
		`'q': {'_id': 1}, 'u': {'$set': {'k': 9, ` + expiry + `}}`:                  false,
	} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			db := connect(p)
			db.send(`'createIndexes': 'u', 'indexes': [{'key': {'at': 1}, 'name': 'a', 'expireAfterSeconds': 9}]`)
			p.Log("lock: acquire job")
			p.Log("lock: acquired job")
			db.send(`'update': 'u', 'updates': [{%s, 'upsert': true}]`, update)
		})}
		_, log := simulate(t, targetOf(job, schema), runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
		_, named := wiretest.Omissions(log)[declared.ExpiringFence]
		require.Equal(t, want, named, update)
	}
}

func TestDateThatDiffersFromTheProgramsCopyIsInconclusive(t *testing.T) {
	for precision, loses := range map[time.Duration]bool{time.Microsecond: true, time.Millisecond: false} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			db, own := connect(p), p.Wall().Truncate(precision)
			db.send(`'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': {'$set': {'at': `+asDate+`}}}]`, own.Milliseconds())
			found := document.Get[bson.D](db.send(`'findAndModify': 'c', 'query': {'_id': 1}, 'update': {'$inc': {'k': 1}}`), "value")
			if time.Duration(document.Get[bson.DateTime](found, "at"))*time.Millisecond == own {
				db.send("%s", increment)
			}
		})}
		r := test(t, targetOf(job, schema), explore.Options{Profile: "pauses", Budget: 1})
		require.Equal(t, loses, strings.Contains(fmt.Sprint(r.NotTested), "times with microseconds"), "%v", r.NotTested)
	}
}

func TestOrderThatHoldsOnlyInARunIsListed(t *testing.T) {
	const (
		page, newest = `'find': 'c', 'limit': 20, 'sort': `, `'find': 'u', 'limit': 1, 'sort': `
		post         = `'insert': 'u', 'documents': [{'at': {'$date': '2026-01-01T00:00:00.250Z'}, 'seq': 1}]`
		index        = `'createIndexes': 'c', 'indexes': [{'key': {'n': 1}, 'name': 'n'}]`
		open         = `'insert': 'u', 'documents': [{'open': true}]`
		findOpen     = `'find': 'u', 'filter': {'open': true}`
		fence        = `'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': {'%s': {'fence': %s}}}]`
		below        = `'find': 'c', 'filter': {'n': {'$lt': %d}}`
	)
	for _, c := range []struct {
		want  string
		steps []string
	}{
		{"pages", []string{page + `{'tier': 1}`, increment}},
		{"", []string{page + `{'tier': 1, '_id': 1}`, increment}},
		{"", []string{page + `{'tier': 1}, 'filter': {'n': 0}`, increment}},
		{"returns again", []string{index, fmt.Sprintf(below, 9), increment}},
		{"", []string{index, fmt.Sprintf(below, 1), increment}},
		{"", []string{fmt.Sprintf(below, 9), increment}},
		{"own loop", []string{open, open, findOpen, open, open}},
		{"", []string{open, open, findOpen + `, 'limit': 50`, open, open}},
		{"", []string{open, open, findOpen, open, `'insert': 'u', 'documents': [{'open': false}]`}},
		{"ObjectIds", []string{newest + `{'_id': -1}`, post}},
		{"ObjectIds", []string{post, `'find': 'u', 'filter': {'_id': {'$gt': {'$oid': '000000000000000000000000'}}}`}},
		{"UUIDs", []string{fmt.Sprintf(fence, "$max", `{'$oid': '6955b907c7fae3b491dd26ee'}`)}},
		{"UUIDs", []string{fmt.Sprintf(fence, "$max", `'6955b907c7fae3b491dd26ee'`)}},
		{"", []string{fmt.Sprintf(fence, "$set", `'6955b907c7fae3b491dd26ee'`)}},
		{"as a whole", []string{`'find': 'u', 'filter': {'_id': {'tenant': 'a', 'job': 'b'}}`}},
		{"as a whole", []string{`'insert': 'u', 'documents': [{'_id': {'tenant': 'a', 'job': 'b'}}]`}},
		{"", []string{`'insert': 'u', 'documents': [{'by': {'tenant': 'a', 'job': 'b'}}]`, `'find': 'u', 'filter': {'by.job': 'b'}`}},
		{"tie", []string{newest + `{'at': -1}`, post}},
		{"", []string{newest + `{'seq': -1}`, post}},
		{"as the key", []string{`'insert': 'u', 'documents': [{'_id': 1767225600250}]`}},
		{"", []string{`'insert': 'u', 'documents': [{'_id': 1767229600250}]`}},
	} {
		t.Run(c.want, func(t *testing.T) {
			job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
				db := connect(p)
				p.Log("lock: acquire job")
				p.Log("lock: acquired job")
				for _, command := range c.steps {
					db.send("%s", command)
				}
			})}
			_, log := simulate(t, targetOf(job, schema), runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
			wiretest.RequireListed(t, c.want, log)
		})
	}
}

func TestConflictOverANewCollectionIsListed(t *testing.T) {
	for _, c := range []struct{ want, collection, outcome string }{{"already exists", "u", "error 112 @2"}, {"", "c", "ok @2"}} {
		insert := `'insert': '` + c.collection + `', 'documents': [{}]`
		slow := []step{{insert + beginning(1), "1 @0"}, {"2s"}, {commit + inTransaction(1), c.outcome}}
		quick := []step{{insert + beginning(2), "1 @1"}, {commit + inTransaction(2), "ok @1"}}
		wiretest.RequireListed(t, c.want, converse(t, nil, slow, quick))
	}
}

func TestLeaseByTheCalendarIsListed(t *testing.T) {
	for age, want := range map[string]string{
		`'$dateDiff': {'startDate': '$at', 'endDate': '$$NOW', 'unit': 'minute'}`:      "calendar",
		`'$subtract': [{'$hour': '$$NOW'}, {'$hour': '$at'}]`:                          "calendar",
		`'$dateDiff': {'startDate': '$at', 'endDate': '$$NOW', 'unit': 'millisecond'}`: "",
		`'$subtract': ['$$NOW', '$at']`:                                                "",
	} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			connect(p).send(`'update': 'turns', 'updates': [{'q': {'_id': 7, '$or': [{'at': null}, {'$expr': {'$gte': [{%s}, 1]}}]},
				'u': {'$set': {'owner': 'me'}, '$currentDate': {'at': true}}}]`, age)
		})}
		job.Lock, job.Unmarked = evidence.Patterns{"lease:shop.turns/*"}, true
		_, log := simulate(t, targetOf(job, schema), runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, 0)
		t.Run(want, func(t *testing.T) { wiretest.RequireListed(t, want, log) })
	}
}

func TestServerTimeAsTheVersionOfACopyIsListed(t *testing.T) {
	const stamp = `'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': [{'$set': {'at': '$$NOW'}}]}]`
	const date = `{'$date': '2026-01-01T00:00:00.001Z'}`
	const publish = `'update': 'c', 'updates': [{'q': {'_id': 2%s}, 'u': {'$set': {'at': ` + date + `}}}]`
	for condition, want := range map[string]string{`, 'at': {'$not': {'$gte': ` + date + `}}`: "version of a copy", "": ""} {
		wiretest.RequireListed(t, want, converse(t, nil, []step{{stamp, "1 @0"}, {fmt.Sprintf(publish, condition), "1 @0"}}))
	}
}

// Error 50 is MaxTimeMSExpired.
func TestCommandWithALimitCanBeMadeToExceedIt(t *testing.T) {
	const limited = readN + `, 'maxTimeMS': 500`
	log := converse(t, []string{"at 1s error-reply mongodb>c1 1ms timeout"},
		[]step{{readN, "[{n: 0}] @0"}, {limited, "[{n: 0}] @0"}, {"2s"}, {limited, "error 50 @2"}})
	require.Empty(t, log.Requests[0].Errors)
	require.Equal(t, []fault.Mode{fault.Timeout}, log.Requests[1].Errors)
}
