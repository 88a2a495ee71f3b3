package search

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/lease"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/models/sql"
	"locksim/trial"
)

// planted is a lock with a bug, and the same without.
type planted struct {
	bug       string
	bad, good trial.Spec
	profile   Profile
	shows     string // the break
	runs      int    // within which it is found
}

// zoo is the planted bugs.
func zoo() []planted {
	const work = "acquire every 500ms; work 2s; write doc; work 1s; release"
	const long = "acquire every 500ms; watch every 3s; work 15s; write doc; release"
	const stay = "acquire every 100ms; work 1m; release"
	meet := []string{work, "until 1ms; " + work, "until 2ms; " + work}
	renewed := []string{long, "until 1ms; " + long}
	stays := []string{stay, "until 9500ms; acquire every 10ms; work 1s; release"}
	twice := []string{"acquire; work 1s; release; acquire; work 8s; release", "until 2s; acquire; work 1s; release"}
	again := []string{"acquire; release; until 2s; acquire; work 1s; release", "until 1s; acquire; work 5s; release"}
	later := []string{"acquire; work 5s; release", "until 1s; acquire every 500ms; work 1s; release"}
	drift := Profile{"drift of 0.4 %", limitsByClass{experiment.Drift: 4_000_000}}

	const grant = "promise: double-grant, by the service"

	var list []planted
	add := func(bug string, bad, good models.System, scripts []string, p Profile, shows string, runs int) {
		list = append(list, planted{bug, cast(bad, scripts...), cast(good, scripts...), p, shows, runs})
	}
	own := func(bug string, scripts []string, p Profile, shows string, runs int) {
		add(bug, plain{bug}, plain{}, scripts, p, shows, runs)
	}
	own("release compares nothing", meet, Pauses, "promise: double-grant, by the recipe", 100)
	own("renewal compares nothing", renewed, Pauses, "promise: lost-lease, by the service", 50)
	own("renewal does not move the end", renewed, Everyday, grant, 1)
	own("the old alarm frees the next lock", meet, Everyday, grant, 50)
	own("the server's term is shorter", stays, Everyday, grant, 1)
	own("a dead holder keeps the lock", meet, Everyday, "progress: stalled", 50)
	own("tokens begin anew with each lock", meet, Everyday, "promise: token-order, by the service", 1)
	own("the token is drawn before the lock is asked for", meet, Pauses, "promise: token-order, by the service", 300)
	own("no answer counts as yes", meet, Everyday, grant, 100)
	own("the client counts from the answer", stays, Everyday, "belief: two holders, by the recipe", 500)
	own("the client has no deadline", stays, Everyday, "belief: two holders, by the recipe", 1)
	jumps := Profile{"jumps", limitsByClass{experiment.ClientClockAhead: Long, experiment.ClientClockBack: Long}} // A slow clock breaks the control too.
	own("the deadline is a date", stays, jumps, "belief: two holders, by the holder", 600)
	own("the term is over at a date", meet, Clocks, grant, 50)
	own("a client has one value for all its locks", twice, Pauses, "promise: lost-lease, by the recipe", 500)

	order := map[string][]string{"c2": {"r5", "r4", "r3", "r2", "r1"}}
	add("2 of 5 nodes are a majority", redis.Redlock{Quorum: 2, Order: order}, redis.Redlock{Order: order}, meet[:2], Everyday, grant, 1)
	add("no allowance for drift", redis.Redlock{Drift: 1, Order: order}, redis.Redlock{Order: order}, stays, drift, grant, 10)
	add("nodes restart empty", redis.Redlock{Order: order}, redis.Redlock{Order: order, Persistence: redis.Always}, meet[:2], Crashes, grant, 10)
	kept := redis.SetNX{Persistence: redis.Always, Replicas: 1, Lag: 50 * time.Millisecond}
	waits := kept
	waits.Wait = 1
	add("the answer does not wait for the replica", kept, waits, later, Crashes, grant, 200)
	add("DEL", redis.SetNX{Release: redis.PlainDel, Deadline: true}, redis.SetNX{Deadline: true}, meet, Pauses, "damage: wrong-release, by the recipe", 50)
	add("PEXPIRE", redis.SetNX{Extend: redis.PlainPExpire, Deadline: true}, redis.SetNX{Deadline: true}, renewed, Pauses, "damage: wrong-renewal, by the recipe", 50)
	add("no rows count as a lock", sql.Lease{Dialect: sql.MySQL, IgnoreRows: true}, sql.Lease{Dialect: sql.MySQL}, again, Everyday, "belief: two holders, by the recipe", 1)

	fences := func(bad, good models.Resource, bug, shows string, runs int, scripts ...string) {
		p := planted{bug, cast(lease.Ideal{Tokens: true}, scripts...), cast(lease.Ideal{Tokens: true}, scripts...), Pauses, shows, runs}
		p.bad.Cast.Resources, p.good.Cast.Resources = []models.Resource{bad}, []models.Resource{good}
		list = append(list, p)
	}
	const stale = "damage: stale-write, by the resource"
	writes := []string{
		"acquire; read doc; work 1s; write doc as a; work 1s; write doc as a2; work 1s; write doc as a3; release",
		"until 1ms; acquire; read doc; work 3s; write doc as b; work 1s; release",
		"until 2ms; acquire; read doc; work 1s; write doc as c; release",
	}
	right := resource.Store{Called: "doc", Check: resource.AtLeast, Reads: true}
	torn := right
	torn.Gap = time.Second
	for _, bug := range []string{"a client that has written may write again", "it rejects one token alone", "a rejected token counts as seen"} {
		fences(fence{bug}, fence{}, bug, stale, 200, writes...)
	}
	fences(resource.Plain("doc"), right, "nothing is checked", stale, 200, writes...)
	fences(resource.Fenced("doc"), right, "tokens are checked on writes alone", "damage: lost-update, by the recipe", 200, writes...)
	fences(torn, right, "the check is torn from the write", "damage: lost-update, by the resource", 1, "acquire; work 9500ms; write doc as a; release", writes[1])
	return list
}

// TestZoo: each planted bug is found, and its control does not show that break.
func TestZoo(t *testing.T) {
	t.Parallel()
	all := 100 // runs of the control
	if thorough.On() {
		all = 0
	}
	for _, z := range zoo() {
		t.Run(z.bug, func(t *testing.T) {
			t.Parallel()
			bad, err := Search(z.bad, z.profile, Options{Together: 1, Runs: z.runs})
			require.NoError(t, err)
			require.Contains(t, found(bad), z.shows)
			good, err := Search(z.good, z.profile, Options{Together: 1, Runs: all})
			require.NoError(t, err)
			require.NotContains(t, found(good), z.shows, "the control")
		})
	}
}

// TestNothingTried: a server that cannot crash has not survived that.
func TestNothingTried(t *testing.T) {
	t.Parallel()
	_, err := Worse(cast(plain{}, "acquire; work 1s; release"), Crashes, Options{Together: 1})
	require.ErrorContains(t, err, `none of what "crashes" allows applies to this lock`)
}

// found lists the breaks of a report as they print.
func found(r Report) (list []string) {
	for _, f := range r.Finds {
		list = append(list, f.Break.String())
	}
	return list
}
