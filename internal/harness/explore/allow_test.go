package explore_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// independentBugs holds the rule that names each bug of [withBugs].
var independentBugs = map[string]string{
	"plain DEL": "releases-foreign-lock", "late TTL": "never-expires", "renewal dies": "overlap-after-fault",
	"unlocked counter": "lost-update", "leaked renewal": "renews-after-release", "write after the release": "works-without-lock",
}

// withBugs returns a job that renews its lease while it works, with some bugs.
func withBugs(bugs ...string) guesttest.Program {
	return func(p proc) { runWithBugs(p, func(bug string) bool { return slices.Contains(bugs, bug) }) }
}

func runWithBugs(p proc, has func(bug string) bool) {
	var report string
	job := recipe.Job{
		Acquire: func(p proc) bool {
			if has("late TTL") {
				return p.Redis("SETNX", recipe.Key, p.Name()) == "1" && recipe.Renew(p)
			}
			return recipe.SetNX(p)
		},
		Work: func(p proc) {
			report = p.Redis("GET", "report")
			renewing := true
			for range 4 {
				p.Sleep(3 * time.Second)
				if !renewing {
					continue
				}
				reply := p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000)
				if reply == "0" {
					return
				}
				renewing = reply != guesttest.Failed || !has("renewal dies")
			}
		},
		Release: func(p proc) {
			if has("plain DEL") {
				p.Redis("DEL", recipe.Key)
			} else {
				recipe.Unlock(p)
			}
		},
		After: func(p proc) {
			if has("write after the release") {
				p.Redis("SET", "report", report+"1")
			}
			if has("leaked renewal") {
				p.Sleep(3 * time.Second)
				p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 20000)
			}
		},
	}
	if has("unlocked counter") {
		p.Redis("SET", "starts", p.Redis("GET", "starts")+"1")
	}
	job.Run(p)
}

func TestAllowingOneBugHidesNoOther(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	pairs := rapid.SliceOfNDistinct(rapid.SampledFrom(slices.Sorted(maps.Keys(independentBugs))), 2, 2, rapid.ID)
	cases := [][]string{{"plain DEL", "renewal dies"}}
	for seed := range 8 {
		cases = append(cases, pairs.Example(seed))
	}
	for _, bugs := range cases {
		report, err := explore.Test(t.Context(), targetOf(withBugs(bugs...)), explore.Options{Profile: "pauses"})
		require.NoError(t, err)
		for i, allowed := range bugs {
			options := testreport.Options{Allow: []string{independentBugs[allowed]}, Replay: func(id string) string { return id }}
			result := testreport.New(report, options)
			require.Equal(t, testreport.Fail, result.Status, "%q with %s allowed", bugs, allowed)
			require.Contains(t, outcome{Result: result}.rules(rules.Error), independentBugs[bugs[1-i]], "%q", bugs)
		}
	}
}
