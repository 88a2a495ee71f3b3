package explore_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/harness/walltime"
	"locksim/internal/testing/thorough"
	"locksim/picture"
)

// These tests are about a timeout that a request sets, and about a job that runs once a day.

// withTimeout is a service whose POST /hold reserves an item, and sets a timeout if it succeeds.
func withTimeout(delay time.Duration, hold func(proc) bool, pay func(proc) int, timeout func(proc)) func(proc) {
	return func(p proc) {
		var due []time.Duration
		for listener := p.Listen(":80"); !p.TakeSignal(); {
			wait := time.Duration(-1)
			if len(due) > 0 {
				wait = max(0, due[0]-p.Monotonic())
			}
			p.Wait(listener.Readable, wait)
			answerOne(p, listener, func(request string) string {
				switch {
				case strings.HasPrefix(request, "POST /pay"):
					return response(pay(p), "", "")
				case !strings.HasPrefix(request, "POST /hold") || !hold(p):
					return response(http.StatusConflict, "", "")
				}
				due = append(due, p.Monotonic()+delay)
				return response(http.StatusOK, "", "")
			})
			if len(due) > 0 && p.Monotonic() >= due[0] {
				due = due[1:]
				timeout(p)
			}
		}
	}
}

func holdOrder(p proc) bool {
	return p.Redis("EVAL", `if redis.call("HGET", KEYS[1], "state") ~= "free" then return 0 end
		redis.call("DECR", KEYS[2]) redis.call("HSET", KEYS[1], "state", "pending") return 1`, 2, "order", "stock") == "1"
}

func payOrder(p proc) int { return statusIf(moveState(p, "pending", "paid")) }

var freeOrder = seededWith("HSET", "order", "state", "free")

func holdAndPay(t *runner.Target) {
	requesting("POST /hold", "POST /pay")(t)
	freeOrder(t)
}

func inCollection(t *runner.Target) { t.Raced, t.Collection = true, &runner.Collection{} }

func TestTimeoutOfOneRequestMeetsAnother(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	inSequence := func(*runner.Target) {}
	for name, form := range map[string]func(*runner.Target){"sequence": inSequence, "collection": inCollection} {
		for _, delay := range []time.Duration{30 * time.Second, 15 * time.Minute, 24 * time.Hour} {
			t.Run(fmt.Sprint(name, " ", delay), func(t *testing.T) {
				race := func(expire stateChange) outcome {
					return testWith(t, experiment.Everyday, withTimeout(delay, holdOrder, payOrder, sweepingAfter(0, expire)), holdAndPay, form)
				}
				require.Equal(t, testreport.Fail, race(overwriteState).Status)
				race(moveState).requireTimerRaced(t)
			})
		}
	}
}

func TestTimeoutFiresAtTheDeadlineOfARequest(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const lifetime = 10 * time.Minute
	hold := func(p proc) bool {
		p.Redis("ZADD", "due", (p.Wall() - walltime.Epoch + lifetime).Milliseconds(), "order")
		return holdOrder(p)
	}
	pay := func(p proc) int {
		return payingWithin(time.Duration(numberIn(p.Redis("ZSCORE", "due", "order")))*time.Millisecond, overwriteState)(p)
	}
	race := func(grace time.Duration) outcome {
		return testWith(t, experiment.Everyday, withTimeout(lifetime+grace, hold, pay, sweepingAfter(0, moveState)), holdAndPay, inCollection)
	}
	race(0).requireAged(t, "A deadline passes")
	race(5 * time.Second).requireTimerRaced(t)
}

func TestTimeoutsOfTwoCopiesMeet(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	hold := func(p proc) bool {
		return p.Redis("GET", "lapsed") != "1000" && p.Redis("HINCRBY", "item", "held", 1) != ""
	}
	race := func(timeout func(proc)) outcome {
		return testWith(t, experiment.Everyday, withTimeout(time.Hour, hold, nil, timeout), requesting("POST /hold"))
	}
	race(func(p proc) { p.Redis("SET", "lapsed", numberIn(p.Redis("GET", "lapsed"))+1) }).requireAged(t, "c1's timer")
	race(func(p proc) { p.Redis("INCR", "lapsed") }).requireTimerRaced(t)
}

func TestTimeoutThatEndsWithinThePreparationIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	service := withTimeout(2*time.Second, holdOrder, payOrder, sweepingAfter(0, moveState))
	o := testWith(t, experiment.Everyday, service, holdAndPay, inCollection)
	o.requireClean(t)
	require.Contains(t, o.fault(t, "contention").Assumptions, "no request meets the later work of an earlier one")
	require.Contains(t, o.fault(t, "kill").Assumptions, "work after a response may be lost")
}

