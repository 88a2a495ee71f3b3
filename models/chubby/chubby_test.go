package chubby_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/check"
	"locksim/history"
	"locksim/internal/testing/meet"
	"locksim/internal/testing/thorough"
	"locksim/models/chubby"
	"locksim/models/raft"
	"locksim/sim"
	"locksim/trial"
)

const (
	ms  = time.Millisecond
	sec = time.Second
)

// run lets c1 hold the lock for 61 s, and c2 ask for it every second from 1.5 s on.
// No message and no disk takes any time; n2 succeeds n1 after 1.2 s.
func run(t *testing.T, options chubby.Lock, schedule string) trial.Result {
	options.Config = raft.Config{NoFsync: true, Timeouts: []time.Duration{sec, 1200 * ms, 2 * sec, 2 * sec, 2 * sec}}
	s := meet.Spec(options, schedule, "acquire; look; work 61s; release", "until 1500ms; acquire every 1s; work 1s; release")
	s.Latency = sim.Latency{}
	return trial.Test(t, s)
}

// TestSessions: c1 sends a KeepAlive every 4 s; its own lease is 11.88 s.
func TestSessions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		options  chubby.Lock
		schedule string
		want     []string
		promise  check.Status
	}{
		{"all is well", chubby.Lock{Delay: time.Minute}, "", []string{
			"c1 from 0s", "c1 to 1m1s: release", "c2 from 1m1.5s", "c2 to 1m2.5s: release"}, check.Kept},
		// The last KeepAlive is at 4 s; the lease ends at 16 s, the lock-delay at 26.5 s,
		// when the lock can be acquired.
		{"the holder dies", chubby.Lock{Delay: 10500 * ms}, "at 5s  kill c1", []string{
			"c1 from 0s", "c2 from 26.5s", "c2 to 27.5s: release"}, check.Kept},
		{"a lock-delay that is a little longer", chubby.Lock{Delay: 10501 * ms}, "at 5s  kill c1", []string{
			"c1 from 0s", "c2 from 27.5s", "c2 to 28.5s: release"}, check.Kept},
		// n1 is heard of at 16.0 s for the last time: n2 is the master from 17.2 s on, and
		// keeps up the lock-delay.
		{"and the master after it", chubby.Lock{Delay: 10500 * ms}, "at 5s  kill c1\nat 16050ms  restart n1 kill 1m", []string{
			"c1 from 0s", "c2 from 26.5s"}, check.Kept},
		// n2 is the master from 16.1 s on, and extends the lease to 28.1 s.
		{"and the master before", chubby.Lock{}, "at 5s  kill c1\nat 15s  restart n1 kill 1m", []string{
			"c1 from 0s", "c2 from 28.5s"}, check.Kept},
		// c1 looks for a master from 9.1 on, every 1.1 s: that of 16.8 is answered.
		{"jeopardy, and safe", chubby.Lock{}, "at 5s  cut n1>c1 11500ms", []string{
			"c1 from 0s", "c1 to 15.88s: jeopardy", "c1 from 16.8s", "c1 to 1m1s: release"}, check.Kept},
		{"expired", chubby.Lock{}, "at 5s  partition c1|n1,n2,n3,n4,n5", []string{
			"c1 from 0s", "c1 to 15.88s: jeopardy", "c2 from 16.5s", "c2 to 17.5s: release"}, check.Kept},
		{"expired, and nobody heeded the jeopardy", chubby.Lock{IgnoreJeopardy: true}, "at 5s  partition c1|n1,n2,n3,n4,n5", []string{
			"c1 from 0s", "c2 from 16.5s", "c2 to 17.5s: release", "c1 to 1m0.88s: abort"}, check.Kept},
		{"back too late", chubby.Lock{}, "at 5s  partition c1|n1,n2,n3,n4,n5 12s", []string{
			"c1 from 0s", "c1 to 15.88s: jeopardy", "c2 from 16.5s", "c2 to 17.5s: release"}, check.Kept},
		// The master counts 12 s in 11.881 s, to 15.881.
		{"a master 1 % fast", chubby.Lock{}, "at 0s  clock-rate n1 +1%\nat 5s  partition c1|n1,n2,n3,n4,n5", []string{
			"c1 from 0s", "c1 to 15.88s: jeopardy", "c2 from 16.5s", "c2 to 17.5s: release"}, check.Kept},
		// It counts them in 10: its end is at 14 s, before c1's.
		{"a master 20 % fast", chubby.Lock{}, "at 0s  clock-rate n1 +20%\nat 5s  partition c1|n1,n2,n3,n4,n5", []string{
			"c1 from 0s", "c2 from 14.5s", "c2 to 15.5s: release", "c1 to 15.88s: jeopardy"}, check.Broken},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := run(t, c.options, c.schedule)
			got := meet.Beliefs(r)
			require.Equal(t, c.want, got[:min(len(got), len(c.want))])
			require.Equal(t, c.promise, r.Promise.Status)
			for _, e := range r.History.Events {
				if e.Kind == history.Return && e.Verb == history.Acquire && e.Outcome == history.OK {
					require.Equal(t, c.options.Delay, e.Delay)
				}
			}
		})
	}
}

