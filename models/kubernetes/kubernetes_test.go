package kubernetes_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/check"
	"locksim/history"
	"locksim/internal/testing/meet"
	"locksim/internal/testing/thorough"
	"locksim/models/kubernetes"
	"locksim/trial"
)

const (
	ms  = time.Millisecond
	sec = time.Second
)

// run lets two candidates want a lease: c1 from the start on, for as long as it says, c2
// from 1 s on.
func run(t *testing.T, options kubernetes.LeaderElection, works, schedule string) trial.Result {
	return meet.Test(t, options, schedule, "acquire every 2s; work "+works+"; release", "until 1s; acquire every 2s; work 1s; release")
}

// TestCandidates: a leader's deadline, and when another takes over. A get takes 4 ms
// and an update, with the disk, 6 ms: c1 leads from 0.010 and renews at once, by
// 0.016, and then every 2.006 s.
func TestCandidates(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, works, schedule string
		options               kubernetes.LeaderElection
		want                  []string
	}{
		// c1 takes its name out at 5.010 + 5 ms. c2 looks every 2.004 s, but that of 5.008
		// is answered 2 ms late, since c1's update is being synced: its next is at 7.014.
		{"released", "5s", "", kubernetes.LeaderElection{ReleaseOnCancel: true}, []string{
			"c1 from 10ms", "c1 to 5.01s: release", "c2 from 7.024s", "c2 to 8.024s: release"}},
		// c1's last renewal is at 4.022 - 4.028; c2 has seen it at 5.012, so that its
		// first attempt from 20.012 on is at 21.040.
		{"not released", "5s", "", kubernetes.LeaderElection{}, []string{
			"c1 from 10ms", "c1 to 5.01s: release", "c2 from 21.05s", "c2 to 22.05s: release"}},
		// The same, with a leader that is cut off: it stops 12 s after that renewal.
		{"cut off", "1h", "at 5s  partition c1|n1,n2,n3", kubernetes.LeaderElection{}, []string{
			"c1 from 10ms", "c1 to 16.028s: deadline", "c2 from 21.05s", "c2 to 22.05s: release"}},
		// It is cut off from its answers before it could renew once: 10 s.
		{"cut off at once", "1h", "at 10ms  cut n1,n2,n3>c1", kubernetes.LeaderElection{}, []string{
			"c1 from 10ms", "c1 to 10.01s: deadline", "c2 from 17.042s", "c2 to 18.042s: release"}},
		// A pause of 20 s: c1 goes on at 26 s, and its own timer is the first it sees.
		{"paused", "1h", "at 5s  pause c1 gc 21s", kubernetes.LeaderElection{}, []string{
			"c1 from 10ms", "c2 from 21.05s", "c2 to 22.05s: release", "c1 to 26s: deadline"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := run(t, c.options, c.works, c.schedule)
			require.Equal(t, c.want, meet.Beliefs(r))
			require.Equal(t, check.Kept, r.Promise.Status)
		})
	}
}

// TestConflict: of two that update the same version one gets a conflict.
func TestConflict(t *testing.T) {
	t.Parallel()
	r := meet.Test(t, kubernetes.LeaderElection{}, "", "try; look; work 1s; release", "try; work 1s; release")
	require.Equal(t, []string{"c1 from 10ms", "c1 to 1.014s: release"}, meet.Beliefs(r))
	require.Equal(t, check.Kept, r.Promise.Status)
}

// TestAgain: a client that comes back under its name before its lease is over leads
// at once.
func TestAgain(t *testing.T) {
	t.Parallel()
	r := meet.Test(t, kubernetes.LeaderElection{}, "", "acquire; work 1s; release; acquire; release")
	require.Equal(t, []string{"c1 from 10ms", "c1 to 1.01s: release", "c1 from 1.016s", "c1 to 1.016s: release"}, meet.Beliefs(r))
}

// TestReleaseThatIsRefused: n1 is down from 8.04 to 9.012, so that nobody takes c1's
// release at 9. c1 has stopped, and a second later it takes again what bears its name:
// that is no second grant beside the first.
func TestReleaseThatIsRefused(t *testing.T) {
	t.Parallel()
	for _, release := range []bool{true, false} {
		r := meet.Test(t, kubernetes.LeaderElection{ReleaseOnCancel: release}, "at 8040ms  restart n1 kill 972ms", "acquire; work 9s; release; work 1s; acquire; work 1s; release")
		require.Equal(t, check.Kept, r.Promise.Status, r.Promise.Breaches)
		require.Equal(t, check.OK, r.Progress.Status)
	}
}

// TestAnyFaults: what happens to servers costs nobody its exclusiveness.
func TestAnyFaults(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(t *rapid.T) {
		schedule := meet.Faults(t, 3, 3, 20*sec, "restart N kill FOR", "restart N power-loss FOR", "pause N gc FOR", "pause N suspend FOR", "partition c1|N FOR", "cut N>c2 FOR")
		system := kubernetes.LeaderElection{ReleaseOnCancel: rapid.Bool().Draw(t, "release"), StopAtOnce: rapid.Bool().Draw(t, "at once")}
		script := "acquire every 2s jitter 2400ms; work 9s; release; work 1s; acquire every 2s jitter 2400ms; work 9s; release"
		spec := meet.Spec(system, schedule, script, script)
		spec.Seed = rapid.Uint64().Draw(t, "seed")
		r, err := trial.Run(spec)
		require.NoError(t, err)
		require.Equal(t, check.Kept, r.Promise.Status, "%s%v", schedule, r.Promise.Breaches)
		require.NotEqual(t, check.Overlapping, r.Belief.Status, schedule)
	})
}

// TestPromiseBeginsWithTheRequest: c1 asks for the record, is answered at 4 ms, and sends
// its update, which others may have seen from then on: it has 10 s from there, whenever it
// hears of it.
func TestPromiseBeginsWithTheRequest(t *testing.T) {
	t.Parallel()
	r := run(t, kubernetes.LeaderElection{}, "1s", "")
	for _, e := range r.History.Events {
		if e.Kind == history.Return && e.Verb == history.Acquire {
			require.Equal(t, 4*ms, e.Anchor)
			require.Equal(t, 10*sec+4*ms, e.Until)
			return
		}
	}
	t.Fatal("nobody leads")
}

// TestExpiredLeaseIsLookedAt: who comes back updates what it has seen last only while that
// is valid (tryAcquireOrRenew, the fast path), 15 s from its last renewal on; later it asks
// first.
func TestExpiredLeaseIsLookedAt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ away, first string }{{"14s", "update"}, {"16s", "get"}} {
		r := meet.Test(t, kubernetes.LeaderElection{}, "", "acquire; work 1s; release; work "+c.away+"; acquire; release")
		var sent []string
		for _, e := range r.History.Events {
			if e.Kind == history.Send && e.Who == "c1" && e.At > 2*sec {
				sent = append(sent, e.Value)
			}
		}
		require.Equal(t, c.first, sent[0], c.away)
	}
}
