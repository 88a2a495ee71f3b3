package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
)

func TestPassNeedsWorkThatMissesNothing(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	type step = func(*guesttest.Process)
	nothing := func(*guesttest.Process) {}
	subprocess := func(p *guesttest.Process) {
		p.Lacks(guest.Need{Kind: guest.Tool, What: "a subprocess"}, guest.Caller{Thread: 1})
	}
	publish := func(p *guesttest.Process) { p.Exchange("broker:9092", "\x00\x00") }
	otherThread := func(p *guesttest.Process) { p.Lacks(guest.Need{What: "a broker"}, guest.Caller{Thread: 2}) }
	rewrite := func(p *guesttest.Process) { p.UsesFile("/data/count", guest.Updates, 0) }
	scratch := func(p *guesttest.Process) {
		rewrite(p)
		p.UsesFile("/data/count", guest.Discards, 0)
	}
	for name, c := range map[string]struct {
		before, locked step
		ignored        string
		want           testreport.Status
		text           string
	}{
		"probe":              {subprocess, nothing, "", testreport.Pass, "a subprocess"},
		"locked subprocess":  {nothing, subprocess, "", testreport.Inconclusive, "the locked work uses it"},
		"background":         {otherThread, otherThread, "", testreport.Pass, "a broker"},
		"handed to a thread": {nothing, otherThread, "", testreport.Inconclusive, "only the tested work"},
		"on the way":         {publish, nothing, "", testreport.Inconclusive, "on its way to the lock"},
		"exempted":           {nothing, publish, "broker", testreport.Pass, "--ignore-data exempts it"},
		"data file":          {nothing, rewrite, "", testreport.Inconclusive, "--ignore-data count"},
		"exempted file":      {nothing, rewrite, "count", testreport.Pass, "/data/count"},
		"scratch file":       {nothing, scratch, "", testreport.Pass, ""},
	} {
		target := targetOf(func(p *guesttest.Process) {
			c.before(p)
			if p.Redis("SET", "lock", p.Name(), "NX", "EX", 10) == "OK" {
				c.locked(p)
				p.Redis("INCR", "count")
				p.Redis("EVAL", "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", 1, "lock", p.Name())
			}
		})
		if c.ignored != "" {
			target.Program.Ignored = []string{c.ignored}
		}
		report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Profile("everyday")})
		require.NoError(t, err)
		o := outcomeOf(t, report)
		require.Equal(t, c.want, o.Status, name)
		require.Contains(t, o.text, c.text, name)
	}
}
