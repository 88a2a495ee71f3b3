package explore_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

var threeOpenJobs = seededWith("SADD", "open", 1, 2, 3)

func openJobs(p proc) []int {
	return slices.DeleteFunc([]int{1, 2, 3}, func(job int) bool { return p.Redis("SISMEMBER", "open", job) != "1" })
}

func sendThenMark(p proc, jobs []int) {
	for _, job := range jobs {
		p.Post("mail") // the mail
		p.Redis("SREM", "open", job)
	}
}

func claimThenSend(p proc, jobs []int) {
	for _, job := range jobs {
		if p.Redis("SREM", "open", job) == "1" {
			p.Post("mail")
		}
	}
}

func everyHalfMinute(round func(proc)) func(proc) {
	return func(p proc) {
		for p.Redis("RPUSH", "starts", p.Name()); ; p.Sleep(30 * time.Second) {
			round(p)
		}
	}
}

func ifFree(p proc, work func()) {
	if recipe.SetNX(p) {
		work()
		recipe.Unlock(p)
	}
}

func TestPollersDoTheirBacklogOnce(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		round func(proc)
		fails bool
	}{
		"marked afterwards":    {func(p proc) { sendThenMark(p, openJobs(p)) }, true},
		"beside a heartbeat":   {func(p proc) { p.Redis("INCR", "rounds"); sendThenMark(p, openJobs(p)) }, true},
		"listed before a lock": {func(p proc) { jobs := openJobs(p); ifFree(p, func() { sendThenMark(p, jobs) }) }, true},
		"listed under a lock":  {func(p proc) { ifFree(p, func() { sendThenMark(p, openJobs(p)) }) }, false},
		"claimed":              {func(p proc) { claimThenSend(p, openJobs(p)) }, false},
		"logged and claimed": {func(p proc) {
			jobs := openJobs(p)
			for _, job := range jobs {
				p.Redis("RPUSH", "attempts", job)
				claimThenSend(p, []int{job})
			}
			if len(jobs) > 0 {
				p.Redis("RPUSH", "reports", fmt.Sprint(jobs))
			}
		}, false},
		"meant for every copy": {func(p proc) {
			for _, job := range openJobs(p) {
				if p.Redis("SISMEMBER", "seen", fmt.Sprint(p.Name(), job)) == "0" {
					p.Redis("INCR", "views")
					p.Redis("SADD", "seen", fmt.Sprint(p.Name(), job))
				}
			}
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, everyHalfMinute(c.round), threeOpenJobs)
			if c.fails {
				o.requireBug(t, "extra-writes", "the mail")
			} else {
				require.Equal(t, testreport.Pass, o.Status)
				require.Empty(t, o.rules(rules.Warning))
			}
		})
	}
}

func TestBatchOfLimitedSizeMayLeaveJobsButNotRepeatThem(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for fails, send := range map[bool]func(proc, []int){false: claimThenSend, true: sendThenMark} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			jobs := openJobs(p)
			send(p, jobs[:min(2, len(jobs))])
		}, threeOpenJobs)
		require.Equal(t, fails, o.Status == testreport.Fail)
	}
}

func TestBacklogBesideARivalIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const assumed = "races between the timers of two copies"
	poller := everyHalfMinute(func(p proc) { claimThenSend(p, openJobs(p)) })
	cancel := withRival(func(p proc) { p.Redis("SREM", "open", 1) })
	require.Contains(t, testWith(t, experiment.Everyday, poller, threeOpenJobs, cancel).text, assumed)
	require.NotContains(t, testWith(t, experiment.Everyday, poller, threeOpenJobs).text, assumed)
}
