package explore_test

import (
	"fmt"
	"net/http"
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

// flight lets one caller compute a result, for which the others wait.
type flight struct {
	// timeout is how long they do, or 0 for ever. Then they give up, or try the lock again.
	timeout time.Duration
	retries bool
	// blocks means that they wait in one request, and otherwise they poll.
	blocks bool
}

func (f flight) get(p proc) int {
	for p.Redis("GET", "result") == "nil" {
		switch p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) {
		case "OK":
			f.compute(p)
			recipe.Unlock(p)
			return http.StatusOK
		case "nil":
			if !f.await(p) && !f.retries {
				return http.StatusConflict
			}
		default:
			return http.StatusServiceUnavailable
		}
	}
	return http.StatusOK
}

func (f flight) compute(p proc) {
	if p.Redis("GET", "result") != "nil" {
		return
	}
	p.Redis("INCR", "builds")
	p.Sleep(time.Second)
	p.Redis("SET", "result", 42)
	if f.blocks {
		p.Redis("RPUSH", "done", 1)
	}
}

func (f flight) await(p proc) bool {
	if f.blocks {
		p.Timeout = 24 * time.Hour
		return p.Redis("BRPOPLPUSH", "done", "done", f.timeout.Seconds()) == "1" // the wait
	}
	for began := p.Monotonic(); f.timeout == 0 || p.Monotonic()-began < f.timeout; p.Sleep(time.Second) {
		if p.Redis("GET", "result") != "nil" { // the wait
			return true
		}
	}
	return false
}

func TestWaitForTheResultOfADeadHolderHasToEnd(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, f := range []flight{{}, {timeout: time.Second, retries: true}, {timeout: 5 * time.Minute}} {
		for _, f.blocks = range []bool{false, true} {
			t.Run(fmt.Sprintf("%+v", f), func(t *testing.T) {
				seed := seededWith("SET", "builds", 0)
				for _, o := range []outcome{testWith(t, experiment.Everyday, func(p proc) { f.get(p) }, seed), testRoute(t, "POST /get", f.get, seed)} {
					if f.timeout == 0 {
						o.requireBug(t, "stalled-waiter", "the wait")
					} else {
						require.Equal(t, testreport.Pass, o.Status)
						require.NotContains(t, o.rules(rules.Warning), "stalled-waiter")
					}
				}
			})
		}
	}
}

// The holder leaves its result only for those that have signed up by then. A dead holder's followers are cared for.
func TestFollowerMustNotMissTheResultOfALiveHolder(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, looksAgain := range []bool{false, true} {
		o := testRoute(t, "POST /get", func(p proc) int {
			if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) == "OK" {
				p.Redis("INCR", "builds")
				p.Sleep(time.Second)
				p.Redis("DEL", "waiting")
				recipe.Unlock(p)
				return http.StatusOK
			}
			p.Redis("SET", "waiting", 1)
			isBusy := func() bool { return p.Redis("EXISTS", recipe.Key) == "1" }
			for watches := looksAgain || isBusy(); !watches || isBusy(); p.Sleep(time.Second) {
				if p.Redis("EXISTS", "waiting") != "1" { // the wait
					break
				}
			}
			return http.StatusAccepted
		}, func(target *runner.Target) { target.Program.Data = []string{"builds"} })
		if looksAgain {
			require.Equal(t, testreport.Pass, o.Status)
		} else {
			o.requireBug(t, "stalled-waiter", "the wait")
			require.Contains(t, o.Findings[0].Detail, "c1 releases")
		}
	}
}

func TestWaitThatIsTooCostlyToOutlastIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		if p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 86400) == "OK" {
			flight{}.compute(p)
			recipe.Unlock(p)
		} else {
			flight{}.await(p)
		}
	})
	require.Contains(t, o.fault(t, "kill").Assumptions, "a copy may wait for ever")
}
