package etcd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/check"
	"locksim/history"
	"locksim/internal/testing/meet"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/etcd"
	"locksim/models/raft"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

const (
	ms  = time.Millisecond
	sec = time.Second
)

// run runs clients on a system for 60 s.
func run(t *testing.T, system etcd.Etcd, schedule string, scripts ...string) trial.Result {
	t.Helper()
	s := meet.Spec(system, schedule, scripts...)
	s.Horizon = 60 * sec
	r := trial.Test(t, s)
	require.Empty(t, r.Missed)
	return r
}

// grants are the grants that clients were told of, in order.
func grants(r trial.Result) (list []history.Event) {
	for _, e := range r.History.Events {
		if e.Kind == history.Return && e.Verb == history.Acquire && e.Outcome == history.OK {
			list = append(list, e)
		}
	}
	return list
}

// TestE3 is the least TTL of a lease: 1.5 election timeouts in whole seconds.
func TestE3(t *testing.T) {
	t.Parallel()
	for election, want := range map[time.Duration]time.Duration{
		500 * ms: sec, 600 * ms: sec, 700 * ms: 2 * sec, sec: 2 * sec, 1400 * ms: 3 * sec, 2 * sec: 3 * sec, 4 * sec: 6 * sec,
	} {
		require.Equal(t, want, etcd.LeastTTL(raft.Config{Election: election}), election)
	}
	r := run(t, etcd.Etcd{}, "", "acquire; release")
	require.Equal(t, time.Minute, grants(r)[0].Term, "a session's default")
}

// TestKeysNeedEtcd: etcd's own keys are not to be had of another system.
func TestKeysNeedEtcd(t *testing.T) {
	t.Parallel()
	w := sim.New()
	defer w.Close()
	w.Reset(sim.Config{})
	_, err := etcd.Keys{Called: "doc"}.Open(w)
	require.EqualError(t, err, "keys of etcd: want etcd as the system")
}

// TestKeepalives are sent when a session begins and at the first look, every 500ms,
// after a third of the TTL since the last answer; a follower hands them on.
func TestKeepalives(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		ttl  time.Duration
		node string
		want []time.Duration // after the session's begin
	}{
		{2 * sec, "n1", []time.Duration{0, sec, 2 * sec, 3 * sec}},
		{3 * sec, "n1", []time.Duration{0, 1500 * ms, 3 * sec, 4500 * ms}},
		{10 * sec, "n1", []time.Duration{0, 3500 * ms, 7 * sec, 10500 * ms}},
		{10 * sec, "n2", []time.Duration{0, 3500 * ms, 7 * sec, 10500 * ms}},
	} {
		system := etcd.Etcd{TTL: c.ttl, Order: map[string][]string{"c1": {c.node}}}
		r := run(t, system, "", "acquire; work 30s; release")
		var sent []time.Duration
		for _, e := range r.History.Events {
			if e.Kind == history.Send && e.Value == "keepalive" {
				sent = append(sent, e.At)
			}
		}
		for i := range c.want {
			require.Equal(t, c.want[i], sent[i]-sent[0], "ttl %v, keepalive %d by %s", c.ttl, i, c.node)
		}
		require.Equal(t, check.Exclusive, r.Belief.Status)
		require.NotContains(t, freed(r), history.FreedExpired)
	}
}

// freed says why keys of locks were freed, in order.
func freed(r trial.Result) (why []string) {
	for _, e := range r.History.Events {
		if e.Kind == history.Freed {
			why = append(why, e.Why)
		}
	}
	return why
}

// freedAt says when.
func freedAt(r trial.Result) (at []time.Duration) {
	for _, e := range r.History.Events {
		if e.Kind == history.Freed {
			at = append(at, e.At)
		}
	}
	return at
}

// TestNewLeaderExtends: a new leader gives a lease its TTL and an election timeout
// from when it leads. c1 dies, and its keepalive of 0.006 would keep its lease until
// 5.007.
func TestNewLeaderExtends(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 5 * sec, Config: raft.Config{Timeouts: []time.Duration{3 * sec, sec, 2 * sec}}}
	r := run(t, system, "at 100ms kill c1\nat 2450ms restart n1 kill 1h",
		"acquire; work 1h; release", "until 8s; acquire; release")
	// n2 heard of n1 at 2.401; it stands at 3.401 and leads after a vote and a pre-vote
	// with their syncs, 8 ms, and its first entry, 4 ms: 3.413 + 5 + 1, looked at at 9.5.
	require.Equal(t, []string{history.FreedExpired, history.FreedDeleted}, freed(r))
	for _, e := range r.History.Events {
		if e.Kind == history.Freed && e.Why == history.FreedExpired {
			require.Equal(t, 9504*ms, e.At)
		}
	}
}

