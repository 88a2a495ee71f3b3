//go:build mongodb

package mongotest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

// The expected replies and error codes are those of MongoDB's manual.

const (
	increment = `'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': {'$inc': {'n': 1}}}]`
	readN     = `'find': 'c', 'filter': {'_id': 1}, 'projection': {'_id': 0, 'n': 1}`
	commit    = `'commitTransaction': 1, '$db': 'admin'`
)

// retryable and inTransaction return the fields that put a command into the first write or transaction of a session.
func retryable(session int) string {
	return fmt.Sprintf(`, 'lsid': {'id': {'$uuid': '00000000-0000-4000-8000-%012d'}}, 'txnNumber': {'$numberLong': '1'}`, session)
}

func inTransaction(session int) string { return retryable(session) + `, 'autocommit': false` }
func beginning(session int) string     { return inTransaction(session) + `, 'startTransaction': true` }

func writes(log *evidence.Log) (all []string) {
	for _, r := range log.Requests {
		for _, e := range r.Effects {
			if e.Kind == evidence.Write {
				all = append(all, fmt.Sprintf("%s %s %s=%s", r.Client, e.Key, e.Field, e.Value))
			}
		}
	}
	return all
}

func TestServerClockIsVirtual(t *testing.T) {
	const minutes = `{'$dateToString': {'date': '%s', 'format': '%%Y-%%m-%%d %%H:%%M'}}`
	converse(t, []string{"at 10m clock-step mongodb +1h"}, []step{
		{"5m"},
		{`'update': 'c', 'updates': [{'q': {'_id': 2}, 'u': {'$currentDate': {'at': true}, '$set': {'text': '$$NOW'}}}]`, "1 @300"},
		{"10m"},
		{`'find': 'c', 'filter': {'text': '$$NOW', '$expr': {'$lt': ['$at', '$$NOW']}}, 'projection': {'_id': 0, 'at': ` +
			fmt.Sprintf(minutes, "$at") + `, 'now': ` + fmt.Sprintf(minutes, "$$NOW") + `}`,
			`[{at: "2026-01-01 00:05", now: "2026-01-01 01:15"}] @900`},
	})
}

func TestTTLIndexFollowsVirtualTime(t *testing.T) {
	const count = `'count': 'c'`
	log := converse(t, nil, []step{
		{`'createIndexes': 'c', 'indexes': [{'key': {'at': 1}, 'name': 'ttl', 'expireAfterSeconds': 100,
			'partialFilterExpression': {'_id': 2}}]`, "ok @0"},
		{`'update': 'c', 'updates': [{'q': {}, 'u': {'$currentDate': {'at': true}}, 'multi': true}]`, "2 @0"},
		{"99s"}, {count, "2 @99"}, {"2s"}, {count, "1 @101"},
	})
	require.Contains(t, wiretest.Omissions(log), "late deletion by a TTL index")
	// The next run has neither the index nor the deletion.
	converse(t, nil, []step{{`'listIndexes': 'c'`, `[{v: 2, key: {_id: 1}, name: "_id_"}] @0`}, {count, "2 @0"}})
}

func TestWriteWaitsForTransactionOnAnyConnection(t *testing.T) {
	log := converse(t, nil,
		[]step{{increment + beginning(1), "1 @0"}, {"reconnect"}, {"10s"}, {commit + inTransaction(1), "ok @10"}},
		[]step{{readN, "[{n: 0}] @1"}, {increment, "1 @10"}, {readN, "[{n: 2}] @10"}},
		[]step{{increment + beginning(2), "error 112 @2"}, {commit + inTransaction(2), "error 251 @2"}},
		[]step{{increment + `, 'maxTimeMS': 2000`, "error 50 @5"}, {`'delete': 'c', 'deletes': [{'q': {'_id': 3}, 'limit': 1}]`, "0 @5"}},
	)
	require.Equal(t, []string{"c1 shop.c/1 n=1", "c2 shop.c/1 n=2"}, writes(log))
}

func TestAbandonedTransactionEndsAfterAMinute(t *testing.T) {
	log := converse(t, nil, []step{{increment + beginning(1), "1 @0"}}, []step{{increment, "1 @60"}, {readN, "[{n: 1}] @60"}})
	require.Equal(t, []string{"c2 shop.c/1 n=1"}, writes(log))
}

