package search

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models/kubernetes"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/trial"
)

const day = 24 * time.Hour

// probeFor returns a probe that tries few points, and one of its faults.
func probeFor(t *testing.T, u Use, fault string) (*Probe, Danger) {
	t.Helper()
	u.Store.Called = "doc"
	p, err := NewProbe(u)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	p.most = 8
	all := p.Dangers()
	return p, all[slices.IndexFunc(all, func(d Danger) bool { return d.Name == fault })]
}

func TestCostDoesNotGrowWithTheTTL(t *testing.T) {
	t.Parallel()
	for _, ttl := range []time.Duration{time.Hour, day, 7 * day, 10_000 * time.Hour} {
		u := Use{System: redis.SetNX{TTL: ttl}}
		p, partition := probeFor(t, u, "unreachable")
		a := p.Ask(partition)
		require.False(t, a.Harmful(), ttl)
		require.Empty(t, a.NotTested, ttl)
		require.Less(t, p.events, 10_000, ttl)
		// The work takes half of the TTL, so a pause has to outlast the other half.
		require.InDelta(t, ttl/2, answerFor(t, u, "pause").Two.Size, float64(50*time.Millisecond), ttl)
	}
}

// A restart resets the counter, so fencing tokens do not protect the data from it.
func TestHolderWritesBetweenRenewals(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ ttl, work time.Duration }{{time.Hour, 0}, {30 * time.Second, 10 * time.Minute}} {
		system, err := With(&redis.SetNX{TTL: c.ttl}, "token", "incr")
		require.NoError(t, err)
		fenced := resource.Store{Check: resource.AtLeast, Reads: true}
		p, restart := probeFor(t, Use{System: system, Renew: 10 * time.Second, Work: c.work, Store: fenced}, "restart")
		o, _ := p.try(&restart, at("r1", time.Second), 0)
		require.True(t, o.data, c)
	}
	require.True(t, answerFor(t, Use{System: redis.SetNX{TTL: time.Hour}, Renew: 10 * time.Second}, "late").Data.Yes)
}

func TestHolderOutlastsALongFault(t *testing.T) {
	t.Parallel()
	p, hang := probeFor(t, Use{System: redis.SetNX{TTL: day}, Renew: time.Minute}, "hang")
	o, _ := p.try(&hang, at("r1", 30*time.Second), p.longest())
	require.True(t, o.two)
}

func TestContenderRetriesDuringShortWork(t *testing.T) {
	t.Parallel()
	a := answerFor(t, Use{System: redis.Redlock{TTL: day}, Work: 5 * time.Second}, "blackout")
	require.True(t, a.Two.Yes)
	require.False(t, a.Sized)
}

func TestLongRestartDelay(t *testing.T) {
	t.Parallel()
	u := Use{System: redis.SetNX{}, Away: 10_000 * time.Hour}
	a := answerFor(t, u, "restart")
	require.False(t, a.Harmful())
	require.Empty(t, a.NotTested)

	u.Renew = 3 * time.Second // This holder would have to work until the server is back.
	require.Equal(t, reasonUnfinished, answerFor(t, u, "restart").NotTested)
	require.Empty(t, answerFor(t, u, "race").NotTested)
}

func TestTinyTTLHasNoPointBeforeTheStart(t *testing.T) {
	t.Parallel()
	p, _ := probeFor(t, Use{System: redis.SetNX{TTL: 10 * time.Millisecond, Deadline: true}}, "pause")
	require.Zero(t, p.points[0].at)
}

func TestEventBudget(t *testing.T) {
	t.Parallel()
	p, pause := probeFor(t, Use{System: redis.SetNX{}}, "pause")
	p.events, p.Runs = eventBudget-1, 0
	a := p.measure(pause)
	require.Equal(t, 1, p.Runs)
	require.Equal(t, reasonOverBudget, p.coverage.Inconclusive())
	r, err := trial.Run(a.Two.Spec)
	require.NoError(t, err)
	require.True(t, judge(&r).two, "the counterexample must survive an unfinished bisection")
}

func TestExtremeRenewalIsRefused(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	store := resource.Plain("doc")
	_, err := NewProbe(Use{System: redis.SetNX{TTL: day}, Renew: time.Millisecond, Store: store})
	require.ErrorContains(t, err, "(TTL 24h0m0s, renew 1ms): want")
	_, err = NewProbe(Use{System: redis.SetNX{}, Renew: 10_000 * time.Hour, Store: store})
	require.EqualError(t, err, "renew 10000h0m0s: want less than the TTL of 10s")
}

func TestBurstDoesNotCauseARefusal(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	p, _ := probeFor(t, Use{System: kubernetes.LeaderElection{LeaseDuration: 3 * time.Minute}}, "pause")
	require.Positive(t, p.burst.rounds)
}
