//go:build mongodb

package mongotest

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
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
