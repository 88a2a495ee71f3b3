package rules_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/testing/recipe"
)

var implausibleTTLCases = cases{
	bugs: map[string]example{
		"milliseconds given to EX": program{profile: "everyday", job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 10000) == "OK" // BUG milliseconds given to EX
		}}},
		"renewal in microseconds": program{profile: "everyday", job: recipe.Job{Work: func(p proc) {
			p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10_000_000) // BUG renewal in microseconds
		}}},
	},
	twins: map[string]example{
		"milliseconds given to PX": program{profile: "everyday", job: recipe.Job{Acquire: recipe.SetNX}},
		"once a day":               program{main: recipe.Daily},
	},
}

func TestOnlyAThousandfoldRenewalOfAReleasedLockIsAnError(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		milliseconds int
		release      func(proc)
		want         rules.Level
	}{
		{10_000_000, recipe.Unlock, rules.Error},
		{600_000, recipe.Unlock, rules.Warning},
		{86_400_000, recipe.Nothing, rules.Warning}, // The key marks the job as done.
	} {
		extend := func(p proc) { p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), c.milliseconds) }
		found := program{profile: "everyday", job: recipe.Job{Unmarked: true, Work: extend, Release: c.release}}.judge(t)
		require.Equal(t, "implausible-ttl", found[len(found)-1].rule)
		require.Equal(t, c.want, found[len(found)-1].level, c.milliseconds)
	}
}
