package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func TestKeyThatKeepsNobodyOutYieldsToOneThatDoes(t *testing.T) {
	t.Parallel()
	o := testWith(t, "everyday", func(p proc) {
		job := "mutex:job:" + p.Redis("INCR", "jobs")
		p.Redis("SET", job, p.Name(), "NX", "PX", 30000)
		recipe.Job{Unmarked: true, Work: recipe.Increment}.Run(p)
		p.Redis("DEL", job)
	})
	require.Equal(t, []string{recipe.Key}, o.Lock.Keys)
	require.Equal(t, testreport.Pass, o.Status)
}

func TestWriteThatARefusedRivalMakesIsNotProtected(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	leader := func(alwaysCounts bool) func(proc) {
		return func(p proc) {
			for ; ; p.Sleep(time.Second) {
				if recipe.Renew(p) || recipe.SetNX(p) || alwaysCounts {
					p.Redis("INCR", "ticks")
				}
				p.Redis("SET", "seen", p.Name())
			}
		}
	}
	o := testWith(t, "everyday", leader(false))
	require.Equal(t, []string{"ticks"}, o.Lock.Data)
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, testWith(t, "everyday", leader(true)).rules(rules.Warning), "works-without-lock", "it omits nothing")
}

func TestLeadersRecordOfItselfIsNotProtected(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	leader := func(record func(proc) string) guesttest.Program {
		return func(p proc) {
			if !recipe.SetNX(p) {
				return
			}
			for ; ; p.Sleep(3 * time.Second) {
				if recipe.Renew(p) {
					p.Redis("INCR", "ticks")
				}
				p.Redis("SET", record(p), 1, "EX", 60)
			}
		}
	}
	own := testWith(t, "pauses", leader(func(p proc) string { return "alive:" + p.Name() }))
	require.Equal(t, []string{"ticks"}, own.Lock.Data)
	require.NotContains(t, own.rules(rules.Error), "ignores-lost-lock")
	require.Contains(t, testWith(t, "pauses", leader(func(proc) string { return "alive" })).rules(rules.Error), "ignores-lost-lock")
}
