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

// events creates each with one seat, and books that without a lock. A booking may also be counted.
func events(counts bool) guesttest.Program {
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
			return statusIf(stored(p, "seats:"+id) > 0 && p.Redis("DECR", "seats:"+id) != ""), "{}"
		})
	}
}

func TestCallersWithTheirOwnRecordsHaveNotRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const own, assumed = "{{event.response.body.$.id}}", "callers keep to their own records"
	race := func(id string, counts bool, prelude int) outcome {
		return testWith(t, experiment.Everyday, events(counts), typing(t, "# @name event\nPOST /events\n###\nPOST /book/"+id),
			func(target *runner.Target) { target.Raced, target.Program.Prelude = prelude > 0, prelude })
	}
	o := race(own, false, 1)
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "two callers on one record")
	require.Equal(t, testreport.Fail, race("1", false, 1).Status)
	require.Contains(t, race(own, true, 1).fault(t, "contention").Assumptions, assumed)
	require.Contains(t, race(own, false, 0).fault(t, "contention").Assumptions, assumed)
	require.NotContains(t, race("any", false, 1).text, "two callers on one record")
}

func TestOncePerUserIsNotTestedByTwoUsers(t *testing.T) {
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
	require.Contains(t, race("u{{$caller}}").fault(t, "contention").Assumptions, "callers keep to their own records")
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