// TestCounts is what a step of the leader's wall clock does to the lease of a client
// that is dead. Without one it is over at 10.007, which n1 sees at 10.5.
func TestCounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		counts etcd.Counts
		step   string
		want   time.Duration
	}{
		{"E3 monotonic", etcd.MonotonicClock, "+300s", 10504 * ms},
		{"E3 monotonic", etcd.MonotonicClock, "-20s", 10504 * ms},
		{"etcd#6700 wall", etcd.WallClock, "+1ms", 10504 * ms},
		{"etcd#6700 wall", etcd.WallClock, "+300s", 2504 * ms},
		{"etcd#6700 wall", etcd.WallClock, "-20s", 30504 * ms},
		{"etcd#12291 wall-queue", etcd.WallQueue, "+1ms", 10504 * ms},
		{"etcd#12291 wall-queue", etcd.WallQueue, "+300s", 11504 * ms}, // it looked at 2.5, 5.5 and 8.5
		{"etcd#12291 wall-queue", etcd.WallQueue, "-20s", 30504 * ms},
	} {
		t.Run(c.name+" "+c.step, func(t *testing.T) {
			r := run(t, etcd.Etcd{TTL: 10 * sec, Counts: c.counts}, "at 100ms kill c1\nat 2100ms clock-step n1 "+c.step,
				"acquire; work 1h; release")
			require.Equal(t, []time.Duration{c.want}, freedAt(r))
		})
	}
}

// TestRenewedInTheQueue: a keepalive, that of 3.506 here, puts off the lease's date in the
// queue. Were that still 10.007, the leader would look at 10.5, 13.5 and 16.5.
func TestRenewedInTheQueue(t *testing.T) {
	t.Parallel()
	r := run(t, etcd.Etcd{TTL: 10 * sec, Counts: etcd.WallQueue}, "at 5s kill c1", "acquire; work 1h; release")
	require.Equal(t, []time.Duration{14004 * ms}, freedAt(r))
}

// TestNewLeaderCounts: the date of a lease in a queue is its leader's. n2, whose clock
// is 100 s ahead, leads from 3.413 on, as above.
func TestNewLeaderCounts(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 5 * sec, Counts: etcd.WallQueue, Config: raft.Config{Timeouts: []time.Duration{3 * sec, sec, 2 * sec}}}
	r := run(t, system, "at 100ms kill c1\nat 1s clock-step n2 -100s\nat 2450ms restart n1 kill 1h", "acquire; work 1h; release")
	require.Equal(t, []time.Duration{9504 * ms}, freedAt(r))
}

// TestWatchIsResumed: n3 goes down with c2's watch on c1's key, and is back before anything
// is sent to it. After a kill its machine resets the connection, and c2 watches at n1.
// After a loss of power nobody tells c2; what finds the connection broken is its next
// keepalive, sent at 4.508 and answered at 4.512, and then two reads take 6 ms each.
func TestWatchIsResumed(t *testing.T) {
	t.Parallel()
	for crash, want := range map[string]time.Duration{"kill": 2816 * ms, "power-loss": 4524 * ms} {
		system := etcd.Etcd{TTL: 10 * sec, Order: map[string][]string{"c2": {"n3", "n1"}}}
		r := run(t, system, "at 2s restart n3 "+crash+" 200ms",
			"acquire; until 2800ms; release", "until 1s; acquire; release")
		require.Len(t, grants(r), 2, crash)
		require.Equal(t, want, grants(r)[1].At, crash)
	}
}

// TestWatchIsLate is the exception of E2: a watch tells of what its node has heard. n3 is
// cut off from 1.2 to 4, and so c2 waits there for a key that is gone at 2, as n1 knows.
func TestWatchIsLate(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 10 * sec, Order: map[string][]string{"c2": {"n3"}}}
	r := run(t, system, "at 1200ms partition n3|n1,n2 2800ms",
		"acquire; until 2s; release", "until 1s; acquire; release")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, 2005*ms, freedAt(r)[0], "a hop, and the majority's disks")
	require.Len(t, grants(r), 2)
	require.Greater(t, grants(r)[1].At, 4*sec)
}