func TestTransactionThatBeginsAfterItsAbortEndsToo(t *testing.T) {
	converse(t, nil,
		[]step{{`'abortTransaction': 1, '$db': 'admin'` + inTransaction(1), "error 251 @0"}, {increment + beginning(1), "1 @0"}},
		[]step{{increment, "1 @60"}})
}

func TestRestartAbortsTransactionsAndRemembersRetryableWrites(t *testing.T) {
	log := converse(t, []string{"at 1s restart mongodb kill"}, []step{
		{increment + retryable(1), "1 @0"}, {increment + beginning(2), "1 @0"}, {"10s"}, {"reconnect"},
		{commit + inTransaction(2), "error 251 @10"}, {increment + retryable(1), "1 @10"}, {readN, "[{n: 1}] @10"},
	})
	require.Equal(t, []string{"c1 shop.c/1 n=1"}, writes(log))
}

func TestBatchesAndCursors(t *testing.T) {
	const insert = `'insert': 'c', 'documents': [{'_id': %d}, {'_id': 1}, {'_id': %d}], 'ordered': %v`
	converse(t, nil, []step{
		{fmt.Sprintf(insert, 3, 4, true), "error 11000 @0"}, {fmt.Sprintf(insert, 5, 6, false), "error 11000 @0"},
		{`'find': 'c', 'projection': {'_id': 1}, 'batchSize': 3`, "[{_id: 1}, {_id: 2}, {_id: 3}] @0"},
		{`'getMore': {'$numberLong': '1'}, 'collection': 'c'`, "[{_id: 5}, {_id: 6}] @0"},
		{`'getMore': {'$numberLong': '1'}, 'collection': 'c'`, "error 43 @0"},
		{`'update': 'c', 'updates': [{'q': {'$wrong': 1}, 'u': {}}]`, "error 2 @0"},
	})
}

func TestWhatCannotBeRepeatedIsNamed(t *testing.T) {
	log := converse(t, nil, []step{
		{`'aggregate': 'c', 'pipeline': [{'$sample': {'size': 1}}], 'cursor': {}`, "error 115 @0"},
		{`'hostInfo': 1`, "error 115 @0"},
		{`'find': 'oplog.rs', '$db': 'local'`, "error 115 @0"},
	})
	require.Equal(t, []string{"$sample in MongoDB", "the command hostInfo in MongoDB", "the database local in MongoDB"}, log.Unsupported)
}

// Two clients read, and then both write. The second has lost an update if it replaces what it has not seen.
func TestWhichWritesAreOutdated(t *testing.T) {
	for _, c := range []struct {
		name, filter, first, second string
		outdated                    bool
	}{
		{"the same value", ``, `{'$set': {'n': 1}}`, `{'$set': {'n': 1}}`, true},
		{"a field that was missing", ``, `{'$set': {'m': 1}}`, `{'$set': {'m': 1}}`, true},
		{"a replacement", ``, `{'$set': {'m': 1}}`, `{'n': 5}`, true},
		{"a whole array", ``, `{'$push': {'seats': 'c'}}`, `{'$set': {'seats': [{'id': 'a'}, {'id': 'b'}]}}`, true},
		{"the same item", `, 'seats.id': 'b'`, `{'$set': {'seats.$.by': 'x'}}`, `{'$set': {'seats.$.by': 'x'}}`, true},
		{"a field named like SQL", ``, `{'$set': {'from': 1}}`, `{'$set': {'from': 1}}`, true},
		{"a pipeline", ``, `{'$set': {'n': 1}}`, `[{'$set': {'n': 1}}]`, true},
		{"another item", `, 'seats.id': 'b'`, `{'$set': {'seats.0.by': 'x'}}`, `{'$set': {'seats.$.by': 'y'}}`, false},
		{"another field", ``, `{'$set': {'m': 1}}`, `{'$set': {'n': 1}}`, false},
		{"an increment", ``, `{'$inc': {'n': 1}}`, `{'$inc': {'n': 1}}`, false},
		{"a sum", ``, `{'$inc': {'n': 1}}`, `[{'$set': {'n': {'$add': ['$n', 1]}}}]`, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			const read, update = `'distinct': 'c', 'key': '_id'`, `'update': 'c', 'updates': [{'q': {'_id': 1%s}, 'u': %s}]`
			whole := step{`'find': 'c', 'filter': {'_id': 1}`, `[{_id: 1, n: 0, seats: [{id: "a"}, {id: "b"}]}] @0`}
			log := converse(t, nil,
				[]step{whole, {"2s"}, {read, "ok @2"}, {fmt.Sprintf(update, c.filter, c.second), "1 @2"}},
				[]step{{fmt.Sprintf(update, c.filter, c.first), "1 @1"}})
			last := log.Requests[len(log.Requests)-1]
			require.True(t, last.Has(evidence.Write))
			require.Equal(t, c.outdated, slices.ContainsFunc(last.Effects, func(e evidence.Effect) bool {
				return e.Kind == evidence.Write && e.Basis.Outdated
			}))
		})
	}
}

