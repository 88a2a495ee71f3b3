package explore_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// countsCalls increments a counter under a correct lock. It may take a failed read for a missing counter.
func countsCalls(resets bool) guesttest.Program {
	return recipe.Job{Work: func(p proc) {
		calls, err := strconv.Atoi(p.Redis("GET", "calls"))
		if err == nil || resets {
			p.Redis("SET", "calls", calls+1) // the write
		}
	}}.Run
}

// checkedBy starts the counter at 9.
func checkedBy(check guesttest.Program) func(*runner.Target) {
	return func(t *runner.Target) {
		setUpBy(func(p proc) { p.Redis("SET", "calls", 9) })(t)
		t.Checks = []process.Program{{Path: "tests/verify", Runtime: check}}
	}
}

func neverBelowNine(p proc) {
	reply := p.Redis("GET", "calls")
	if calls, err := strconv.Atoi(reply); err != nil || calls < 9 {
		p.Log("calls is " + reply)
		p.Exit(guest.Exit{Code: 4})
	}
}

func TestFailedCheckIsDamage(t *testing.T) {
	t.Parallel()
	o := testWith(t, "everyday", countsCalls(true), checkedBy(neverBelowNine))
	o.requireBug(t, "breaks-invariant", "the write")
	require.Regexp(t, `verify exits with status 4. It prints: calls is [12]$`, o.Findings[0].Detail)
	require.Equal(t, "overwritten", o.fault(t, "server-error").Data)
}

func TestCheckThatFailsForLostDataShowsALimit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, countsCalls(false), checkedBy(neverBelowNine))
	require.Equal(t, testreport.Pass, o.Status)
	require.Equal(t, "overwritten", o.fault(t, "restart").Data)
	require.NotZero(t, o.fault(t, "restart").Row)
	require.Equal(t, "safe", o.fault(t, "kill").Data)
}

func TestCheckThatSaysNothingDoesNotPass(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for want, check := range map[string]guesttest.Program{
		"it reads nothing from the servers. | no module": func(p proc) { p.Log("no module"); p.Exit(guest.Exit{Code: 1}) },
		"it reads nothing from the servers":              recipe.Nothing,
		"it does not exit":                               func(p proc) { neverBelowNine(p); p.Sleep(-1) },
	} {
		o := testWith(t, "everyday", countsCalls(false), checkedBy(check))
		require.Equal(t, testreport.Inconclusive, o.Status)
		require.Contains(t, o.text, "--check tests/verify: "+want)
	}
}
