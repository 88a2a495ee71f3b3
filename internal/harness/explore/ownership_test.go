package explore_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

// events creates each with one seat, and books that with or without a guard. A booking may also be counted.
func events(counts, guards bool) guesttest.Program {
	return func(p proc) {
		p.ServeBodies(":80", func(request string) (int, string) {
			id, books := strings.CutPrefix(request, "POST /book/")
			if !books {
				id = p.Redis("INCR", "ids")
				p.Redis("SET", "seats:"+id, 1)
				return http.StatusCreated, `{"id": ` + id + `}`
			}
			if id == "any" {
				id = p.Redis("EVAL", `for _, id in ipairs{"1", "2", "3"} do if redis.call("SADD", "taken", id) == 1 then return id end end`, 0)
			}
			if counts {
				p.Redis("INCR", "bookings")
			}
			if guards {
				const take = `return redis.call("GET", KEYS[1]) == "1" and redis.call("DECR", KEYS[1])`
				return statusIf(stored(p, "seats:"+id) > 0 && p.Redis("EVAL", take, 1, "seats:"+id) == "0"), "{}"
			}
			return statusIf(stored(p, "seats:"+id) > 0 && p.Redis("DECR", "seats:"+id) != ""), "{}"
		})
	}
}

const ownEvent, assumedApart = "{{event.response.body.$.id}}", "callers keep to their own records"

func bookEvent(t *testing.T, program guesttest.Program, id string, prelude int) outcome {
	t.Helper()
	return testWith(t, experiment.Everyday, program, typing(t, "# @name event\nPOST /events\n###\nPOST /book/"+id),
		func(target *runner.Target) { target.Raced, target.Program.Prelude = prelude > 0, prelude })
}

func TestCallersWithTheirOwnRecordsHaveNotRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := bookEvent(t, events(false, true), ownEvent, 1)
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "two callers on one record")
	require.Empty(t, o.Findings)
	require.Equal(t, testreport.Fail, bookEvent(t, events(false, false), "1", 1).Status)
	require.Contains(t, bookEvent(t, events(true, true), ownEvent, 1).fault(t, "contention").Assumptions, assumedApart)
	require.Contains(t, bookEvent(t, events(false, false), ownEvent, 0).fault(t, "contention").Assumptions, assumedApart)
	require.NotContains(t, bookEvent(t, events(false, false), "any", 1).text, "two callers on one record")
}

func TestOwnRecordGetsADoubleSubmit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, counts := range []bool{false, true} {
		o := bookEvent(t, events(counts, false), ownEvent, 1)
		require.Equal(t, testreport.Fail, o.Status, o.text)
		require.Contains(t, o.Findings[0].Detail, "as in a double submit")
		require.NotRegexp(t, `Not affected[^.]*concurrent acquires`, o.text)
	}
}

func TestDoubleSubmitIsAWarningInATestOfTwoUsers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(user string) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			p.Serve(":80", func(request string) int {
				user, claims := strings.CutPrefix(request, "POST /claim/")
				return statusIf(claims && stored(p, user) == 0 && p.Redis("INCR", user) != "" && p.Redis("INCR", "gifts") != "")
			})
		}, requesting("POST /claim/"+user))
	}
	o := race("u{{$caller}}")
	require.Equal(t, testreport.Pass, o.Status, o.text)
	require.Len(t, o.Findings, 1)
	require.Contains(t, o.Findings[0].Detail, "only a warning")
	require.Contains(t, o.fault(t, "contention").Assumptions, assumedApart)
	require.Equal(t, testreport.Fail, race("ann").Status)
}

func TestOwnRecordIsNamedAlthoughItsProbeDoesNotFinish(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		p.Redis("INCR", "copies")
		p.Serve(":80", func(request string) int {
			user, books := strings.CutPrefix(request, "POST /book/")
			if !books {
				return http.StatusNotFound
			}
			if p.Redis("INCR", "visits") == "1" && user == "u2" && stored(p, "copies") == 2 { // The first copy is there, and idle.
				p.Unsupported("this order")
			}
			return statusIf(stored(p, user) > 0 && p.Redis("DECR", user) != "")
		})
	}, requesting("POST /book/u{{$caller}}"), seededWith("MSET", "u1", 1, "u2", 1))
	require.Contains(t, o.text, "two callers on one record")
}
