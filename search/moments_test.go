package search

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/kubernetes"
	"locksim/models/quorum"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/models/sql"
	"locksim/models/zookeeper"
)

// TestRace: two who ask at the same moment. Reading a quorum and then writing one is not one
// step, so both can find it free (S22); SET NX is one step.
func TestRace(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		system models.System
		both   bool
	}{{&quorum.Lock{}, true}, {&redis.SetNX{}, false}} {
		table, err := Look(context.Background(), Use{System: c.system, Store: resource.Plain("doc")}, nil)
		require.NoError(t, err)
		race := table.Of("race")
		require.Equal(t, "race", race.Name)
		require.Equal(t, c.both, race.Two.Yes, "%T", c.system)
	}
}

// TestWorstMoment: a ZooKeeper session of 10 s is pinged every 3.33 s and ends at a whole tick.
// Where the tick comes at once, a pause of 6.67 s is enough; at other moments it takes more.
func TestWorstMoment(t *testing.T) {
	t.Parallel()
	if !thorough.On() {
		return // seconds of work, as the slow rows of TestLimits
	}
	table, err := Look(context.Background(), Use{System: &zookeeper.Mutex{}, Store: resource.Plain("doc")}, nil)
	require.NoError(t, err)
	require.InDelta(t, 6670*time.Millisecond, table.Of("pause").Two.Size, float64(100*time.Millisecond))
}

// TestBrokenConnection: a lock of a session's is gone when its connection breaks, and nobody
// tells the holder (PostgreSQL, "Advisory Locks"). Where the store checks each write, the data is
// safe all the same. A lock with a term does not mind.
func TestBrokenConnection(t *testing.T) {
	t.Parallel()
	table, err := Ask(context.Background(), Use{System: &sql.Advisory{Timeout: time.Second}, Store: resource.Plain("doc")}, nil)
	require.NoError(t, err)
	reset := table.Of("reset")
	require.True(t, reset.Two.Yes)
	require.True(t, reset.Data.Yes)
	require.NotEmpty(t, table.Cures)
	require.Equal(t, "conditional writes (compare-and-set)", table.Cures[0].Means)
	require.Contains(t, table.Cures[0].Saves, "reset")

	table, err = Look(context.Background(), Use{System: &sql.Lease{Timeout: time.Second}, Store: resource.Plain("doc")}, nil)
	require.NoError(t, err)
	require.Empty(t, table.Of("reset").Name)
}

// TestGoesOn: who holds a Redlock on three nodes, and cannot reach the others, is told nothing by a
// renewal when one of the three forgets it: two say yes, one says no, and a majority might. So it
// goes on until its own deadline, 30 s less 302 ms after the renewal, and another has the lock.
func TestGoesOn(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	lock := &redis.Redlock{TTL: 30 * time.Second, Order: map[string][]string{"c2": {"r5", "r4", "r3", "r2", "r1"}}}
	table, err := Look(context.Background(), Use{System: lock, Store: resource.Plain("doc"), Renew: 10 * time.Second}, nil)
	require.NoError(t, err)
	require.Equal(t, 3, table.Of("restart").Bare)
	require.InDelta(t, 29_698*time.Millisecond, table.Learns, float64(200*time.Millisecond))
}

// TestCountedByOthers: a candidate of Kubernetes takes over 15 s after it has seen the lease
// change, at whatever moment it looks. The leader renews every 2 s, so a pause of 13 s is enough.
func TestCountedByOthers(t *testing.T) {
	t.Parallel()
	var least Answer
	for _, p := range phases(Use{System: &kubernetes.LeaderElection{}, Store: resource.Plain("doc")}) {
		pause := p.Dangers()[1]
		require.Equal(t, "pause", pause.Name)
		a := p.Ask(pause)
		least.least(&a)
		p.Close()
	}
	require.InDelta(t, 13*time.Second, least.Two.Size, float64(300*time.Millisecond))
}
