package rules_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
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
		"result before the work": program{profile: "everyday", main: markingDone(true)},
	},
	twins: map[string]example{
		"result after the work":    program{profile: "everyday", main: markingDone(false)},
		"milliseconds given to PX": program{profile: "everyday", job: recipe.Job{Acquire: recipe.SetNX}},
		"once a day":               program{main: recipe.Daily},
		"held while a person edits": program{profile: "everyday", main: lendsDocument,
			requests: []string{guesttest.Request("POST /open"), guesttest.Request("POST /save")}},
	},
}

func markingDone(early bool) guesttest.Program {
	const markIfOwner = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("set", KEYS[1], "done", "EX", 600) end`
	return func(p proc) {
		if p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 10) != "OK" {
			return
		}
		p.Redis("INCR", "charges")
		if p.Redis("EVAL", markIfOwner, 1, recipe.Key, p.Name()) == "OK" && early { // BUG result before the work
			p.Redis("INCR", "shipments")
		}
	}
}

func lendsDocument(p proc) {
	p.Serve(":80", func(request string) int {
		switch {
		case request == "POST /open" && p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 3600) == "OK":
		case request == "POST /save" && p.Redis("GET", recipe.Key) == p.Name():
			p.Post("doc")
			recipe.Unlock(p)
		default:
			return http.StatusConflict
		}
		return http.StatusOK
	})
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
