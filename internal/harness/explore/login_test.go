package explore_test

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// typing gives a target its requests as --request does.
func typing(t *testing.T, arguments ...string) func(*runner.Target) {
	var reader httpfile.Reader
	for _, argument := range arguments {
		require.NoError(t, reader.Read(argument))
	}
	return func(target *runner.Target) { target.Program.Requests = reader.Requests() }
}

func serveBytes(p *guesttest.Process, answer func(request string) string) {
	listener := p.Listen(":80")
	for !p.TakeSignal() {
		p.Wait(listener.Readable, 5*time.Second)
		answerOne(p, listener, answer)
	}
}

// answerOne answers a connection if one is waiting, and then closes it.
func answerOne(p *guesttest.Process, listener guest.Listener, answer func(request string) string) {
	conn, buffer := listener.Accept(), make([]byte, 1024)
	if conn == nil {
		return
	}
	defer conn.Close()
	n, err := conn.Read(buffer)
	if err == nil {
		err = conn.Write([]byte(answer(string(buffer[:n]))), guest.Caller{})
	}
	if err != nil {
		p.Log(err.Error())
	}
}

func response(status int, header, body string) string {
	return fmt.Sprintf("HTTP/1.1 %d\r\n%sContent-Length: %d\r\n\r\n%s", status, header, len(body), body)
}

// shop keeps its sessions in Redis, as Django does: with NX and a TTL, which makes them look like locks.
type shop struct {
	work func(p *guesttest.Process, user string) (status int)
	// refusal is the response to a caller who is not let in.
	refusal string
	// oneSession means that a login ends the user's earlier one.
	oneSession bool
}

func (s shop) run(p *guesttest.Process) {
	refusal := cmp.Or(s.refusal, response(http.StatusUnauthorized, "", ""))
	serveBytes(p, func(text string) string {
		r, err := httpfile.ParseWire(text)
		if err != nil {
			return response(http.StatusBadRequest, "", "")
		}
		if user := r.FormValue("user"); user != "" {
			p.Redis("INCR", "attempts")
			if r.FormValue("password") != "right" {
				return refusal
			}
			random := make([]byte, 16)
			p.Random(random)
			id := fmt.Sprintf("%x", random)
			p.Redis("SET", "session:"+id, "id-of-"+user, "NX", "EX", 3600)
			if s.oneSession {
				p.Redis("SET", "latest:id-of-"+user, id)
			}
			return response(http.StatusOK, "Set-Cookie: id="+id+"\r\n", `{"token": "`+id+`"}`)
		}
		id := cmp.Or(r.Header.Get("Authorization"), strings.TrimPrefix(r.Header.Get("Cookie"), "id="))
		user := p.Redis("GET", "session:"+id)
		if user == "nil" || user == guesttest.Failed || s.oneSession && p.Redis("GET", "latest:"+user) != id {
			return refusal
		}
		return response(s.work(p, user), "", "")
	})
}

func locked(job recipe.Job) func(*guesttest.Process, string) int {
	return func(p *guesttest.Process, _ string) int {
		status, job := http.StatusConflict, job
		job.Unmarked, job.After = true, func(*guesttest.Process) { status = http.StatusOK }
		job.Run(p)
		return status
	}
}

const (
	// The path does not give the login away.
	enter     = "POST /enter user=ann&password=right"
	withToken = "# @name in\n# @no-cookie-jar\nPOST /enter\n\nuser=ann&password=right\n###\n" +
		"POST /pay\nAuthorization: {{in.response.body.$.token}}"
)

func TestLockBehindALogin(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, requests := range map[string][]string{"cookie": {enter, "POST /pay"}, "token": {withToken}} {
		t.Run(name, func(t *testing.T) {
			o := test(t, shop{work: locked(recipe.Job{Release: plainDelete})}.run, typing(t, requests...))
			o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
			twin := test(t, shop{work: locked(recipe.Job{})}.run, typing(t, requests...))
			require.Equal(t, testreport.Pass, twin.Status)
			require.Equal(t, []string{recipe.Key}, twin.Lock.Keys)
		})
	}
}

func TestPreludeOfAnyLengthLeavesTheResult(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, prelude := range []int{1, 3} {
		race := func(job recipe.Job) outcome {
			return test(t, shop{work: locked(job)}.run,
				typing(t, append(slices.Repeat([]string{enter}, prelude), "POST /pay")...),
				func(target *runner.Target) { target.Raced, target.Program.Prelude = true, prelude })
		}
		race(recipe.Job{Release: plainDelete}).requireBug(t, rules.ReleasesForeignLock, "plain delete")
		require.Equal(t, testreport.Pass, race(recipe.Job{}).Status)
	}
}

