package explore_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// testOutbox tests a service with one route, and a timer that fires every 20 s.
func testOutbox(t *testing.T, handle func(proc) int, round func(proc), changes ...func(*runner.Target)) outcome {
	return testTimer(t, 20*time.Second, handle, round, changes...)
}

func testTimer(t *testing.T, period time.Duration, handle func(proc) int, round func(proc), changes ...func(*runner.Target)) outcome {
	return testWith(t, experiment.Everyday, withTimer(period, handle, round), append(changes, requesting("POST /orders"))...)
}

func withTimer(period time.Duration, handle func(proc) int, round func(proc)) func(proc) {
	return func(p proc) {
		due := p.Monotonic() + period
		for listener := p.Listen(":80"); !p.TakeSignal(); {
			p.Wait(listener.Readable, max(0, due-p.Monotonic()))
			answerOne(p, listener, func(request string) string {
				if !strings.HasPrefix(request, "POST") {
					return response(http.StatusNotFound, "", "")
				}
				return response(handle(p), "", "")
			})
			if p.Monotonic() >= due {
				p.Background = true
				round(p)
				p.Background, due = false, p.Monotonic()+period
			}
		}
	}
}

func placeOrder(p proc) int {
	p.Redis("SADD", "open", p.Redis("INCR", "orders"))
	return http.StatusOK
}

func orderIfFree(p proc) int {
	status := http.StatusConflict
	ifFree(p, func() { status = placeOrder(p) })
	return status
}

func orderOnce(p proc) int {
	if p.Redis("INCR", "orders") != "1" {
		return http.StatusConflict
	}
	p.Redis("SADD", "open", 1)
	return http.StatusOK
}

func asOnlyRelay(p proc, work func()) {
	if p.Redis("SET", "relay", p.Name(), "NX", "PX", 10000) == "OK" {
		work()
		p.Redis("EVAL", "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end", 1, "relay", p.Name())
	}
}

func relayUnderLock(p proc) { asOnlyRelay(p, func() { sendThenMark(p, openJobs(p)) }) }

func eachClaimed(work func(p proc, job int)) func(proc) {
	return func(p proc) {
		for _, job := range openJobs(p) {
			if p.Redis("SREM", "open", job) == "1" {
				work(p, job)
			}
		}
	}
}

func TestAnyCopyMayDoTheWorkThatARequestLeaves(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	claimed := eachClaimed(func(p proc, _ int) { p.Post("mail") })
	for name, c := range map[string]struct {
		handle func(proc) int
		round  func(proc)
	}{
		"by a copy that has refused": {orderIfFree, claimed},
		"from a set that is no lock": {orderOnce, claimed},
		"under its name":             {orderIfFree, eachClaimed(func(p proc, job int) { p.Redis("HSET", "senders", job, p.Name()) })},
		"under a lease of its own":   {orderIfFree, relayUnderLock},
		"again after a crash": {placeOrder, func(p proc) {
			if len(openJobs(p)) > 0 {
				relayUnderLock(p)
			}
		}},
		"in one batch": {placeOrder, func(p proc) {
			jobs := 0
			eachClaimed(func(proc, int) { jobs++ })(p)
			if jobs > 0 {
				p.Post("mail")
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			o := testOutbox(t, c.handle, c.round)
			require.Equal(t, testreport.Pass, o.Status)
			require.Empty(t, o.rules(rules.Warning))
			require.Contains(t, o.fault(t, "contention").Assumptions, "a job may be lost")
		})
	}
}

func TestRelaysMustNotRace(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		handle func(proc) int
		round  func(proc)
		rule   string
	}{
		"marked afterwards": {orderIfFree, func(p proc) { sendThenMark(p, openJobs(p)) }, "repeated-effect"},
		"listed before the lock": {placeOrder, func(p proc) {
			jobs := openJobs(p)
			asOnlyRelay(p, func() { sendThenMark(p, jobs) })
		}, "repeated-effect"},
		"with a total": {placeOrder, eachClaimed(func(p proc, _ int) { p.Redis("SET", "total", p.Redis("GET", "total")+"+") }), "lost-update"},
		"with a check": {placeOrder, eachClaimed(func(p proc, job int) {
			if p.Redis("LLEN", "winners") == "0" {
				p.Redis("RPUSH", "winners", job)
			}
		}), "repeated-effect"},
		"cleared as a whole": {placeOrder, func(p proc) {
			asOnlyRelay(p, func() {
				if jobs := openJobs(p); len(jobs) > 0 {
					p.Redis("INCRBY", "sent", len(jobs))
					p.Redis("DEL", "open")
				}
			})
		}, "not-serializable"},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, []string{c.rule}, testOutbox(t, c.handle, c.round).rules(rules.Error))
		})
	}
}

