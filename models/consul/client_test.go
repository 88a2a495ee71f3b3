package consul_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/check"
	"locksim/faults"
	"locksim/history"
	"locksim/internal/testing/meet"
	"locksim/internal/testing/thorough"
	"locksim/models/consul"
	"locksim/models/raft"
	"locksim/sim"
	"locksim/trial"
)

const (
	ms  = time.Millisecond
	sec = time.Second
)

// run is a run in which c1 works for a minute under the lock, and c2 wants it from
// 3 s on.
func run(t *testing.T, options consul.Lock, schedule string) trial.Result {
	return meet.Test(t, options, schedule, "acquire; work 1m; release", "until 3s; acquire; work 1s; release")
}

// TestClient: what the client of the lock does in good and in bad days. Each command
// takes 6 ms: four hops and the disk; a query 2 ms, or 4 ms where it is consistent.
func TestClient(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, schedule string
		want           []string
	}{
		// The release leaves at 60.014, the key is free 5 ms later; c2's query is answered
		// in 1 ms and its acquire in 6 ms.
		{"all is well", "", []string{
			"c1 from 14ms", "c1 to 1m0.014s: release", "c2 from 1m0.026s", "c2 to 1m1.026s: release"}},
		// n1 leads no more until 25.2 s. c1 asks n3 when there is a leader again, and c2 n2: they
		// stay with those, which pass on the release (1 ms more), the answer to c2's query (1 ms)
		// and its acquire (2 ms).
		{"no majority for 5 s", "at 20s  restart n2 kill 5s\nat 20s  restart n3 kill 5s", []string{
			"c1 from 14ms", "c1 to 1m0.014s: release", "c2 from 1m0.03s", "c2 to 1m1.03s: release"}},
		// The monitor's query is cut off at 20.001. It tries every 102 ms, and gives up at
		// the first failure after 7 s: the 69th, after 7.038 s.
		{"no server for 30 s", "at 20s  restart n1 kill 30s\nat 20s  restart n2 kill 30s\nat 20s  restart n3 kill 30s", []string{
			"c1 from 14ms", "c1 to 27.039s: abort"}},
		// The renewal of 20.014 is sent again after 0.2, 0.6, 1.4, 3, 6.2 and 12.6 s. The last of
		// these arrives, and the session would have ended at 35.013.
		{"cut off for 10 s", "at 20s  partition c1|n1,n2,n3 10s", []string{
			"c1 from 14ms", "c1 to 1m0.014s: release", "c2 from 1m0.026s", "c2 to 1m1.026s: release"}},
		// The ping of 30 s has no answer by 40 s, and there is no connection to the next server
		// by 50 s.
		{"cut off", "at 20s  partition c1|n1,n2,n3", []string{"c1 from 14ms", "c1 to 50s: abort"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := run(t, consul.Lock{TTL: 10 * sec, NoHealthCheck: true}, c.schedule)
			require.Equal(t, c.want, meet.Beliefs(r)[:len(c.want)])
			require.Equal(t, check.Kept, r.Promise.Status)
			require.Equal(t, check.Exclusive, r.Belief.Status)
		})
	}
}

// TestAnyFaults: two faults of servers, each over within 8 s, cost a holder that
// renews nothing, and nobody else gets the lock.
func TestAnyFaults(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(t *rapid.T) {
		schedule := meet.Faults(t, 3, 2, 8*sec, "restart N kill FOR", "restart N power-loss FOR", "pause N gc FOR", "pause N suspend FOR")
		r, err := trial.Run(meet.Spec(consul.Lock{TTL: 10 * sec}, schedule, "acquire; work 30s; release", "until 3s; acquire; work 1s; release"))
		require.NoError(t, err)
		require.Equal(t, check.Kept, r.Promise.Status, "%s%v", schedule, r.Promise.Breaches)
		require.NotEqual(t, check.Overlapping, r.Belief.Status, schedule)
	})
}

// TestRenewalDuringRelease: what keeps the session alive while the key is being
// released says nothing of the lock.
func TestRenewalDuringRelease(t *testing.T) {
	t.Parallel()
	// The session is made in 6 ms, and renewed 5.006 s after the start.
	r := meet.Test(t, consul.Lock{TTL: 10 * sec}, "", "acquire; until 5s; release")
	require.Equal(t, check.Kept, r.Promise.Status)
	var renewals []time.Duration
	for _, e := range r.History.Events {
		if e.Kind == history.Send && e.Value == "session renew" {
			renewals = append(renewals, e.At)
		}
	}
	require.Equal(t, []time.Duration{5006 * ms}, renewals, "the release takes from 5.000 to 5.006")
}

// TestRenewalDuringTheEnd: a leader acknowledges a renewal that comes while the
// servers agree on the end of the session (session_ttl.go: the timer is reset as long
// as the session is there), and what it has promised by that it breaks. c1's session
// is timed from 0.005 on, and ended from 20.005 to 20.009; its monitor hears of that a
// hop later.
func TestRenewalDuringTheEnd(t *testing.T) {
	t.Parallel()
	r := run(t, consul.Lock{TTL: 10 * sec}, "at 1s  pause c1 gc 19005ms")
	require.Equal(t, []string{"c1 from 14ms", "c1 to 20.01s: lost"}, meet.Beliefs(r)[:2])
	var kinds []string
	for _, b := range r.Promise.Breaches {
		kinds = append(kinds, b.Kind)
	}
	require.Equal(t, []string{check.LostLease, check.LostLease, check.DoubleGrant}, kinds, "the notice, the answer to the release, and c2's grant")
	require.Equal(t, check.Exclusive, r.Belief.Status)
}

// TestNextServer: an agent whose server does not answer gives up the connection at 40 s
// (yamux.DefaultConfig: a ping every 30 s, and 10 s for its answer), and asks another the
// next time (agent/consul/client.go: "Move off to another server").
func TestNextServer(t *testing.T) {
	t.Parallel()
	r := trial.Test(t, trial.Spec{
		System:   consul.Lock{TTL: 10 * sec, Config: raft.Config{Timeouts: []time.Duration{sec, 1200 * ms, 1400 * ms}}},
		Cast:     trial.Cast{Clients: []trial.Client{{Name: "c1", Script: trial.MustScript("until 3s; acquire; work 1s; release")}}},
		Schedule: faults.MustParse("at 500ms  restart n1 power-loss 1h"),
		Latency:  sim.Every(ms),
		Horizon:  2 * time.Minute,
	})
	require.Equal(t, []string{"c1 from 40.114s", "c1 to 41.114s: release"}, meet.Beliefs(r))
}
