package explore_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func TestPreloadIsNoNondeterminism(t *testing.T) {
	t.Parallel()
	o, _ := (&forking{forks: true, Program: func(p *guesttest.Process) {
		host := p.Host.(guest.Preloading)
		if list, _ := host.Preload(); list != "" {
			p.Sleep(time.Microsecond)
		}
		host.Loaded("a class")
		p.Redis("PING")
		p.Serve(":80", func(request string) int {
			if request == "POST /pay" {
				p.Redis("INCR", "count")
			}
			return http.StatusOK
		})
	}}).test(t, pauses, "POST /pay")
	require.NotContains(t, o.text, "same inputs differ")
}

func TestNondeterminismShowsBothRequests(t *testing.T) {
	t.Parallel()
	runs := 0
	o := test(t, func(p *guesttest.Process) {
		runs++
		p.Sleep(time.Duration(runs) * time.Microsecond)
		recipe.Job{}.Run(p)
	})
	require.Regexp(t, `first at request 1\..* one run: [\d.]+ SET .* another: [\d.]+ SET `, o.text)
}

func TestWhatAStartUpAsksFor(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	notify := func(p *guesttest.Process, channel string) {
		p.Redis("CONFIG", "SET", "notify-keyspace-events", "KEA")
		p.RedisAt("subscriber", "SUBSCRIBE", channel)
	}
	for want, c := range map[string]struct {
		start  func(*guesttest.Process)
		status testreport.Status
	}{
		"their handlers never run": {func(p *guesttest.Process) { notify(p, "__keyevent@0__:expired") }, testreport.Pass},
		"watching a Redis key":     {func(p *guesttest.Process) { notify(p, "__keyspace@0__:"+recipe.Key) }, testreport.Inconclusive},
		"/run/uuidd/request":       {func(p *guesttest.Process) { p.Exchange("/run/uuidd/request", "\x02") }, testreport.Pass},
		"/run/store.sock":          {func(p *guesttest.Process) { p.Exchange("/run/store.sock", "\x02") }, testreport.Inconclusive},
	} {
		target := targetOf(func(p *guesttest.Process) { c.start(p); recipe.Job{Unmarked: true}.Run(p) })
		report, err := explore.Test(t.Context(), target, pauses)
		require.NoError(t, err)
		o := outcomeOf(t, report)
		require.Equal(t, c.status, o.Status, want)
		require.Contains(t, o.text, want)
	}
}

func TestRequestWithoutWorkIsShown(t *testing.T) {
	t.Parallel()
	o, _ := (&forking{Program: func(p *guesttest.Process) {
		recipe.Job{}.Run(p)
		p.Serve(":80", func(string) int { return http.StatusOK })
	}}).test(t, pauses, "POST /pay")
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Regexp(t, `no request makes the program use a server.* POST /pay -> 200 OK`, o.text)
}

func TestResponsesAreShownIfNoLockIsTaken(t *testing.T) {
	t.Parallel()
	o, _ := (&forking{Program: func(p *guesttest.Process) {
		p.Serve(":80", func(string) int { p.Redis("SET", "session", p.Name()); return http.StatusOK })
	}}).test(t, pauses, "POST /pay")
	require.Regexp(t, `no request took one.* POST /pay -> 200 OK`, o.text)
}
