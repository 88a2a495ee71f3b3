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
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// batch does some work once for each of three users.
type batch struct {
	work func(p proc, user int)
	// lists means that it looks for all open users at the start, and not for each in turn.
	lists bool
	// guard is what it does between its look and the work.
	guard string
}

var rightGuards, wrongGuards = []string{"claim", "lock and check", "log and claim"}, []string{"none", "mark", "lock"}

func (b batch) run(p proc) int {
	isDone := func(user int) bool { return p.Redis("SISMEMBER", "done", user) != "0" }
	users, worked := []int{1, 2, 3}, false
	if b.lists {
		users = slices.DeleteFunc(users, isDone)
	}
	for _, user := range users {
		if b.lists || !isDone(user) {
			worked = b.serve(p, user, isDone) || worked
		}
	}
	if worked && b.guard == "log and claim" {
		p.Redis("RPUSH", "reports", "done")
	}
	return http.StatusOK
}

func (b batch) serve(p proc, user int, isDone func(int) bool) bool {
	switch lock := fmt.Sprint("lock:", user); b.guard {
	case "lock", "lock and check":
		if p.Redis("SET", lock, p.Name(), "NX", "EX", 10) != "OK" {
			return false
		}
		isOpen := b.guard == "lock" || !isDone(user)
		if isOpen {
			b.work(p, user)
			p.Redis("SADD", "done", user)
		}
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, lock, p.Name())
		return isOpen
	case "log and claim":
		p.Redis("RPUSH", "attempts", user)
		fallthrough
	case "claim", "mark":
		if p.Redis("SADD", "done", user) != "1" && b.guard != "mark" {
			return false
		}
		b.work(p, user)
		return true
	}
	b.work(p, user)
	p.Redis("SADD", "done", user)
	return true
}

func TestCopiesMayShareTheJobsOfALoopButNotRepeatOne(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, work := range map[string]func(proc, int){
		"mail":   func(p proc, user int) { p.Post(fmt.Sprint("mail/", user)) },
		"credit": func(p proc, user int) { p.Redis("INCRBY", fmt.Sprint("balance:", user), 5) },
	} {
		for _, guard := range slices.Concat(rightGuards, wrongGuards) {
			lists := name == "mail"
			b, seed := batch{work, lists, guard}, seededWith("MSET", "balance:1", 1, "balance:2", 1, "balance:3", 1)
			want := map[bool]testreport.Status{true: testreport.Pass, false: testreport.Fail}[slices.Contains(rightGuards, guard)]
			t.Run(fmt.Sprint("job/", guard, "/", name), func(t *testing.T) {
				require.Equal(t, want, testWith(t, experiment.Everyday, func(p proc) { b.run(p) }, seed).Status)
			})
			if guard == "log and claim" { // A request that only logs an attempt has to answer in another way.
				continue
			}
			t.Run(fmt.Sprint("route/", guard, "/", name), func(t *testing.T) {
				require.Equal(t, want, testRoute(t, "POST /run", b.run, seed).Status)
			})
		}
	}
}

func TestRoundThatIsSkippedIsNoLostUpdate(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, rereads := range []bool{true, false} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			n := countOf(p)
			for round := range 2 {
				if recipe.SetNX(p) {
					if rereads || round > 0 {
						n = countOf(p)
					}
					p.Sleep(time.Second)
					p.Redis("SET", "n", n+1)
					recipe.Unlock(p)
				}
				p.Sleep(2 * time.Second)
			}
		}, seededWith("SET", "n", 0))
		require.Equal(t, rereads, len(o.rules(rules.Error)) == 0)
	}
}

func TestRequestThatDoesAPartOfItsLoopHasToSaySo(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		answer func(seats []string) string
		want   testreport.Status
	}{
		"count":   {func(seats []string) string { return fmt.Sprint(len(seats)) }, testreport.Pass},
		"logged":  {func(seats []string) string { return fmt.Sprint(len(seats)) }, testreport.Pass},
		"list":    {func(seats []string) string { return fmt.Sprint(seats) }, testreport.Pass},
		"any":     {func(seats []string) string { return fmt.Sprint(len(seats) > 0) }, testreport.Fail},
		"all":     {func(seats []string) string { return fmt.Sprint(len(seats) == 3) }, testreport.Fail},
		"summing": {func([]string) string { return "" }, testreport.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, func(p proc) {
				serveBytes(p, func(request string) string {
					var seats []string
					for _, seat := range []string{"a", "b", "c"} {
						if !strings.HasPrefix(request, "POST") || p.Redis("SREM", "free", seat) != "1" {
							continue
						}
						seats = append(seats, seat)
						p.Redis("HSET", "owners", seat, p.Name())
						if name == "summing" {
							p.Redis("SET", "n", countOf(p)+1)
						}
					}
					if name == "logged" && strings.HasPrefix(request, "POST") {
						p.Redis("RPUSH", "runs", len(seats))
					}
					return response(http.StatusOK, "", c.answer(seats))
				})
			}, requesting("POST /book"), setUpBy(func(p proc) { p.Redis("SADD", "free", "a", "b", "c"); p.Redis("SET", "n", 0) }))
			require.Equal(t, c.want, o.Status)
			require.Equal(t, c.want == testreport.Pass, len(o.Findings) == 0)
		})
	}
}

func TestRunningTotalOfJobsThatOneCopyUsesUp(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		record func(p proc, job int)
		fails  bool
	}{
		"read and written": {func(p proc, job int) { p.Redis("SET", "n", countOf(p)+job) }, true},
		"incremented":      {func(p proc, job int) { p.Redis("INCRBY", "n", job) }, false},
		"last job":         {func(p proc, job int) { p.Redis("SET", "n", job) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, func(p proc) {
				countOf(p)
				for job := 1; job <= 3; job++ {
					if p.Redis("SADD", "taken", job) == "1" {
						c.record(p, job)
					}
				}
			}, seededWith("SET", "n", 0))
			require.Equal(t, c.fails, o.Status == testreport.Fail)
			require.Equal(t, c.fails, slices.Equal([]string{"lost-update"}, o.rules(rules.Error)))
		})
	}
}

func TestReadThatIsRepeatedAfterTheWorkIsNoLoop(t *testing.T) {
	t.Parallel()
	for _, heeds := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			p.Anonymous, p.Line = true, 1 // All of it is one call of a library.
			p.Redis("EXISTS", "queue")
			if p.Redis("SISMEMBER", "seen", 7) == "0" && (p.Redis("SADD", "seen", 7) == "1" || !heeds) {
				p.Redis("RPUSH", "queue", 7)
			}
			p.Redis("EXISTS", "queue")
		})
		require.Equal(t, heeds, o.Status == testreport.Pass)
	}
}

func TestSharedJobsDoNotExcuseARaceForTheirNumbers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for fails, draw := range map[bool][]any{true: {"LLEN", "invoices"}, false: {"INCR", "n"}} {
		bill := func(p proc) int {
			for _, job := range openJobs(p) {
				if p.Redis("SREM", "open", job) == "1" {
					p.Redis("RPUSH", "invoices", fmt.Sprint(p.Redis(draw...), " for ", job))
				}
			}
			return http.StatusOK
		}
		job := testWith(t, experiment.Everyday, func(p proc) { bill(p) }, threeOpenJobs)
		for _, o := range []outcome{job, testRoute(t, "POST /bill", bill, threeOpenJobs)} {
			require.Equal(t, fails, o.Status == testreport.Fail)
		}
	}
}