// Test15247 is etcd#15247: a leader that has stood still, and been replaced without
// knowing it, does not answer keepalives from what it remembers. When n1 is back at
// 9.8, it has a keepalive of 9.506 and a lease until 10.007, and hears nothing of n2,
// which revokes that lease at 14.
func Test15247(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{
		TTL:    10 * sec,
		Order:  map[string][]string{"c1": {"n1"}, "c2": {"n2"}},
		Config: raft.Config{Timeouts: []time.Duration{sec, 1800 * ms, 1900 * ms}},
	}
	r := run(t, system, "at 1s partition n1|n2,n3 9s\nat 1s pause n1 gc 8800ms\nat 9900ms partition c1|n1,n2,n3",
		"acquire; work 40s; release", "until 5s; acquire; work 30s; release")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Len(t, grants(r), 2)
}

// TestStalledDisk is how etcd#15247 came to pass: the disk of the leader, n1, does nothing from
// 2 s to 32 s. What c2 asks for at 3 s has to be written, so that n1 deals with nothing that the
// others say; n2 leads from about 4.2 s on and is told by c1, whom n1 leaves without an answer,
// that it is alive. At 12 s, by what n1 has heard, c1's lease is over: it must not be revoked
// for that when n1 goes on. c1 has it for all of its 50 s. Without the stall all is the same.
func TestStalledDisk(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 10 * sec, Config: raft.Config{Timeouts: []time.Duration{sec, 1200 * ms, 1900 * ms}}}
	for schedule, leaders := range map[string]int{"": 1, "at 2s  disk-stall n1 30s": 2} {
		r := run(t, system, schedule, "acquire; work 50s; release", "until 3s; acquire; release")
		require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
		require.Equal(t, check.Exclusive, r.Belief.Status)
		got := grants(r)
		require.Len(t, got, 2, schedule)
		require.Greater(t, got[1].At, 50*sec, schedule)
		led := 0
		for _, e := range r.History.Events {
			if e.Kind == history.Elected {
				led++
			}
		}
		require.Equal(t, leaders, led)
	}
}

// TestOverIsNotProlonged: n1 sees at 10.5 that c1's lease is over since 10.007, and has
// revoked it 4 ms later. c1's keepalive comes in between, at 10.502; its answer waits,
// and then c1 releases, so that the disk is busy when c2 reads.
func TestOverIsNotProlonged(t *testing.T) {
	t.Parallel()
	r := run(t, etcd.Etcd{TTL: 10 * sec}, "at 1s pause c1 gc 9501ms",
		"acquire; work 30s; release", "until 5s; acquire; work 5s; release")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, 10504*ms+9*ms+2*ms, grants(r)[1].At)
}

// TestRevokedInTheEnd: n1 proposes to revoke a lease while it is cut off, which comes to
// nothing; when it leads again, it does so again. c1 is dead.
func TestRevokedInTheEnd(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 5 * sec, Config: raft.Config{Timeouts: []time.Duration{sec, 1200 * ms, 1900 * ms}}}
	r := run(t, system, "at 100ms kill c1\nat 5400ms partition n1|n2,n3 2600ms\nat 9s restart n2 kill 1h",
		"acquire; work 1h; release", "until 11s; acquire; release")
	var leaders []string
	for _, e := range r.History.Events {
		if e.Kind == history.Elected {
			leaders = append(leaders, e.Who)
		}
	}
	require.Equal(t, []string{"n1", "n2", "n1"}, leaders)
	require.Equal(t, []string{history.FreedExpired, history.FreedDeleted}, freed(r))
	require.Len(t, grants(r), 2)
}

// TestS14: a hundred grants through ten crashes of nodes, some of them leaders: no
// token falls.
func TestS14(t *testing.T) {
	t.Parallel()
	const each = 25
	script := "acquire; work 100ms; release" + strings.Repeat("; acquire; work 100ms; release", each-1)
	var schedule strings.Builder
	for i := range 10 {
		crash := []string{"kill", "power-loss"}[i%2]
		fmt.Fprintf(&schedule, "at %dms restart n%d %s 2s\n", 1000+5000*i, 1+i%3, crash)
	}
	s := meet.Spec(etcd.Etcd{TTL: 5 * sec, Timeout: sec}, schedule.String(), script, script, script, script)
	s.Horizon = 10 * time.Minute
	r, err := trial.Run(s)
	require.NoError(t, err)
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, check.Exclusive, r.Belief.Status)
	list := grants(r)
	require.GreaterOrEqual(t, len(list), 100)
	for i := 1; i < len(list); i++ {
		require.Greater(t, list[i].Token, list[i-1].Token)
	}
	leaders := 0
	for _, e := range r.History.Events {
		if e.Kind == history.Elected {
			leaders++
		}
	}
	require.Greater(t, leaders, 3)
}

