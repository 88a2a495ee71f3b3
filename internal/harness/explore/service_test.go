package explore_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func requesting(requests ...string) func(*runner.Target) {
	return func(t *runner.Target) {
		for _, r := range requests {
			if !strings.Contains(r, "\n") {
				r = guesttest.Request(r)
			}
			t.Program.Requests = append(t.Program.Requests, r)
		}
	}
}

func plainDelete(p *guesttest.Process) { p.Redis("DEL", recipe.Key) } // plain delete

// service does a job for POST /pay.
func service(job recipe.Job) guesttest.Program {
	job.Unmarked = true
	return func(p *guesttest.Process) {
		p.Serve(":8080", func(request string) int {
			if request != "POST /pay" {
				return http.StatusNotFound
			}
			status := http.StatusConflict
			job := job
			job.After = func(*guesttest.Process) { status = http.StatusOK }
			job.Run(p)
			return status
		})
	}
}

func TestRequestsReachAHandler(t *testing.T) {
	t.Parallel()
	o := test(t, service(recipe.Job{Release: plainDelete}), requesting("POST /pay"))
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.Regexp(t, `c1 receives POST /pay .* c2 receives POST /pay`, o.text)
	require.Equal(t, testreport.Pass, test(t, service(recipe.Job{}), requesting("POST /pay")).Status)
}

func TestServiceThatIsNotReachedCannotPass(t *testing.T) {
	t.Parallel()
	correct := service(recipe.Job{})
	for name, c := range map[string]struct {
		program  guesttest.Program
		requests []string
		want     string
	}{
		"no request":  {correct, nil, "it listens on 8080, but got no request; send one with --request"},
		"wrong path":  {correct, []string{"POST /pai"}, "the rest of POST /pai: without any fault it gets 404 Not Found. | c1"},
		"wrong port":  {correct, []string{"POST /pay HTTP/1.1\r\nHost: localhost:81\r\n\r\n"}, "it was not sent: it listens on 8080"},
		"no listener": {recipe.Job{}.Run, []string{"POST /pay"}, "--request: the program never listened"},
		"a background job has the lock": {func(p *guesttest.Process) { recipe.Job{}.Run(p); correct(p) },
			[]string{"GET /"}, "the rest of GET /: without any fault it gets 404"},
		"server error": {func(p *guesttest.Process) {
			p.Serve(":80", func(string) int { recipe.Job{}.Run(p); return http.StatusBadGateway })
		}, []string{"POST /pay"}, "it gets 502 Bad Gateway"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "no request" && name != "wrong path" {
				thorough.Only(t)
			}
			o := test(t, c.program, requesting(c.requests...))
			require.Equal(t, testreport.Inconclusive, o.Status)
			require.Contains(t, o.text, c.want)
		})
	}
}

func TestRequestsGoToTheListenerThatKnowsThem(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, func(p *guesttest.Process) {
		metrics := p.Listen(":9090")
		p.Sleep(time.Millisecond)
		api := p.Listen(":8080")
		for !metrics.Readable() && !api.Readable() {
			p.Wait(func() bool { return metrics.Readable() || api.Readable() }, -1)
		}
		status, conn := "404", metrics.Accept()
		if conn == nil {
			status, conn = "409", api.Accept()
			recipe.Job{Release: plainDelete, After: func(proc) { status = "200" }}.Run(p)
		}
		require.NoError(t, conn.Write([]byte("HTTP/1.1 "+status+"\r\nContent-Length: 0\r\n\r\n"), guest.Caller{}))
	}, requesting("POST /pay"))
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
}

func TestFailedRequestIsRetriedAfterAFault(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	// Only a process that has seen an error goes on without the lock.
	failsOpen := func(giveUp bool) guesttest.Program {
		return func(p *guesttest.Process) {
			degraded := false
			p.Serve(":80", func(string) int {
				p.Log("lock: acquire doc")
				if !degraded {
					switch p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) {
					case guesttest.Failed:
						degraded = giveUp
						p.Log("lock: acquired doc error")
						return http.StatusServiceUnavailable
					case "nil":
						p.Log("lock: acquired doc busy")
						return http.StatusConflict
					}
				}
				p.Log("lock: acquired doc")
				recipe.Write(p)
				p.Log("lock: release doc")
				recipe.Unlock(p)
				p.Log("lock: released doc")
				return http.StatusOK
			})
		}
	}
	o := test(t, failsOpen(true), requesting("POST /pay"))
	require.Contains(t, o.rules(rules.Error), "works-without-lock")
	require.Contains(t, o.text, "answers POST /pay with 503 Service Unavailable")
	require.Contains(t, o.text, "receives POST /pay (retry)")
	require.Equal(t, testreport.Pass, test(t, failsOpen(false), requesting("POST /pay")).Status)
}

func TestWorkAfterTheResponseIsTested(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, func(p *guesttest.Process) {
		listener := p.Listen(":80")
		for !listener.Readable() {
			p.Wait(listener.Readable, -1)
		}
		require.NoError(t, listener.Accept().Write([]byte("HTTP/1.1 202\r\nContent-Length: 0\r\n\r\n"), guest.Caller{}))
		for range 90 {
			p.Sleep(time.Second)
		}
		recipe.Job{Release: plainDelete}.Run(p)
	}, requesting("POST /pay"))
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.True(t, slices.ContainsFunc(o.NotTested, func(g runner.Gap) bool { return strings.Contains(g.What, "idle time") }))
}

