package queuetest

import (
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

var entryID = regexp.MustCompile(`\d{13}-\d+`)

// entryWorker handles the entries of a stream until there is none.
func entryWorker(entries int, handle func(p proc, id string)) runner.Target {
	return targetOf(func(p proc) {
		for {
			read := resp.Strings("XREADGROUP", "GROUP", "workers", p.Name(), "COUNT", "1", "STREAMS", "jobs", ">")
			id := entryID.FindString(p.Exchange("r1:6379", read))
			if id == "" {
				return
			}
			handle(p, id)
			p.Redis("XACK", "jobs", "workers", id)
			p.Redis("XDEL", "jobs", id)
		}
	}, func(p proc) {
		p.Redis("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM")
		p.Redis("SET", "paid", 0)
		for range entries {
			p.Redis("XADD", "jobs", "*", "order", "seven")
		}
	})
}

func payUnlessSeen(p proc, id string) {
	p.Redis("EVAL", `if redis.call("sadd", KEYS[1], ARGV[1]) == 1 then redis.call("incr", KEYS[2]) end`, 2, "seen", "paid", id)
}

func payAfterAGet(p proc, id string) {
	if p.Redis("SADD", "seen", id) != "1" {
		return
	}
	if paid, err := strconv.Atoi(p.Redis("GET", "paid")); err == nil {
		p.Redis("SET", "paid", paid+1)
	}
}

// On a real server, a redelivered entry has its old ID, and only the first XACK of it returns 1.
func TestWorkerThatGoesByTheIDOfAnEntryGetsItTwice(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		entries int
		handle  func(p proc, id string)
		want    testreport.Status
	}{
		"a set of IDs":                   {1, payUnlessSeen, testreport.Pass},
		"a set of IDs, with two entries": {2, payUnlessSeen, testreport.Pass},
		"the result of XACK": {1, func(p proc, id string) {
			p.Redis("EVAL", `if redis.call("xack", KEYS[1], "workers", ARGV[1]) == 1 then redis.call("incr", KEYS[2]) end`, 2, "jobs", "paid", id)
		}, testreport.Pass},
		"no guard": {1, func(p proc, _ string) { p.Redis("INCR", "paid") }, testreport.Fail},
		"a look, and then the mark": {1, func(p proc, id string) {
			if p.Redis("SISMEMBER", "seen", id) == "0" && p.Redis("SADD", "seen", id) != guesttest.Failed {
				p.Redis("INCR", "paid")
			}
		}, testreport.Fail},
		"a lost update between two entries": {2, payAfterAGet, testreport.Fail},
	} {
		target := entryWorker(c.entries, c.handle)
		target.Checks = []process.Program{{Path: "check", Runtime: guesttest.Program(func(p proc) {
			if paid, _ := strconv.Atoi(p.Redis("GET", "paid")); paid > c.entries {
				p.Exit(guest.Exit{Code: 1})
			}
		})}}
		result := test(t, target, everyday)
		if assert.Equal(t, c.want, result.Status, name) && c.want == testreport.Pass {
			isAssumed := slices.Contains(row(t, result, "contention").Assumptions, "different entries have no race")
			assert.Equal(t, c.entries == 1, isAssumed, name)
		}
	}
}

func TestEntriesAreTwoJobsUnlessTheUserRequiresOne(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	requireFinding(t, test(t, entryWorker(1, payAfterAGet), everyday), "lost-update", `"SET", "paid"`)

	const assumption = "no two workers get the same entry"
	require.Contains(t, row(t, test(t, entryWorker(1, payUnlessSeen), everyday), "contention").Assumptions, assumption)
	plain := test(t, entryWorker(1, func(p proc, _ string) { p.Redis("SET", "paid", 1) }), everyday)
	require.NotContains(t, row(t, plain, "contention").Assumptions, assumption)
}