// daily is a service with a job at 03:17, which it skips if it is late. It looks at the clock at least once in some time.
func daily(poll time.Duration, handle func(proc) int, job func(proc)) func(proc) {
	const day, timeOfDay = 24 * time.Hour, 3*time.Hour + 17*time.Minute
	return func(p proc) {
		var due time.Duration
		for listener := p.Listen(":80"); !p.TakeSignal(); {
			if p.Monotonic() >= due {
				if (p.Wall()-timeOfDay)%day < time.Second {
					job(p)
					p.Sleep(time.Second)
				}
				due = p.Monotonic() + min(poll, day-(p.Wall()-timeOfDay)%day)
			}
			p.Wait(listener.Readable, due-p.Monotonic())
			answerOne(p, listener, func(request string) string {
				if !strings.HasPrefix(request, "POST") {
					return response(http.StatusNotFound, "", "")
				}
				return response(handle(p), "", "")
			})
		}
	}
}

func testDaily(t *testing.T, poll time.Duration, handle func(proc) int, job func(proc)) outcome {
	return testWith(t, experiment.Everyday, daily(poll, handle, job), requesting("POST /pay"), pendingOrder)
}

func TestDailyJobIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, poll := range []time.Duration{time.Second, runner.Never} {
		for _, age := range []time.Duration{time.Hour, 30 * 24 * time.Hour} {
			t.Run(fmt.Sprint(poll, " ", age), func(t *testing.T) {
				testDaily(t, poll, payOrder, sweepingAlone(age, overwriteState)).requireAged(t, "c2's timer")
				testDaily(t, poll, sending("DECR stock"), sweepingAfter(age, overwriteState)).requireAged(t, "c1's timer")
				testDaily(t, poll, payOrder, sweepingAfter(age, moveState)).requireTimerRaced(t)
			})
		}
	}
}

func TestDailyJobThatEveryCopyRepeatsIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	assumptions := func(command string) []string {
		o := testDaily(t, runner.Never, sending("DECR stock"), func(p proc) { p.Redis(command, "stock", 10) })
		o.requireTimerRaced(t)
		return o.fault(t, "contention").Assumptions
	}
	require.Equal(t, []string{"a scheduled job may run twice"}, assumptions("INCRBY"))
	require.Empty(t, assumptions("SET"))
}

func TestDailyJobWithoutWorkIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for key, isListed := range map[string]bool{"stock": true, "settings": false} {
		o := testDaily(t, runner.Never, sending("DECR stock"), func(p proc) { p.Redis("GET", key) })
		require.Equal(t, isListed, strings.Contains(fmt.Sprint(o.NotTested), "the work of a scheduled job"))
		require.Equal(t, isListed, slices.Contains(o.fault(t, "contention").Assumptions, "a scheduled job finds no work"))
		require.Contains(t, fmt.Sprint(o.NotTested), "scheduled jobs are waited for 25 h")
	}
}

func TestPictureDoesNotBlameTheWaitForOldData(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	drawn := func(o outcome) picture.Picture {
		require.Equal(t, testreport.Fail, o.Status)
		p := picture.Picture{Title: "c1 was paused."}
		o.Blame(0, &p)
		return p
	}
	aged := drawn(testDaily(t, runner.Never, payOrder, sweepingAlone(time.Hour, overwriteState)))
	require.Contains(t, aged.Title, "c2's timer")
	require.Contains(t, aged.Caveat, "only let the data age")
	young := drawn(raceHandlers(t, payOrder, expiringAfter(0, overwriteState), pendingOrder))
	require.Equal(t, picture.Picture{Title: "c1 was paused."}, young)
}

func TestHourlyJobThatAlwaysWritesFiresInOneCopyAtATime(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(job func(proc)) outcome {
		service := withTimer(time.Second, sending("DECR stock"), func(p proc) {
			if p.Wall()%time.Hour < time.Second {
				job(p)
			}
		})
		dozing := func(t *runner.Target) { t.Program.Runtime = &forking{Program: service, forks: true} }
		return testWith(t, experiment.Everyday, nil, dozing, requesting("POST /buy"), pendingOrder)
	}
	race(func(p proc) { p.Redis("SET", "stock", numberIn(p.Redis("GET", "stock"))+5) }).requireAged(t, "timer")
	race(func(p proc) { p.Redis("INCRBY", "stock", 5) }).requireTimerRaced(t)
}