// answered is a run in which what matters is when a KeepAlive is answered, and by
// whom. c2 asks every 50 ms.
func answered(t *testing.T, c1, schedule string) trial.Result {
	system := chubby.Lock{Config: raft.Config{Timeouts: []time.Duration{sec, 1200 * ms, 2 * sec, 2 * sec, 2 * sec}}}
	return meet.Test(t, system, schedule, c1, "until 11s; acquire every 50ms; work 1s; release")
}

// TestKeepAliveTooLate: the lease begins at 0.005 and ends at 12.005, and the
// replicas agree on that by 12.009. A KeepAlive that comes between is refused.
func TestKeepAliveTooLate(t *testing.T) {
	t.Parallel()
	r := answered(t, "acquire; work 1h; release", "at 1s  pause c1 gc 11005ms")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, []string{"c1 from 6ms", "c1 to 12.005s: jeopardy"}, meet.Beliefs(r)[:2])
	require.Len(t, meet.Beliefs(r), 4, "and c2")
}

// TestKeepAliveAfterRelease: c1 sends a KeepAlive at 4.006, and reads the answer at 52.007,
// when it has released the lock. What that extends is the session (2.8), and the lock is
// c2's by then: nobody has told c1 that it holds it still.
func TestKeepAliveAfterRelease(t *testing.T) {
	t.Parallel()
	r := answered(t, "acquire; until 4007ms; release", "before c1.release#1  pause c1 gc 48s")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
}

// TestOldMaster: n2 is the master from about 8.7 s on; n1, which is alone with c1,
// learns of it at 9 s: when c1's KeepAlive comes at 8.985 it asks the others first.
func TestOldMaster(t *testing.T) {
	t.Parallel()
	r := answered(t, "until 974ms; acquire; work 1h; release", "at 7550ms  partition n1,c1|n2,n3,n4,n5,c2")
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, check.Exclusive, r.Belief.Status)
	require.Len(t, meet.Beliefs(r), 4)
}

// TestMasterIsDeposedInAnAnswer: n1 stands still from 0.801 to 4.006, and then writes
// c2's question to its disk, so that it hears of another leader at 4.008. It asks the
// replicas for the keepalive of 4.007 as their master, and is none when they have
// answered: it does not know c1's session then, and must not say that there is none.
func TestMasterIsDeposedInAnAnswer(t *testing.T) {
	t.Parallel()
	r, err := trial.Run(meet.Spec(chubby.Lock{Config: raft.Config{Nodes: 3}}, "at 801ms  pause n1 gc 3205ms", "acquire; work 9s; release", "until 1770ms; try"))
	require.NoError(t, err)
	require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
	require.Equal(t, []string{"c1 from 6ms", "c1 to 9.006s: release"}, meet.Beliefs(r))
}

// TestAnyFaults: who heeds the jeopardy is exclusive, whatever happens to replicas
// and to what they say.
func TestAnyFaults(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(t *rapid.T) {
		schedule := meet.Faults(t, 3, 3, 20*sec, "restart N kill FOR", "restart N power-loss FOR", "pause N gc FOR", "pause N suspend FOR", "partition c1|N FOR", "cut N>c2 FOR",
			"cut n1,n2,n3>c1 FOR", "cut n1,n2,n3>c2 FOR")
		script := "acquire every 1s jitter 1s; work 9s; release; work 1s; acquire every 1s jitter 1s; work 9s; release"
		spec := meet.Spec(chubby.Lock{Config: raft.Config{Nodes: 3}, Delay: 3 * sec}, schedule, script, script)
		spec.Seed = rapid.Uint64().Draw(t, "seed")
		r, err := trial.Run(spec)
		require.NoError(t, err)
		require.Equal(t, check.Kept, r.Promise.Status, "%s%v", schedule, r.Promise.Breaches)
		require.NotEqual(t, check.Overlapping, r.Belief.Status, schedule)
	})
}
