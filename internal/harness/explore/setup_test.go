package explore_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func setUpBy(programs ...guesttest.Program) func(*runner.Target) {
	return func(t *runner.Target) {
		for i, program := range programs {
			t.Setup = append(t.Setup, process.Program{Path: fmt.Sprint("seed", i+1), Runtime: program})
		}
	}
}

func TestEachRunStartsFromTheSetup(t *testing.T) {
	t.Parallel()
	slow := func(p *guesttest.Process) { p.Sleep(7 * time.Second); p.Redis("SET", "enabled", 41) }
	next := func(p *guesttest.Process) { p.Redis("INCR", "enabled") }
	job := func(p *guesttest.Process) {
		if p.Redis("GET", "enabled") == "42" {
			recipe.Job{Release: plainDelete, Unmarked: true}.Run(p)
		}
	}
	o := test(t, job, setUpBy(slow, next))
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.NotContains(t, o.text, "enabled", "the set-up is not judged")
	require.Equal(t, testreport.Inconclusive, test(t, job, setUpBy(slow)).Status)
}

func TestFinishedSetupIsKeptForAnotherRuntime(t *testing.T) {
	t.Parallel()
	starts := 0
	first := func(p *guesttest.Process) { starts++; p.Redis("SET", "enabled", 41) }
	refused := func(p *guesttest.Process) { p.Unsupported("a file") }
	next := func(p *guesttest.Process) { p.Redis("INCR", "enabled") }
	job := func(p *guesttest.Process) {
		if p.Redis("GET", "enabled") == "42" {
			recipe.Job{Release: plainDelete, Unmarked: true}.Run(p)
		}
	}
	earlier := targetOf(job)
	setUpBy(first, refused)(&earlier)
	earlier = explore.Prepare(t.Context(), earlier, explore.Options{})
	o := test(t, job, setUpBy(first, next), func(target *runner.Target) { *target = target.KeepingSetUp(earlier) })
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.Equal(t, 1, starts)
}

func TestFailedSetupIsReported(t *testing.T) {
	t.Parallel()
	for want, setup := range map[string]guesttest.Program{
		"the set-up seed1 exited with status 3. | no such table": func(p *guesttest.Process) {
			p.Log("no such table")
			p.Exit(guest.Exit{Code: 3})
		},
		"the set-up seed1 does not finish": func(p *guesttest.Process) {
			for {
				p.Redis("INCR", "n")
				p.Sleep(20 * time.Second)
			}
		},
		"the set-up seed1 uses a subprocess": func(p *guesttest.Process) { p.Unsupported("a subprocess") },
	} {
		o := test(t, recipe.Job{}.Run, setUpBy(setup))
		require.Equal(t, testreport.Inconclusive, o.Status)
		require.Contains(t, o.text, want)
	}
}

// queueLibrary is a worker loop with a lock of its own, which it releases carelessly. Its requests have no line of the user's.
func queueLibrary(process func(*guesttest.Process)) guesttest.Program {
	return func(p *guesttest.Process) {
		library := new(*p)
		library.Anonymous = true
		for {
			if id := library.Redis("BRPOP", "jobs", 2); id != "nil" && id != guesttest.Failed {
				library.Redis("SET", "running:"+p.Name(), id, "NX", "EX", 30)
				process(p)
				library.Redis("DEL", "running:"+p.Name())
			}
			library.Redis("SET", "heartbeat", p.Name())
			library.Redis("BRPOP", "commands", 1)
		}
	}
}

func TestEachWorkerGetsAJob(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	producer := setUpBy(func(p *guesttest.Process) {
		p.Redis("FLUSHALL")
		p.Redis("SET", "total", 100)
		p.Redis("LPUSH", "jobs", 7)
	})
	charge := func(p *guesttest.Process) {
		if total, err := strconv.Atoi(p.Redis("GET", "total")); err == nil {
			p.Sleep(time.Second)
			p.Redis("SET", "total", total+1)
		}
	}
	o := test(t, queueLibrary(recipe.Job{Work: charge, Release: plainDelete, Unmarked: true}.Run), producer)
	o.requireBug(t, rules.ReleasesForeignLock, "plain delete")
	require.Contains(t, o.Findings[0].Detail, "delivered twice")

	o = test(t, queueLibrary(recipe.Job{Work: charge, Unmarked: true}.Run), producer)
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, findings.Lock{Keys: []string{recipe.Key}, Data: []string{"total"}, TTL: 10 * time.Second, Inferred: true}, o.Lock)
	require.True(t, o.fault(t, "pause").TwoHolders, "the rival had a job")
	require.False(t, o.fault(t, "contention").TwoHolders, "FLUSHALL is not repeated with the job")
	require.Contains(t, o.text, "the queue jobs")
}
