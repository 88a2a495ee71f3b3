package explore_test

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

const noRivalBeforeRecheck = "no rival comes before the recheck of a write"

func swap(p proc, key string, old, replacement any) string {
	return p.Redis("EVAL", `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], ARGV[2]) end`,
		1, key, old, replacement)
}

// credits adds its name to an account by compare-and-swap, unless it finds that there.
func credits(finds func(account, name string) bool) guesttest.Program {
	return func(p proc) {
		for range 4 {
			account := p.Redis("GET", "account")
			if account != guesttest.Failed && (finds(account, p.Name()) || swap(p, "account", account, account+"+"+p.Name()) == "OK") {
				return
			}
		}
		p.Exit(guest.Exit{Code: 1})
	}
}

func opensAccount(p proc) { p.Redis("SET", "account", "open") }

func TestRivalBeforeARecheckHidesAWriteThatWasApplied(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	eachOnce := func(target *runner.Target) {
		target.Checks = []process.Program{{Path: "verify", Runtime: guesttest.Program(func(p proc) {
			if strings.Count(p.Redis("GET", "account"), "c1") > 1 {
				p.Exit(guest.Exit{Code: 1})
			}
		})}}
	}
	lastOnly, anywhere := credits(strings.HasSuffix), credits(strings.Contains)

	unchecked := testWith(t, experiment.Everyday, lastOnly, setUpBy(opensAccount))
	require.Equal(t, testreport.Pass, unchecked.Status)
	require.Contains(t, unchecked.fault(t, "lost-reply").Assumptions, noRivalBeforeRecheck)
	require.Equal(t, []string{"breaks-invariant"}, testWith(t, experiment.Everyday, lastOnly, setUpBy(opensAccount), eachOnce).rules(rules.Error))

	control := testWith(t, experiment.Everyday, anywhere, setUpBy(opensAccount), eachOnce)
	require.Equal(t, testreport.Pass, control.Status)
	require.False(t, control.fault(t, "lost-reply").Unproven)
	require.Empty(t, control.fault(t, "lost-reply").Assumptions)
}

// allocates draws the next number for an invoice. After a broken connection it may take that number in the store for its own write.
func allocates(trustsValue bool) func(p proc) int {
	return func(p proc) int {
		for range 4 {
			last, err := strconv.Atoi(p.Redis("GET", "next"))
			if err != nil {
				continue
			}
			reply := swap(p, "next", last, last+1)
			if reply == "OK" || reply == guesttest.Failed && trustsValue && p.Redis("GET", "next") == strconv.Itoa(last+1) {
				p.Redis("HINCRBY", "invoices", last+1, 1)
				return http.StatusOK
			}
		}
		return http.StatusConflict
	}
}

func TestRivalBeforeARecheckFakesAWriteThatWasNotApplied(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	seed := setUpBy(func(p proc) { p.Redis("SET", "next", 0) })
	for _, trustsValue := range []bool{true, false} {
		o := testWith(t, experiment.Everyday, func(p proc) { allocates(trustsValue)(p) }, seed)
		require.Equal(t, testreport.Pass, o.Status)
		require.Equal(t, trustsValue, slices.Contains(o.fault(t, "reset").Assumptions, noRivalBeforeRecheck))
	}
}

func TestRequestGetsARivalBeforeItsRecheck(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	service := func(p proc) {
		p.Serve(":80", func(request string) int {
			if request != "POST /invoices" {
				return http.StatusNotFound
			}
			return allocates(true)(p)
		})
	}
	o := testWith(t, experiment.Everyday, service, setUpBy(func(p proc) { p.Redis("SET", "next", 0) }), requesting("POST /invoices"))
	require.Contains(t, o.fault(t, "reset").Assumptions, noRivalBeforeRecheck)
}

const readShowsWrite = "a read shows whether a lost write was applied"

// booksOnce adds an entry to a ledger. After a broken connection it waits, looks for that entry, and adds it if it is missing.
func booksOnce(wait time.Duration, add func(p proc) string) func(proc) {
	return func(p proc) {
		if add(p) != guesttest.Failed {
			return
		}
		p.Sleep(wait)
		if found := p.Redis("HEXISTS", "ledger", p.Name()); found == "0" {
			add(p)
		}
	}
}

// PostgreSQL 18 and MongoDB 8.0 applied each such write twice when it had to wait for a row or a document.
func TestWriteThatOutlivesItsConnectionIsMissedByARecheck(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	plain := func(p proc) string { return p.Redis("HINCRBY", "ledger", p.Name(), 10) }
	guarded := func(p proc) string { return p.Redis("HSETNX", "ledger", p.Name(), 10) }
	checked := func(target *runner.Target) {
		target.Checks = []process.Program{{Path: "verify", Runtime: guesttest.Program(func(p proc) {
			if p.Redis("HGET", "ledger", "c1") == "20" {
				p.Exit(guest.Exit{Code: 1})
			}
		})}}
	}
	for name, around := range map[string]func(work func(proc)) func(proc){
		"without a lock": func(work func(proc)) func(proc) { return work },
		"under a lock":   func(work func(proc)) func(proc) { return recipe.Job{Work: work}.Run },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := testWith(t, experiment.Everyday, around(booksOnce(time.Second, plain)), checked)
			require.Equal(t, []string{"breaks-invariant"}, o.rules(rules.Error))
			require.Contains(t, o.text, "HEXISTS ledger c1 -> 0")
			require.Contains(t, o.text, "HINCRBY ledger c1 10 -> 20 (from before the reset)")

			unchecked := testWith(t, experiment.Everyday, around(booksOnce(time.Second, plain)))
			require.Equal(t, testreport.Pass, unchecked.Status)
			require.Contains(t, unchecked.fault(t, "reset").Assumptions, readShowsWrite)

			control := testWith(t, experiment.Everyday, around(booksOnce(time.Second, guarded)), checked)
			require.Equal(t, testreport.Pass, control.Status)
			require.NotContains(t, control.text, readShowsWrite)
		})
	}
	patient := testWith(t, experiment.Everyday, booksOnce(time.Minute, plain), checked)
	require.Equal(t, testreport.Pass, patient.Status)
	require.Contains(t, patient.fault(t, "lost-reply").Assumptions, readShowsWrite)
}
