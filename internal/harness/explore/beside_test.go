package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
)

// These programs have writes beside the locked work, which need no lock.

func TestInvalidatingACacheLosesNoUpdate(t *testing.T) {
	t.Parallel()
	listsThenSells := func(p proc) {
		if p.Redis("GET", "listing") == "nil" {
			p.Redis("SET", "listing", p.Redis("GET", "sold"), "EX", 300)
		}
		recipe.Job{Unmarked: true, Retries: 3, Work: func(p proc) {
			p.Redis("INCR", "sold")
			p.Redis("DEL", "listing")
		}}.Run(p)
	}
	o := testWith(t, experiment.Everyday, listsThenSells)
	require.Empty(t, o.rules(rules.Error), o.text)
	require.Equal(t, []string{recipe.Key}, o.Lock.Keys)

	declared := func(target *runner.Target) { target.Program.Data = []string{"listing"} }
	require.NotEmpty(t, testWith(t, experiment.Everyday, listsThenSells, declared).rules(rules.Error))
}

func TestLockAroundAFileIsNotMeantForWhatFollows(t *testing.T) {
	t.Parallel()
	thenNotifies := func(work func(proc)) func(proc) {
		return recipe.Job{Unmarked: true, Work: work, After: func(p proc) {
			p.Redis("SADD", "notified", p.Name()) // notifies
		}}.Run
	}
	testWith(t, experiment.Everyday, thenNotifies(recipe.Nothing)).requireWarning(t, "works-without-lock", "notifies")

	o := testWith(t, experiment.Everyday, thenNotifies(func(p proc) { p.UsesFile("/data/shop.db", guest.Updates, 0) }))
	require.Equal(t, testreport.Inconclusive, o.Status, o.text)
	require.Contains(t, o.text, "shop.db")
}