// The second pass has a new server, with other addresses, IDs and hash seeds.
func TestTwentySeedsRepeatByteForByte(t *testing.T) {
	var transcript []string
	program := guesttest.Program(func(p *guesttest.Process) {
		db, session := connect(p), int(p.Name()[1]-'0')
		for _, command := range []string{
			`'hello': 1`,
			`'findAndModify': 'c', 'query': {'by': '` + p.Name() + `'}, 'update': {'$currentDate': {'at': true}}, 'upsert': true, 'new': true`,
			`'insert': 'turns', 'documents': [{}]`,
			increment + beginning(session), commit + inTransaction(session), increment,
			`'aggregate': 'c', 'pipeline': [{'$group': {'_id': '$by'}}], 'cursor': {'batchSize': 3}`,
			`'listCollections': 1`, `'find': 'turns'`,
		} {
			transcript = append(transcript, document.Text(db.send("%s", command)))
		}
	})
	pass := func() (traces []string, replies []string) {
		transcript = nil
		for seed := range uint64(20) {
			race := runner.Case{Starts: make([]time.Duration, 4), Horizon: time.Minute}
			trace, _ := simulate(t, targetOf(process.Program{Path: "job", Runtime: program}, schema), race, seed)
			traces = append(traces, trace)
		}
		return traces, transcript
	}
	traces, replies := pass()
	require.NoError(t, sqldb.Shutdown())
	tracesAgain, repliesAgain := pass()
	require.Equal(t, replies, repliesAgain)
	require.Equal(t, traces, tracesAgain)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(traces))), 20, "each seed has its own IDs")
}

func TestUndeclaredInputIsListed(t *testing.T) {
	log := converse(t, nil, []step{
		{readN + `, 'readConcern': {'level': 'snapshot', 'novel': 1}, '$readPreference': {'mode': 'nearest'}`, "[{n: 0}] @0"},
		{increment + `, 'writeConcern': {'w': 1, 'j': true}, '$readPreference': {'mode': 'secondary'}`, "1 @0"},
		{`'update': 'c', 'updates': [{'q': {'_id': 1}, 'u': {'$set': {'a': {'$own': 1}}}}], 'writeConcern': {'j': false}`, "1 @0"},
		{`'find': 'c', 'filter': {'$alwaysFalse': 1}, '$readPreference': {'mode': 'primary'}`, "[] @0"},
		{`'find': 'c', 'filter': {'_id': 9}, '$readPreference': {'mode': 'primaryPreferred'}`, "[] @0"},
	})
	require.Equal(t, map[string]bool{
		"the MongoDB option readConcern.novel": true, "the MongoDB read concern snapshot": true, "the MongoDB read preference nearest": true,
		"the MongoDB option writeConcern.j=false": false, "the MongoDB operator $alwaysFalse": true,
		"the MongoDB read preference primaryPreferred": false,
	}, wiretest.Omissions(log))
}

func TestOptionsThatTheServerNeverGetsAreListed(t *testing.T) {
	log := converse(t, nil, []step{{increment + `, 'writeConcern': {'w': 'majority', 'wtimeout': 0}, 'apiStrict': false`, "1 @0"}})
	require.Empty(t, log.Omissions)
	log = converse(t, nil, []step{
		{increment + `, 'writeConcern': {'w': 'tag', 'j': true, 'wtimeout': 1}, 'apiStrict': true`, "1 @0"},
		{`'insert': 'c', 'documents': [{'_id': 3}, {'_id': 4}], 'writeConcern': {'j': 0}`, "2 @0"},
	})
	require.Equal(t, map[string]bool{
		"the MongoDB option writeConcern.w": false, "the MongoDB option writeConcern.wtimeout": false, "the MongoDB option apiStrict": false,
		"the MongoDB option writeConcern.j=0": false, "races within insertMany and bulkWrite": false,
		"a write to several MongoDB documents that stops halfway": false,
	}, wiretest.Omissions(log))
}

