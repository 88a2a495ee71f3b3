//go:build mongodb

package mongotest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
)

func TestNumberIsLoweredForOneRunUnlessAConstraintForbidsIt(t *testing.T) {
	target := targetOf(process.Program{Path: "service", Runtime: guesttest.Program(func(p *guesttest.Process) {
		db := connect(p)
		db.send(`'create': 'halls', 'validator': {'seats': {'$gt': 2, '$type': 'int'}}`)
		db.send(`'insert': 'halls', 'documents': [{'_id': 6, 'seats': 9}, {'_id': 7, 'seats': 30}]`)
		p.Serve(":80", func(string) int {
			db.send(`'find': 'halls', 'filter': {'_id': 7}`)
			return http.StatusOK
		})
	})}, "")
	target.Program.Requests = []string{guesttest.Request("POST /book")}
	seats := func(lowered evidence.Number, to int) (read evidence.Number) {
		lowered.Value = to
		c := runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute, Approach: runner.Approach{Presets: []evidence.Number{lowered}}}
		_, log := simulate(t, target, c, 0)
		for _, q := range log.Requests {
			for _, read = range q.Numbers {
				require.Equal(t, "seats", read.Column)
			}
		}
		return read
	}
	n := seats(evidence.Number{}, 0)
	require.Equal(t, []int{30, 5, 30}, []int{n.Value, seats(n, 5).Value, seats(n, 2).Value})
}

func TestGuardInAnotherCollectionIsNotLeftBehind(t *testing.T) {
	schema := `{"insert": "buses", "$db": "shop", "documents": [{"_id": 1, "free": 25}]}
{"insert": "sales", "$db": "shop", "documents": [{"_id": 1, "seats": [` + strings.Repeat(`{"free": true}, `, 24) + `{"free": true}]}]}`
	for name, c := range map[string]struct{ guard, change string }{
		"none":              {`'_id': 1`, `'$inc': {'sold': 1}`},
		"a missing counter": {`'sold': {'$not': {'$gte': 25}}`, `'$inc': {'sold': 1}`},
		"the next seat":     {`'seats.free': true`, `'$set': {'seats.$.free': false}`},
	} {
		job := guesttest.Program(func(p *guesttest.Process) {
			db := connect(p)
			finds := func(command string, args ...any) bool {
				return document.Get[int32](db.send(command, args...), "n") == 1
			}
			if finds(`'count': 'buses', 'query': {'free': {'$gt': 0}}`) &&
				finds(`'update': 'sales', 'updates': [{'q': {%s}, 'u': {%s}}]`, c.guard, c.change) {
				db.send(`'update': 'buses', 'updates': [{'q': {'_id': 1}, 'u': {'$inc': {'free': -1}}}]`)
			}
		})
		r := test(t, targetOf(process.Program{Path: "job", Runtime: job}, schema), explore.Options{Profile: experiment.Everyday})
		require.Equal(t, map[bool]testreport.Status{true: testreport.Fail, false: testreport.Pass}[name == "none"], r.Status, name)
	}
}

func TestDocumentIsRemovedForOneRun(t *testing.T) {
	target := targetOf(process.Program{Path: "service", Runtime: guesttest.Program(func(p *guesttest.Process) {
		db := connect(p)
		p.Serve(":80", func(string) int {
			db.send(`'find': 'halls', 'filter': {'_id': 7}`)
			db.send(`'find': 'halls'`)
			return http.StatusOK
		})
	})}, `{"insert": "halls", "$db": "shop", "documents": [{"_id": 6}, {"_id": 7}]}`)
	target.Program.Requests = []string{guesttest.Request("POST /book")}
	foundWithout := func(r evidence.Record) (found []evidence.Record) {
		_, log := simulate(t, target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute, Callers: runner.Callers{Lack: r}}, 0)
		for _, q := range log.Requests {
			found = append(found, q.Records...)
		}
		return found
	}
	usual := foundWithout(evidence.Record{})
	require.Len(t, usual, 2)
	require.Equal(t, evidence.EveryRow, usual[1].Identity)
	require.Len(t, foundWithout(usual[0]), 1)
	require.Empty(t, foundWithout(usual[1]))
	require.Equal(t, usual, foundWithout(evidence.Record{}))
}
