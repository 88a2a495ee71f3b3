package raft_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models/raft"
	"locksim/sim"
)

// unrest lets many elections happen: the leaders are cut off and crash in turn, on
// links of many delays.
const unrest = `
	at 1s restart n1 power-loss 2s
	at 4s partition n2|n1,n3 3s
	at 8s partition n3|n1,n2 3s
	at 12s pause n1 gc 3s
	at 16s restart n2 kill 1s
	at 16s restart n3 kill 1s
	at 20s partition n1|n2,n3 4s`

func restless(t *testing.T, w *sim.World, seed uint64) string {
	c := sim.Config{Seed: seed, Horizon: 30 * sec, Latency: sim.Latency{Default: []time.Duration{ms, 3 * ms, 7 * ms}}}
	h := play(t, w, c, raft.Config{}, unrest, func(g *raft.Group) {
		for i, n := range g.Nodes() {
			w.Go("c"+n.Name(), func(p *sim.Process) {
				for range 20 {
					_, _ = sim.Call[int](p, n.Server(), add{i + 1}, sec)
					p.Sleep(300 * ms)
				}
			})
		}
	})
	require.GreaterOrEqual(t, len(leaders(h)), 4)
	return hash(t, h)
}

// TestDeterminism: a run is the same in a world of its own and in one that had
// others, time after time, though the library draws from crypto/rand at each change of
// its state. The hash below was written down by another process.
func TestDeterminism(t *testing.T) {
	t.Parallel()
	kept := sim.New()
	t.Cleanup(kept.Close)
	seen := map[string]bool{}
	seeds := thorough.Draws(50)
	for seed := range uint64(seeds) {
		fresh := sim.New()
		first := restless(t, fresh, seed)
		fresh.Close()
		require.Equal(t, first, restless(t, kept, seed), "seed %d", seed)
		seen[first] = true
		require.Equal(t, restless(t, kept, 0), restless(t, kept, 0))
	}
	require.Len(t, seen, seeds, "each seed makes a run of its own")
	require.Equal(t, "27008600a32e70ec", restless(t, kept, 0))
}
