package explore_test

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// These tests are about the runs that a test saves, and what it must find all the same.

// lookingUp reads some settings under the lock, and leaves without a release if the fatal one fails.
func lookingUp(settings []string, fatal string) guesttest.Program {
	return func(p *guesttest.Process) {
		if !recipe.SetNX(p) {
			return
		}
		for _, name := range settings {
			if p.Redis("GET", name) == guesttest.Failed {
				if name != fatal {
					recipe.Unlock(p)
				}
				p.Sleep(time.Minute) // It outlives its lease.
				return
			}
		}
		recipe.Increment(p)
		recipe.Unlock(p)
	}
}

func TestReadOfAConstantGetsOnlyAnErrorReply(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	settings := []string{"currency", "language", "limit", "rate", "zone"}
	plain, reading := test(t, lookingUp(settings[:1], "")), test(t, lookingUp(settings, ""))
	require.Equal(t, testreport.Pass, reading.Status)
	require.LessOrEqual(t, reading.Runs, plain.Runs+2*len(settings[1:]), "each has one error, and at most one recovery run")
	for _, want := range plain.Faults {
		got := reading.fault(t, want.ID)
		require.Equal(t, []any{want.TwoHolders, want.Data}, []any{got.TwoHolders, got.Data}, want.ID)
	}
	require.Len(t, test(t, lookingUp(settings, "limit")).Findings, len(reading.Findings)+1)
}

// ticking serves POST /pay, and calls a function every second once it has. Released is whether it has removed its key then.
func ticking(tick func(p proc, second int, released bool)) *forking {
	return &forking{forks: true, Program: func(p *guesttest.Process) {
		listener, seconds, worked, released := p.Listen(":80"), 0, false, false
		for {
			if p.Wait(listener.Readable, time.Second); p.TakeSignal() {
				p.Exit(guest.Exit{Code: guest.Terminated})
			}
			if worked {
				seconds++
				tick(p, seconds, released)
			}
			answerOne(p, listener, func(request string) string {
				if request[:4] != "POST" || !recipe.SetNX(p) {
					return response(http.StatusConflict, "", "")
				}
				p.Sleep(4 * time.Second)
				p.Post("doc")
				worked, released = true, p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) == "1"
				return response(http.StatusOK, "", "")
			})
		}
	}}
}

func TestCopyStopsEarlyOnlyOnACourseThatWasWatched(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	var injecting atomic.Bool
	var usual, unusual, watched atomic.Int64
	options := pauses
	options.Phase = func(phase discover.Phase) { injecting.Store(phase == explore.Injecting) }
	o, _ := ticking(func(p proc, second int, released bool) {
		switch {
		case !injecting.Load():
		case released && second == 3:
			usual.Add(1)
		case !released && second == 1:
			unusual.Add(1)
		case !released && second == 3:
			watched.Add(1)
		}
	}).test(t, options, "POST /pay")
	require.Equal(t, testreport.Pass, o.Status, o.text)
	require.Less(t, int(usual.Load()), o.Runs/2, "most runs have a copy that releases as usual")
	require.Positive(t, unusual.Load())
	require.Greater(t, watched.Load(), unusual.Load()*3/4, "only the end of a run cuts one short")

	for _, always := range []bool{false, true} {
		o, _ = ticking(func(p proc, second int, released bool) {
			if second == 3 && (always || !released) {
				plainDelete(p)
			}
		}).test(t, pauses, "POST /pay")
		o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	}
}

func TestLikeliestExperimentsComeFirstIfTimeIsShort(t *testing.T) {
	t.Parallel()
	budget, end := context.WithCancel(t.Context())
	defer end()
	report, err := explore.Test(t.Context(), targetOf(recipe.Job{Release: plainDelete}.Run), explore.Options{Time: budget,
		Phase: func(phase discover.Phase) {
			if phase == explore.Interleaving {
				end()
			}
		}})
	require.NoError(t, err)
	outcomeOf(t, report).requireBug(t, rules.ReleasesForeignLock, "plain delete")
}

func TestTimerThatOnlyASecondCopyHasIsNoPartOfItsRequest(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	service := &forking{forks: true, Program: func(p *guesttest.Process) {
		isFirst := p.Redis("INCR", "copies") == "1"
		for listener := p.Listen(":80"); ; {
			if p.Wait(listener.Readable, 5*time.Second); p.TakeSignal() {
				p.Exit(guest.Exit{Code: guest.Terminated})
			}
			if isFirst {
				p.Redis("GET", "tasks")
			} else {
				p.Redis("GET", "leader")
			}
			answerOne(p, listener, func(request string) string {
				if request[:4] != "POST" || !recipe.SetNX(p) {
					return response(http.StatusConflict, "", "")
				}
				p.Post("doc")
				recipe.Unlock(p)
				return response(http.StatusOK, "", "")
			})
		}
	}}
	target := targetOf(nil)
	target.Program.Runtime = service
	requesting("POST /pay")(&target)
	found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
	require.NoError(t, err)
	operations := found.Baseline.Spec.Trace(found.InSeries.Log).Operations
	require.Len(t, operations, 2)
	for _, o := range operations {
		require.Len(t, o.Requests, 3, "the acquire, the work and the release of %s", o.Client())
	}
}

func TestEarlyRunsLeaveLostUpdatesToTheSerialRuns(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	service := &forking{forks: true, Program: func(p proc) {
		p.Serve(":80", func(request string) int {
			if request == "POST /pay" {
				total := p.Redis("GET", "total") // reads early
				recipe.Job{Unmarked: true, Retries: 3, Work: func(p proc) { p.Redis("SET", "total", total+"1") }}.Run(p)
			}
			return http.StatusOK
		})
	}}
	budget, end := context.WithCancel(t.Context())
	defer end()
	o, _ := service.test(t, explore.Options{Time: budget, Phase: func(phase discover.Phase) {
		if phase == explore.Interleaving {
			end()
		}
	}}, "POST /pay")
	require.NotContains(t, o.text, "not deterministic")

	o, _ = service.test(t, explore.Options{FailFast: true}, "POST /pay")
	o.requireBug(t, "lost-update", "reads early")
	require.Contains(t, o.text, "In series")
}
