package search

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/models/catalog"
	"locksim/models/resource"
	"locksim/trial"
)

// usual returns the use of a lock as simrun break configures it. Options are names and values.
func usual(t *testing.T, lock string, renew time.Duration, options ...string) Use {
	t.Helper()
	u := Use{Renew: renew}
	for _, e := range catalog.Systems() {
		if e.Name == lock {
			u.System = e.Usual()
		}
	}
	for i := 0; i < len(options); i += 2 {
		var err error
		u.System, err = With(u.System, options[i], options[i+1])
		require.NoError(t, err)
	}
	return u
}

func TestVerdictDoesNotDependOnClientTiming(t *testing.T) {
	t.Parallel()
	delayed := usual(t, "redis", time.Second, "ttl", "30s")
	delayed.Away = 33 * time.Second
	for _, c := range []struct {
		name, fault string
		outage      bool
		use         Use
	}{
		{"a waiter times out the lease during an outage", "restart", true, usual(t, "lease-table", 30*time.Second, "ttl", "1h", "clock", "watched")},
		{"all nodes return empty between two renewals", "blackout", false, usual(t, "redlock", time.Second, "ttl", "30s")},
		{"a holder without a deadline outlasts the restart delay", "restart", false, delayed},
		{"a partitioned primary still grants", "replaced", false, usual(t, "redis", 0, "ttl", "2m", "min-replicas", "1")},
		{"a partitioned primary still renews", "replaced", false, usual(t, "redis", 20*time.Second, "ttl", "1m", "min-replicas", "1", "wait", "1")},
		{"replicas report again before the next renewal", "ahead", false, usual(t, "redis", time.Second, "ttl", "30s", "min-replicas", "1")},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, fault := probeFor(t, c.use, c.fault)
			fault.Sized = fault.Sized || c.outage
			two, _ := p.harms(fault, 8, true)
			require.True(t, two)
		})
	}
}

// A failover loses the increment, so both clients get the same token.
func TestHolderWritesBetweenFrequentRenewals(t *testing.T) {
	t.Parallel()
	u := usual(t, "lease-table", 200*time.Millisecond)
	u.Store = resource.Store{Check: resource.AtLeast, Reads: true}
	p, failover := probeFor(t, u, "failover")
	o, spec := p.try(&failover, at("db", p.Took+time.Millisecond), 0)
	require.True(t, o.data)
	r, err := trial.Run(spec)
	require.NoError(t, err)
	require.True(t, judge(&r).data, "the counterexample must replay")
}

// Only a failover within the replication lag of the grant does harm.
func TestSampleIncludesTheGrant(t *testing.T) {
	t.Parallel()
	p, failover := probeFor(t, usual(t, "lease-table", 200*time.Millisecond, "clock", "watched"), "failover")
	for _, p.most = range []int{2, 8, 16} {
		two, _ := p.harms(failover, p.most, true)
		require.True(t, two, p.most)
	}
}

func TestContenderFinishesWithinAShortTTL(t *testing.T) {
	t.Parallel()
	a := answerFor(t, usual(t, "lease", time.Second, "ttl", "3s"), "pause")
	require.InDelta(t, 2*time.Second, a.Two.Size, float64(50*time.Millisecond))
}
