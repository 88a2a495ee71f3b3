package explore_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// holdsSeat keeps a seat for a user from one request to the next. That user may ask again.
func holdsSeat(checksOwner bool) guesttest.Program {
	const script = `local owner = redis.call("get", KEYS[1])
		if owner and owner ~= ARGV[1] then return 0 end
		redis.call("set", KEYS[1], ARGV[1], "PX", 10000) return 1`
	return func(p proc) {
		p.Serve(":80", func(request string) int {
			action, user, _ := strings.Cut(strings.TrimPrefix(request, "POST /"), "/")
			switch {
			case action == "hold" && p.Redis("EVAL", script, 1, "seat", user) == "1":
			case action == "pay" && (p.Redis("GET", "seat") == user || !checksOwner):
				p.Redis("INCR", "paid") // pays
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, "seat", user)
			default:
				return http.StatusConflict
			}
			return http.StatusOK
		})
	}
}

func TestReservationNeedsCallersWhoAreDifferentUsers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	same := testWith(t, experiment.Everyday, holdsSeat(true), typing(t, "POST /hold/ann", "POST /pay/ann"))
	require.Equal(t, testreport.Inconclusive, same.Status, same.text)
	require.Contains(t, same.text, "two owners of seat")
	require.NotContains(t, same.text, "the rest of POST")
	several := typing(t, "POST /hold/u{{$caller}}", "POST /pay/u{{$caller}}")
	o := testWith(t, experiment.Everyday, holdsSeat(true), several)
	require.Equal(t, testreport.Pass, o.Status, o.text)
	require.Contains(t, o.text, "other requests that conflict with these")
	testWith(t, experiment.Everyday, holdsSeat(false), several).requireWarning(t, "works-without-lock", "pays")
}

// The sweeper's tick falls into a request, and it finds something to do only while a seat is held.
func TestSweeperOfReservationsNeedsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	sweep := func(p proc) {
		p.Background = true
		if p.Redis("EXISTS", "due") == "1" {
			p.Redis("ZPOPMIN", "due")
		}
		p.Background = false
	}
	o := testWith(t, experiment.Everyday, func(p proc) {
		sweep(p)
		p.Serve(":80", func(request string) int {
			action, user, _ := strings.Cut(strings.TrimPrefix(request, "POST /"), "/")
			status := http.StatusOK
			switch {
			case action == "hold" && p.Redis("SET", "seat", user, "NX", "PX", 10000) == "OK":
				p.Redis("ZADD", "due", 1, "a", 2, "b", 3, "c")
			case action == "pay" && p.Redis("GET", "seat") == user:
				p.Redis("INCR", "paid")
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, "seat", user)
				return status
			default:
				status = http.StatusConflict
			}
			sweep(p)
			return status
		})
	}, typing(t, "POST /hold/u{{$caller}}", "POST /pay/u{{$caller}}"))
	require.Equal(t, testreport.Pass, o.Status, o.text)
}