func TestFailedLoginCannotPass(t *testing.T) {
	t.Parallel()
	const wrong = "POST /login user=ann&password=wrong"
	for name, c := range map[string]struct {
		refusal  string
		requests []string
		want     string
	}{
		"401":       {"", []string{wrong, "POST /pay"}, "the rest of POST /login: without any fault it gets 401"},
		"no cookie": {"", []string{enter, "# @no-cookie-jar\nPOST /pay"}, "the rest of POST /pay: without any fault it gets 401"},
		"403":       {response(403, "", ""), []string{strings.Replace(enter, "right", "wrong", 1), "POST /pay"}, "it gets 403"},
		"redirect": {response(302, "Location: /login?next=/\r\n", ""), []string{enter, "# @no-cookie-jar\nPOST /pay"},
			"Found to /login?next=/"},
		"200": {response(200, "", "denied"), []string{wrong, "POST /pay"}, "no lock is taken and no data written after the login"},
		"no token": {response(200, "", "{}"), []string{strings.Replace(withToken, "right", "wrong", 1)},
			"the requests that use the response to POST /enter: without any fault it gets 200 OK, and that has no JSON value $.token"},
		"trailing slash": {response(307, "Location: /pay/\r\n", ""), []string{"POST /a user=ann", "POST /pay"},
			"redirects are not followed"},
	} {
		t.Run(name, func(t *testing.T) {
			o := test(t, shop{work: locked(recipe.Job{}), refusal: c.refusal}.run, typing(t, c.requests...))
			require.Equal(t, testreport.Inconclusive, o.Status)
			require.Contains(t, o.text, c.want)
		})
	}
}

func TestCallersWhoNeverMeetCannotPass(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	strict := shop{work: locked(recipe.Job{}), oneSession: true}
	o := test(t, strict.run, typing(t, enter, "POST /pay"))
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "each caller needs an account")
	require.Equal(t, testreport.Pass, test(t, strict.run, typing(t, strings.Replace(enter, "ann", "u{{$caller}}", 1), "POST /pay")).Status)

	ownLock := func(p *guesttest.Process) {
		p.Serve(":80", func(request string) int {
			key := "lock:" + strings.TrimPrefix(request, "POST /pay/")
			if p.Redis("SET", key, 1, "NX", "EX", 10) != "OK" {
				return http.StatusConflict
			}
			p.Redis("INCR", "paid")
			p.Redis("DEL", key)
			return http.StatusOK
		})
	}
	require.NotEqual(t, testreport.Pass, test(t, ownLock, typing(t, "POST /pay/{{$guid}}")).Status)
}

// reserve gives a seat to the user of a session, who may ask for it again.
func reserve(atomically bool) func(*guesttest.Process, string) int {
	return func(p *guesttest.Process, user string) int {
		switch owner := p.Redis("GET", "seat"); { // the check
		case owner == user:
		case owner != "nil", atomically && p.Redis("SET", "seat", user, "NX", "EX", 600) != "OK":
			return http.StatusConflict
		case !atomically:
			p.Redis("SETEX", "seat", 600, user)
		}
		return http.StatusOK
	}
}

func TestOwnerFromTheSessionNeedsSeveralAccounts(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	same := test(t, shop{work: reserve(false)}.run, typing(t, enter, "POST /seat"))
	require.Equal(t, testreport.Inconclusive, same.Status)
	require.Contains(t, same.text, "put {{$caller}} into the user's name")
	several := typing(t, strings.Replace(enter, "ann", "u{{$caller}}", 1), "POST /seat")
	test(t, shop{work: reserve(false)}.run, several).requireBug(t, "accepts-twice", "the check")
	require.Equal(t, testreport.Pass, test(t, shop{work: reserve(true)}.run, several).Status)
}

func TestSessionIsNeitherLockNorBlindWrite(t *testing.T) {
	t.Parallel()
	count := func(p *guesttest.Process, _ string) int { p.Redis("INCR", "paid"); return http.StatusOK }
	o := test(t, shop{work: count, oneSession: true}.run, typing(t, "POST /login user=u{{$caller}}&password=right", "POST /pay"))
	require.Equal(t, testreport.Pass, o.Status)
	require.Empty(t, o.Lock.Keys)
}

func TestRetryRepeatsItsRandomValues(t *testing.T) {
	t.Parallel()
	retries := 0
	test(t, func(p *guesttest.Process) {
		failed := ""
		p.Serve(":80", func(request string) int {
			if failed == request {
				retries++
			}
			if p.Redis("INCR", "paid") == guesttest.Failed {
				failed = request
				return http.StatusServiceUnavailable
			}
			return http.StatusOK
		})
	}, typing(t, "POST /pay/{{$timestamp}}/{{$guid}}"))
	require.Positive(t, retries)
}