func TestLoopbackReachesTheOwnListener(t *testing.T) {
	t.Parallel()
	var got []string
	test(t, func(p *guesttest.Process) {
		listener, buffer := p.Listen("0.0.0.0:3000"), make([]byte, 8)
		near := p.Dial("127.0.0.1:3000")
		require.NoError(t, near.Write([]byte("ping"), guest.Caller{}))
		p.Sleep(time.Millisecond)
		far := listener.Accept()
		n, err := far.Read(buffer)
		require.NoError(t, err)
		listener.Close()
		got = []string{string(buffer[:n]), p.Exchange("localhost:3000", "again"), p.Exchange("elsewhere:3000", guesttest.Request("GET /"))[:12]}
	})
	require.Equal(t, []string{"ping", guesttest.Failed, "HTTP/1.1 404"}, got)
}

func TestRivalThatFindsWarmCachesIsOnTime(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, func(p *guesttest.Process) {
		if p.Redis("EXISTS", "warm") == "0" {
			p.Sleep(3 * time.Second)
			p.Redis("SADD", "warm", 1)
		}
		recipe.Job{Release: plainDelete, Unmarked: true}.Run(p)
	})
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.True(t, o.fault(t, "pause").TwoHolders)
	require.Contains(t, o.text, "A dead holder blocks the next client for at most 10 s.")
}

func TestInterruptionEndsTheDiscovery(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	runs := 0
	report, err := explore.Test(ctx, targetOf(func(p *guesttest.Process) {
		runs++
		cancel()
		recipe.Job{}.Run(p)
	}), explore.Options{})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, 1, runs)
	require.Equal(t, testreport.Inconclusive, outcomeOf(t, report).Status)
}

func TestLockAtStartUpIsNotTheRequestsLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, func(p *guesttest.Process) {
		if p.Redis("SET", "migration", p.Name(), "NX", "EX", 60) == "OK" {
			p.Redis("DEL", "migration")
		}
		service(recipe.Job{})(p)
	}, requesting("POST /pay"))
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, []string{recipe.Key}, o.Lock.Keys)
	require.Contains(t, o.text, "the key migration: it is taken only at start-up")
}

// reserves gives a seat to the user in the path, who may ask for it again.
func reserves(atomically bool) guesttest.Program {
	return func(p *guesttest.Process) {
		p.Serve(":80", func(request string) int {
			user := strings.TrimPrefix(request, "POST /seat/")
			switch owner := p.Redis("GET", "seat"); { // the check
			case owner == user:
			case owner != "nil", atomically && p.Redis("SET", "seat", user, "NX", "EX", 600) != "OK":
				return http.StatusConflict
			case !atomically:
				p.Redis("SETEX", "seat", 600, user)
			}
			return http.StatusOK
		})
	}
}

func TestOwnerFromTheRequestNeedsSeveralCallers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	same := test(t, reserves(false), requesting("POST /seat/7"))
	require.Equal(t, testreport.Inconclusive, same.Status)
	require.Contains(t, same.text, "put {{$caller}} into")
	elsewhere := "POST /seat/7 HTTP/1.1\r\nHost: localhost\r\nRequest-Id: {{$caller}}\r\n\r\n"
	require.Equal(t, testreport.Inconclusive, test(t, reserves(false), requesting(elsewhere)).Status)
	alsoOne := "POST /seat/{{$caller}} HTTP/1.1\r\nHost: localhost\r\nRow: 1\r\n\r\n"
	require.NotContains(t, test(t, reserves(false), requesting(alsoOne)).text, "two owners")
	test(t, reserves(false), requesting("POST /seat/{{$caller}}")).requireBug(t, "accepts-twice", "the check")
	require.Equal(t, testreport.Pass, test(t, reserves(true), requesting("POST /seat/{{$caller}}")).Status)
}

func TestDatabaseAtItsUsualPlaceIsWanted(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"db:5432": "postgres", "/run/postgresql/.s.PGSQL.5432": "postgres", "db:3306": "mysql", "/tmp/mysql.sock": "mysql", "db:9": "",
	} {
		program := guesttest.Program(func(p *guesttest.Process) {
			const startupMessage = "\x00\x00\x00\x08\x00\x03\x00\x00"
			if err := p.Dial(address).Write([]byte(startupMessage), guest.Caller{}); err != nil {
				p.Log(err.Error())
			}
		})
		report, err := explore.Test(t.Context(), targetOf(program), explore.Options{})
		require.NoError(t, err)
		require.Equal(t, want, report.WantedServer, address)
	}
}

func TestCrashMustNotBlockARequestForHours(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	lockedFor := func(ttl time.Duration) recipe.Job {
		return recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", ttl.Milliseconds()) == "OK" // long TTL
		}}
	}
	test(t, service(lockedFor(2*time.Hour)), requesting("POST /pay")).requireBug(t, "implausible-ttl", "long TTL")
	require.Equal(t, testreport.Pass, test(t, service(lockedFor(time.Hour)), requesting("POST /pay")).Status)
	require.Equal(t, testreport.Pass, test(t, lockedFor(2*time.Hour).Run).Status, "a job may take that long")
}