// On MongoDB 8.0 such a read misses the write even with one member.
func TestMajorityReadAfterAWeakerWriteIsUntested(t *testing.T) {
	const stale, weakly = "a majority or snapshot read after a write with w: 0 or 1", `, 'writeConcern': {'w': 1}`
	isUntested := func(steps ...step) bool {
		read := step{readN + `, 'readConcern': {'level': 'majority'}`, "[{n: 1}] @0"}
		return wiretest.Omissions(converse(t, nil, append(steps, read)))[stale]
	}
	const elsewhere = `'insert': 'turns', 'documents': [{'_id': 8}]`
	require.True(t, isUntested(step{increment + weakly, "1 @0"}))
	require.True(t, isUntested(step{increment + beginning(1), "1 @0"}, step{commit + inTransaction(1) + weakly, "ok @0"}))
	require.False(t, isUntested(step{increment + weakly, "1 @0"}, step{elsewhere, "1 @0"}))
	require.False(t, isUntested(step{increment, "1 @0"}, step{elsewhere + weakly, "1 @0"}))

	for _, x := range []struct {
		concern, level string
		want           bool
	}{{weakly, "snapshot", true}, {weakly, "local", false}, {"", "snapshot", false}} {
		read := step{readN + beginning(1) + `, 'readConcern': {'level': '` + x.level + `'}`, "[{n: 1}] @0"}
		require.Equal(t, x.want, wiretest.Omissions(converse(t, nil, []step{{increment + x.concern, "1 @0"}, read}))[stale], x)
	}
}

func TestSeveralAddressesAreListed(t *testing.T) {
	for second, want := range map[string]string{"127.0.0.1": "", "replica": "addresses"} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			for _, host := range []string{"localhost", second} {
				(&client{p, p.Dial(host + ":27017")}).send(readN)
			}
		})}
		_, log := simulate(t, targetOf(job, ""), runner.Case{Starts: []time.Duration{0}}, 0)
		wiretest.RequireListed(t, want, log)
	}
}

func TestUnacknowledgedWriteOfAHolderIsListed(t *testing.T) {
	for w, want := range []bool{true, false} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			c := &client{p, p.Dial("localhost:27017")}
			c.send(`'insert': 'turns', 'documents': [{'_id': 'mine', 'owner': 'me'}]`)
			c.send(increment+`, 'writeConcern': {'w': %d}`, w)
		})}
		job.Unmarked, job.Lock = true, evidence.Patterns{"lease:*turns/mine"}
		_, log := simulate(t, targetOf(job, ""), runner.Case{Starts: []time.Duration{0}}, 0)
		_, listed := wiretest.Omissions(log)["a holder's write with w: 0 that lands after the release"]
		require.Equal(t, want, listed)
	}
}

func TestServerStatusHasTheServersClock(t *testing.T) {
	var ahead time.Duration
	job := guesttest.Program(func(p *guesttest.Process) {
		p.Sleep(2 * time.Second)
		reply := connect(p).send("'serverStatus': 1, '$db': 'admin'")
		ahead = time.Duration(document.Get[bson.DateTime](reply, "localTime"))*time.Millisecond - p.Wall()
	})
	c := runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}.At(time.Second, fault.ClockStep("mongodb", time.Hour))
	_, log := simulate(t, targetOf(process.Program{Path: "job", Runtime: job}, schema), c, 0)
	require.Equal(t, time.Hour, ahead.Round(time.Second))
	wiretest.RequireListed(t, "serverStatus", log)
}

func TestSetParameterIsRefusedAndListed(t *testing.T) {
	log := converse(t, nil, []step{{`'setParameter': 1, 'ttlMonitorSleepSecs': 1, '$db': 'admin'`, "error 13 @0"}})
	wiretest.RequireListed(t, "setParameter", log)
	require.Empty(t, log.Unsupported)
}