func TestRequestsAreRacedThoughOnlyATimerHasALock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	oversells := func(p proc) int {
		if p.Redis("EXISTS", "orders") != "0" {
			return http.StatusConflict
		}
		return placeOrder(p)
	}
	require.Contains(t, testOutbox(t, oversells, relayUnderLock).rules(rules.Error), "accepts-twice")

	o := testOutbox(t, orderOnce, relayUnderLock)
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, o.fault(t, "kill").Assumptions, "no fault hits a request")
	require.NotContains(t, o.fault(t, "contention").Assumptions, "the requests need no lock")

	o = testOutbox(t, func(p proc) int {
		p.Redis("GET", "orders")
		p.Redis("SET", "buyer", p.Name()) // No outcome of that can be wrong, and what surrounds it may be a lock.
		return placeOrder(p)
	}, relayUnderLock)
	require.Contains(t, o.fault(t, "contention").Assumptions, "the requests need no lock")

	o = testOutbox(t, oversells, relayUnderLock, func(target *runner.Target) { target.Program.Lock = []string{"relay"} })
	require.Contains(t, o.fault(t, "contention").Assumptions, "the requests need no lock")
}

func TestBacklogOfAServicesTimerIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for key, assumed := range map[string]bool{"open": true, "closed": false} {
		o := testOutbox(t, func(p proc) int {
			p.Redis("INCR", "visits")
			return http.StatusOK
		}, func(p proc) { sendThenMark(p, openJobs(p)) }, seededWith("SADD", key, 1))
		require.Equal(t, assumed, strings.Contains(o.text, "no two timers take the same job"))
	}
}

func TestJobInFlightIsNoLockButAPooledTokenIs(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const take = "if redis.call('SISMEMBER', KEYS[2], 1) == 0 and redis.call('SREM', KEYS[1], 1) == 1 then " +
		"return redis.call('SADD', KEYS[2], 1) end"
	for isLock, end := range map[bool][]any{false: {"SREM", "busy", 1}, true: {"SMOVE", "busy", "open", 1}} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("EVAL", take, 2, "open", "busy") == "1" {
				p.Post("mail")
				p.Redis(end...)
			}
		}, seededWith("SADD", "open", 1))
		require.Equal(t, isLock, strings.Contains(o.text, "Lock: busy"))
	}
}

func TestRequestsMayFindWorkStillWaiting(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const pushIfEmpty = "if redis.call('LLEN', KEYS[1]) == 0 then return redis.call('RPUSH', KEYS[1], 1) end"
	for want, enqueue := range map[testreport.Status]func(proc) bool{
		testreport.Pass: func(p proc) bool { return p.Redis("EVAL", pushIfEmpty, 1, "jobs") == "1" },
		testreport.Fail: func(p proc) bool { return p.Redis("LLEN", "jobs") == "0" && p.Redis("RPUSH", "jobs", 1) != "" },
	} {
		o := testOutbox(t, func(p proc) int {
			p.Redis("INCR", "attempts")
			return map[bool]int{true: http.StatusAccepted, false: http.StatusTooManyRequests}[enqueue(p)]
		}, func(p proc) {
			if p.Redis("LPOP", "jobs") == "1" {
				p.Redis("INCR", "exports")
			}
		})
		require.Equal(t, want, o.Status)
		require.NotContains(t, o.text, "gives up")
	}
}

func TestRelayWhoseLockIsBusyMustPutItsJobBack(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for putsBack, want := range map[bool]testreport.Status{true: testreport.Pass, false: testreport.Fail} {
		o := testOutbox(t, func(p proc) int {
			p.Redis("INCR", "orders")
			p.Redis("RPUSH", "jobs", 1)
			return http.StatusOK
		}, func(p proc) {
			if p.Redis("LPOP", "jobs") == "1" && !whileLocked(p, func() { recipe.Increment(p) }) && putsBack {
				p.Redis("RPUSH", "jobs", 1)
			}
		})
		require.Equal(t, want, o.Status)
	}
}