func TestHTTP2IsNamed(t *testing.T) {
	t.Parallel()
	const settings, named = "\x00\x00\x00\x04\x00\x00\x00\x00\x00", "speaks gRPC or another protocol over HTTP/2 only"
	speaks := func(toHTTP2, toOptions, toOthers string) guesttest.Program {
		return func(p *guesttest.Process) {
			serveBytes(p, func(request string) string {
				method, _, _ := strings.Cut(request, " ")
				return map[string]string{"PRI": toHTTP2, "OPTIONS": toOptions, "POST": toOthers}[method]
			})
		}
	}
	pay, grpc := requesting("POST /pay"), response(415, "Content-Type: application/grpc\r\n", "")
	require.Contains(t, test(t, speaks(settings, settings, settings), pay).text, named)
	require.Contains(t, test(t, speaks(settings, settings, settings)).text, named)
	require.Contains(t, test(t, speaks(settings, "", ""), pay).text, named)
	require.Contains(t, test(t, speaks(settings, grpc, grpc), pay).text, named)
	require.NotContains(t, test(t, speaks(settings, response(200, "", ""), ""), pay).text, named)
	require.NotContains(t, test(t, speaks("", "", ""), pay).text, named)
}

func TestSecondCallerLogsInBeforeAPause(t *testing.T) {
	t.Parallel()
	met := false
	test(t, func(p *guesttest.Process) {
		listener, logins := p.Listen(":80"), 0
		var serve func(limit time.Duration)
		serve = func(limit time.Duration) {
			p.Wait(listener.Readable, limit)
			if p.TakeSignal() {
				p.Exit(guest.Exit{Code: guest.Terminated})
			}
			answerOne(p, listener, func(request string) string {
				if strings.HasPrefix(request, "POST /login") {
					logins++
					if logins == 1 {
						p.Sleep(20 * time.Millisecond) // It connects to its database.
					}
				} else if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) == "OK" {
					began := p.Monotonic()
					for end := began + 200*time.Millisecond; p.Monotonic() < end; {
						serve(end - p.Monotonic())
					}
					p.Redis("INCR", "paid")
					met = met || logins == 2 && listener.Readable() && p.Monotonic() > began+10*time.Second
					recipe.Unlock(p)
				}
				return response(http.StatusOK, "", "")
			})
		}
		for {
			serve(5 * time.Second)
		}
	}, typing(t, "POST /login", "POST /pay"))
	require.True(t, met, "no second caller waited with its work for a copy whose lease had expired")
}

// This is how express-session works.
func TestSessionThatIsSavedBeforeTheLastByteIsNoLock(t *testing.T) {
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p *guesttest.Process) {
		listener, buffer, id := p.Listen(":80"), make([]byte, 1024), make([]byte, 16)
		for !p.TakeSignal() {
			p.Wait(listener.Readable, 5*time.Second)
			conn := listener.Accept()
			if conn == nil {
				continue
			}
			n, err := conn.Read(buffer)
			err = errors.Join(err, conn.Write([]byte("HTTP/1.1 200\r\nContent-Length: 2\r\n\r\no"), guest.Caller{}))
			if request := string(buffer[:n]); strings.HasPrefix(request, "POST /login") {
				p.Random(id)
				p.Redis("SET", fmt.Sprintf("session:%x", id), "ann", "EX", 3600)
			} else if strings.HasPrefix(request, "POST /leave") {
				p.Redis("INCR", "visits")
				p.Redis("GETDEL", fmt.Sprintf("session:%x", id))
			}
			if err := errors.Join(err, conn.Write([]byte("k"), guest.Caller{})); err != nil {
				p.Log(err.Error())
			}
			conn.Close()
		}
	}, typing(t, "POST /login", "POST /leave"))
	require.Empty(t, o.Lock.Keys)
	require.Equal(t, testreport.Pass, o.Status)
}

func TestSpentTokenIsNoFailedLogin(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	spending := func(work func(proc) bool) outcome {
		return testRoute(t, "POST /verify", func(p proc) int {
			if p.Redis("GETDEL", "code") != "1" {
				return http.StatusUnauthorized
			}
			return statusIf(work(p))
		}, seededWith("SET", "code", 1))
	}
	openSession := func(p proc) bool { return isToken(p.Redis("INCR", "sessions")) }
	assert.Equal(t, testreport.Pass, spending(openSession).Status)
	unmet := spending(func(p proc) bool { return underLock(p, "user", func() bool { return openSession(p) }) })
	assert.Equal(t, testreport.Inconclusive, unmet.Status, "no two callers get to the lock")
}
