package explore_test

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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

// forking claims to fork, and notes when the processes of c2 boot.
type forking struct {
	guesttest.Program
	forks bool
	boots sync.Map
}

func (f *forking) Forks() bool { return f.forks }

func (f *forking) Run(host guest.Host) guest.Exit {
	if host.Name() == "c2" {
		f.boots.Store(host.PeekWall(), true)
	}
	return f.Program.Run(host)
}

func (f *forking) distinctBoots() (count int) {
	f.boots.Range(func(_, _ any) bool { count++; return true })
	return count
}

func (f *forking) test(t *testing.T, options explore.Options, requests ...string) (outcome, *findings.Report) {
	target := targetOf(nil)
	target.Program.Runtime = f
	requesting(requests...)(&target)
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	return outcomeOf(t, report), report
}

var pauses = explore.Options{Profile: "pauses"}

func TestServiceBootsOnceForAllRuns(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	shared := &forking{Program: service(recipe.Job{Release: plainDelete}), forks: true}
	o, report := shared.test(t, explore.Options{}, "POST /pay")
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.Equal(t, 1, shared.distinctBoots())
	require.Contains(t, report.Program, "probe=true")

	separate := &forking{Program: shared.Program}
	control, _ := separate.test(t, explore.Options{}, "POST /pay")
	require.Greater(t, separate.distinctBoots(), 10)
	require.Len(t, o.Faults, len(control.Faults))
	for _, want := range control.Faults {
		got := o.fault(t, want.ID)
		require.Equal(t, []any{want.TwoHolders, want.Data}, []any{got.TwoHolders, got.Data}, want.ID)
	}

	twin, _ := (&forking{Program: service(recipe.Job{}), forks: true}).test(t, explore.Options{}, "POST /pay")
	require.Equal(t, testreport.Pass, twin.Status)
}

func TestSlowBootStillMeetsTheHolder(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	slow := &forking{forks: true, Program: func(p *guesttest.Process) {
		p.Sleep(20 * time.Second)
		service(recipe.Job{Release: plainDelete})(p)
	}}
	o, _ := slow.test(t, pauses, "POST /pay")
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.True(t, o.fault(t, "pause").TwoHolders)
}

func TestStartUpThatClearsTheLockIsFound(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o, _ := (&forking{forks: true, Program: func(p *guesttest.Process) {
		p.Redis("DEL", recipe.Key) // stale lock
		service(recipe.Job{})(p)
	}}).test(t, pauses, "POST /pay")
	o.requireBug(t, rules.ReleasesForeignLock, "stale lock")
}

func TestHandlerForEveryMethodIsNotProbed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o, report := (&forking{forks: true, Program: func(p *guesttest.Process) {
		p.Serve(":8080", func(string) int { recipe.Job{Unmarked: true, Retries: -1}.Run(p); return http.StatusOK })
	}}).test(t, pauses, "POST /pay")
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, report.Program, "trigger=request")
	require.NotContains(t, report.Program, "probe")
}

func TestTimerIsDelayedOnlyIfItIsSetAfterListening(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const delay = 3 * time.Second
	for setAfter, trigger := range map[bool]require.ComparisonAssertionFunc{true: require.Contains, false: require.NotContains} {
		o, report := (&forking{forks: true, Program: func(p *guesttest.Process) {
			due := p.Monotonic() + delay
			if p.Listen(":8080"); setAfter {
				due = p.Monotonic() + delay
			}
			p.Sleep(max(0, due-p.Monotonic()))
			recipe.Job{Release: plainDelete}.Run(p)
		}}).test(t, pauses)
		o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
		trigger(t, report.Program, "trigger=listen")
	}
}

func TestFailFastStopsAtTheFirstBugThatIsNotAllowed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, forks := range []bool{false, true} {
		buggy := &forking{Program: service(recipe.Job{Release: plainDelete}), forks: forks}
		whole, _ := buggy.test(t, explore.Options{}, "POST /pay")
		fast, _ := buggy.test(t, explore.Options{FailFast: true}, "POST /pay")
		fast.requireBug(t, rules.ReleasesForeignLock, "plain delete")
		require.Less(t, fast.Runs, whole.Runs/2)
		require.Contains(t, fast.text, "--fail-fast stops at the first bug")
		again, _ := buggy.test(t, explore.Options{FailFast: true}, "POST /pay")
		require.Equal(t, fast.text, again.text)

		allowing, _ := buggy.test(t, explore.Options{FailFast: true, Allow: []string{rules.ReleasesForeignLock}}, "POST /pay")
		require.Equal(t, whole.text, allowing.text)
	}
}