// pollingWorker looks for an entry every second, and acknowledges it in a script.
func pollingWorker(handle func(p proc) (done bool)) runner.Target {
	return targetOf(func(p proc) {
		for ; ; p.Sleep(time.Second) {
			read := resp.Strings("XREADGROUP", "GROUP", "workers", p.Name(), "COUNT", "1", "STREAMS", "jobs", ">")
			if id := entryID.FindString(p.Exchange("r1:6379", read)); id != "" && handle(p) {
				p.Redis("EVAL", `return redis.call("xack", KEYS[1], "workers", ARGV[1])`, 1, "jobs", id)
			}
		}
	}, func(p proc) {
		p.Redis("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM")
		p.Redis("XADD", "jobs", "*", "order", "seven")
	})
}

// mailUnlessSeen sets its mark before the work.
func mailUnlessSeen(ttl time.Duration) func(proc) bool {
	return func(p proc) bool {
		reply := p.Redis("SET", "seen:seven", 1, "NX", "PX", ttl.Milliseconds())
		return reply == "nil" || reply == "OK" && p.Redis("RPUSH", "mails", "seven") != guesttest.Failed
	}
}

func TestLongLivedMarkOfAJobIsNoLease(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	mark := test(t, pollingWorker(mailUnlessSeen(24*time.Hour)), explore.Options{})
	require.Equal(t, testreport.Pass, mark.Status)
	require.Empty(t, mark.Lock.Keys)
	require.Contains(t, row(t, mark, "kill").Assumptions, "no data serves as a lock")

	require.Equal(t, []string{"seen:seven"}, test(t, pollingWorker(mailUnlessSeen(10*time.Second)), everyday).Lock.Keys)
}

// The mark is no data here, as if it were among the keys of the queue's library.
func TestJobThatADeadWorkerHasMarkedMayBeLost(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	atOnce := func(p proc) bool {
		const script = `if redis.call("set", KEYS[1], 1, "NX") then redis.call("rpush", KEYS[2], "seven") end return 1`
		return p.Redis("EVAL", script, 2, "seen:seven", "mails") == "1"
	}
	for isLost, handle := range map[bool]func(proc) bool{true: mailUnlessSeen(24 * time.Hour), false: atOnce} {
		target := pollingWorker(handle)
		target.Program.Ignored = []string{"seen:*"}
		require.Equal(t, isLost, slices.Contains(row(t, test(t, target, everyday), "kill").Assumptions, "a job may be lost"))
	}
}

func TestWhatBecomesOfAnEntryInAnotherWorkerIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for repeats, handle := range map[bool]func(p proc, id string){
		true:  func(p proc, _ string) { p.Redis("INCR", "paid") },
		false: func(p proc, _ string) { payUnlessSeen(p, "seven") },
	} {
		result, text := wiretest.Result(t, entryWorker(1, func(p proc, id string) {
			recipe.Job{Work: func(p proc) { handle(p, id) }}.Run(p)
		}))
		assumes := func(fault, assumption string) bool {
			return slices.ContainsFunc(result.Faults, func(f testreport.Fault) bool {
				return f.ID == fault && slices.Contains(f.Assumptions, assumption)
			})
		}
		require.Equal(t, repeats, assumes("contention", "no two workers get the same entry"), text)
		require.True(t, assumes("kill", "a stopped worker's job is taken up again"), text)
		require.False(t, assumes("contention", "a stopped worker's job is taken up again"), text)
	}
}

// Only the run that delivers one entry twice lets a worker see an ID again.
func TestRedeliveryIsAnAssumptionIfItsRunDoesNotFinish(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, spins := range []bool{true, false} {
		result := test(t, entryWorker(1, func(p proc, id string) {
			isKnown := p.Redis("SADD", "seen", id) == "0"
			for spins && isKnown {
				p.Sleep(time.Microsecond)
			}
		}), everyday)
		isUnfinished := func(g runner.Gap) bool { return g.Reason == "the run in which they do has not finished" }
		require.Equal(t, spins, slices.ContainsFunc(result.NotTested, isUnfinished))
	}
}