// TestPromiseKept: whatever happens to nodes and clients, but for disks that lie and
// clocks beyond the allowance, the promise is kept and a program that listens to Done
// overlaps with the next for less than the second that its session may take to look.
func TestPromiseKept(t *testing.T) {
	t.Parallel()
	runner := trial.NewRunner()
	defer runner.Close()
	thorough.Check(t, func(t *rapid.T) {
		schedule := meet.Faults(t, 3, 6, 8*sec, "restart N kill FOR", "restart N power-loss FOR", "pause N gc FOR", "pause C gc FOR", "pause C thread FOR", "pause C loop FOR",
			"partition N|C FOR", "partition N|M FOR", "cut N>C FOR", "clock-step N +1h", "clock-step N -300s", "clock-rate N +400ppm", "clock-rate C -20%", "kill C",
			"lose-reply N>C", "duplicate C>N 30ms")
		system := etcd.Etcd{
			TTL: time.Duration(rapid.IntRange(2, 6).Draw(t, "ttl")) * sec, Timeout: sec,
			Counts: rapid.SampledFrom([]etcd.Counts{etcd.MonotonicClock, etcd.WallQueue}).Draw(t, "counts"),
		}
		spec := meet.Spec(system, schedule, "acquire; work 7s; write doc; release; acquire; work 3s; write doc; release",
			"until 1s; acquire; work 4s; write doc; release; acquire; work 1s; write doc; release", "until 2s; acquire; work 500ms; write doc; release; acquire; look; release")
		spec.Cast.Resources = []models.Resource{resource.Fenced("doc")}
		spec.Latency.Default, spec.Seed = []time.Duration{ms, ms, 3 * ms, 20 * ms}, rapid.Uint64().Draw(t, "seed")
		r, err := runner.Run(&spec)
		require.NoError(t, err)
		require.Equal(t, check.Kept, r.Promise.Status, "%s\n%v", schedule, r.Promise.Breaches)
		require.Empty(t, r.Damage.Events, schedule)
	})
}

// TestLeasesEndTogether: a single server that syncs nothing has revoked a lease as soon as
// it proposes that, and goes on with the next.
func TestLeasesEndTogether(t *testing.T) {
	t.Parallel()
	alone := etcd.Etcd{Config: raft.Config{Nodes: 1, NoFsync: true}, TTL: 2 * sec}
	r := run(t, alone, "at 500ms  kill c1\nat 500ms  kill c2", "acquire; work 1s", "acquire; work 1s")
	require.Equal(t, []string{history.FreedExpired, history.FreedExpired}, freed(r))
}

// TestFirstKeepalive: a session gives up 5 s after it was opened unless its first keepalive
// has been answered, whatever its TTL (lease.go: defaultTTL). c1 sends that at 6 ms, and is
// paused before the answer comes.
func TestFirstKeepalive(t *testing.T) {
	t.Parallel()
	for pause, want := range map[string][]string{
		"4900ms": {"c1 from 4.907s", "c1 to 14.907s: release"},
		"5100ms": {"c1 from 5.107s", "c1 to 5.107s: deadline"},
	} {
		r := meet.Test(t, etcd.Etcd{}, "at 7ms  pause c1 gc "+pause, "acquire; work 10s; release")
		require.Equal(t, want, meet.Beliefs(r))
	}
}

// TestPromiseBeginsWithTheKeepalive: it is a hop to the server and one back, and the lease may
// begin as soon as the first is made.
func TestPromiseBeginsWithTheKeepalive(t *testing.T) {
	t.Parallel()
	extended := 0
	for _, e := range run(t, etcd.Etcd{TTL: 10 * sec}, "", "acquire; work 10s; release").History.Events {
		if e.Kind == history.Return && e.Verb == history.Extend {
			require.Equal(t, e.At-2*ms, e.Anchor)
			extended++
		}
	}
	require.Equal(t, 2, extended, "every 3.502 s")
}

// A follower that is partitioned at 1 s campaigns by 3 s, and ends its streams by 6 s. So the keepalive
// of 3.5 s reaches another node well before the lease ends at 10 s. Waiting 7 s for an answer would lose it.
func TestLeaderlessNodeEndsTheStream(t *testing.T) {
	t.Parallel()
	system := etcd.Etcd{TTL: 10 * sec, Order: map[string][]string{"c1": {"n3", "n1"}}}
	r := run(t, system, "at 1s partition n3|n1,n2 50s", "acquire; work 30s; release")
	require.Equal(t, []string{history.FreedDeleted}, freed(r))
	require.Greater(t, freedAt(r)[0], 30*sec)
}