func TestFailFastAnnouncesOnlyWhatItReports(t *testing.T) {
	t.Parallel()
	twoBugs := recipe.Job{Release: plainDelete, Acquire: func(p proc) bool {
		return p.Redis("SETNX", recipe.Key, p.Name()) == "1" && p.Redis("EXPIRE", recipe.Key, 10) == "1"
	}}
	var announced, reported []string
	var mutex sync.Mutex
	options := explore.Options{FailFast: true}
	options.Found = func(f findings.Finding) {
		mutex.Lock()
		defer mutex.Unlock()
		announced = append(announced, f.Rule)
	}
	options.Progress = func(int, int) {
		mutex.Lock()
		defer mutex.Unlock()
		assert.Empty(t, announced, "while experiments run, it is not known which of them count")
	}
	report, err := explore.Test(t.Context(), targetOf(twoBugs.Run), options)
	require.NoError(t, err)
	for _, f := range report.Findings {
		if f.Level == rules.Error {
			reported = append(reported, f.Rule)
		}
	}
	require.NotEmpty(t, reported)
	require.ElementsMatch(t, reported, announced)
}

func TestInterruptedTestDescribesItsFindingWithoutAnotherRun(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	var minimizing, ranAgain atomic.Bool
	target := targetOf(func(p *guesttest.Process) {
		ranAgain.CompareAndSwap(false, minimizing.Load())
		recipe.Job{Release: plainDelete}.Run(p)
	})
	report, err := explore.Test(ctx, target, explore.Options{
		Found: func(findings.Finding) { cancel() },
		Phase: func(phase discover.Phase) { minimizing.Store(phase == explore.Minimizing) },
	})
	require.ErrorIs(t, err, context.Canceled)
	require.False(t, ranAgain.Load())
	o := outcomeOf(t, report)
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.NotEmpty(t, o.Findings[0].Timeline)
	require.Contains(t, o.text, "interrupted")
}

func TestKeyThatIsSetAtBootIsOnlyListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o, report := (&forking{forks: true, Program: func(p *guesttest.Process) {
		p.Redis("SET", "last-sweep", p.Name(), "NX", "EX", 30)
		service(recipe.Job{Release: plainDelete})(p)
	}}).test(t, pauses, "POST /pay")
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.Contains(t, report.Program, "trigger=request")

	o, _ = (&forking{forks: true, Program: func(p *guesttest.Process) {
		if p.Redis("SET", recipe.Key, p.Name(), "NX") != "OK" { // Only one copy serves.
			return
		}
		p.Serve(":8080", func(request string) int {
			if request == "POST /pay" {
				p.Redis("SET", "seen", p.Name(), "NX", "EX", 30)
			}
			return http.StatusOK
		})
	}}).test(t, pauses, "POST /pay")
	require.Equal(t, []string{"seen"}, o.Lock.Keys)
	require.Contains(t, o.text, "the key lock:doc: it is taken only at start-up")
}

func TestServiceThatGivesUpItsLockAtStartUpIsFound(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	pinging := func(fallsBack bool) outcome {
		o, _ := (&forking{forks: true, Program: func(p *guesttest.Process) {
			job := recipe.Job{}
			p.Timeout = time.Hour // With a short one, a partition from the start would show the bug too.
			if p.Redis("PING") == guesttest.Failed && fallsBack {
				job.Acquire, job.Release = func(*guesttest.Process) bool { return true }, recipe.Nothing
			}
			service(job)(p)
		}}).test(t, explore.Options{}, "POST /pay")
		return o
	}
	require.Contains(t, pinging(true).rules(rules.Warning), "works-without-lock")
	require.Equal(t, testreport.Pass, pinging(false).Status)
}
