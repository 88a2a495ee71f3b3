package raft_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/history"
	"locksim/internal/testing/meet"
	"locksim/internal/testing/thorough"
	"locksim/models/raft"
	"locksim/sim"
)

// inTurn are timeouts with which n2 succeeds n1, and n3 succeeds n2.
var inTurn = []time.Duration{sec, sec, 1400 * ms}

// lead is how long it takes from the end of a node's patience until it leads a
// group of three, one of them down: a round of PreVote, its own vote on its disk,
// and a round of votes with the other's disk.
const lead = 4*hop + 2*fsync

// TestSuccessor: the last heartbeat leaves n1 at 1.0, reaches n2 at 1.001, and
// a second later n2 stands.
func TestSuccessor(t *testing.T) {
	t.Parallel()
	h := run(t, sim.Config{}, raft.Config{Timeouts: inTurn}, "at 1050ms restart n1 power-loss 1h", func(*sim.World, *raft.Group) {})
	require.Equal(t, []string{"0s n1", (sec + hop + sec + lead).String() + " n2"}, leaders(h))
}

// TestDrawnTimeouts is the other half of S74. n2 and n3 have last heard of n1 at 1.001,
// and each is patient for a second and up to one more, so that the first of them leads at
// 2.001 + lead at the earliest. That both stand within a round trip of each other, and
// again, is rare: of 2000 seeds the last has a leader within three timeouts.
func TestDrawnTimeouts(t *testing.T) {
	t.Parallel()
	w := sim.New()
	defer w.Close()
	least, most := time.Hour, time.Duration(0)
	for seed := range uint64(thorough.Draws(2000)) {
		h := play(t, w, sim.Config{Seed: seed, Horizon: 10 * sec}, raft.Config{}, "at 1050ms restart n1 power-loss 1h", func(*raft.Group) {})
		last := h.Events[len(h.Events)-1]
		require.Equal(t, history.Elected, last.Kind)
		least, most = min(least, last.At), max(most, last.At)
	}
	require.GreaterOrEqual(t, least, sec+hop+sec+lead)
	require.Less(t, least, sec+hop+sec+lead+10*ms)
	require.Greater(t, most, sec+hop+1800*ms+lead, "one of 25 seeds")
	require.Less(t, most, sec+hop+3*2*sec)
}

// TestCheckQuorum: a leader that is cut off looks each second whether a majority
// has answered since the last time. n1 has heard the last of them at 2.502, so it
// goes on at 3 s and steps down at 4 s.
func TestCheckQuorum(t *testing.T) {
	t.Parallel()
	h := run(t, sim.Config{}, raft.Config{Timeouts: inTurn}, "at 2550ms partition n1|n2,n3", func(*sim.World, *raft.Group) {})
	require.Equal(t, []string{"0s n1", (2500*ms + hop + sec + lead).String() + " n2", "4s -n1"}, leaders(h))
	last := h.Events[len(h.Events)-1]
	require.Equal(t, "no majority answers", last.Why)
	require.Equal(t, int64(1), last.Version)
}

// TestGreaterTerm: a leader that was frozen hears of its successor before it could
// miss anybody.
func TestGreaterTerm(t *testing.T) {
	t.Parallel()
	h := run(t, sim.Config{}, raft.Config{Timeouts: inTurn}, "at 2550ms pause n1 gc 3s", func(*sim.World, *raft.Group) {})
	require.Equal(t, []string{"0s n1", (2500*ms + hop + sec + lead).String() + " n2", "5.55s -n1"}, leaders(h))
	require.Equal(t, "there is a term 2", h.Events[len(h.Events)-1].Why)
}

// TestLateLeader: n3 wins the votes of term 2 while it is frozen, and learns that it
// leads when term 3 has committed without it. That it lacks what was committed in a
// later term is no fault of its election.
func TestLateLeader(t *testing.T) {
	t.Parallel()
	// n3 stands at 2.501, asks for votes at 2.505, and is frozen when they come, at
	// 2.510; so nobody leads, and n2 stands a while later.
	group := raft.Config{Timeouts: []time.Duration{1900 * ms, 1500 * ms, sec}}
	h := run(t, sim.Config{}, group, "at 1550ms restart n1 power-loss 1s\nat 2508ms pause n3 gc 3s", func(w *sim.World, g *raft.Group) {
		ask(w, g, "c1", "n2", 4500*ms, add{1}, func(int, time.Duration) {})
	})
	var terms []int64
	for _, e := range h.Events {
		if e.Kind == history.Elected {
			terms = append(terms, e.Version)
			require.Empty(t, e.Why)
		}
	}
	require.Equal(t, []int64{1, 3, 2}, terms)
}

// TestSplitVotes is S74: nodes that have the same timeout stand at the same time
// and vote for themselves, again and again. Drawn timeouts end that.
func TestSplitVotes(t *testing.T) {
	t.Parallel()
	crash := "at 1050ms restart n1 power-loss 1h"
	group := raft.Config{Timeouts: []time.Duration{sec, sec, sec}}
	terms := int64(0)
	h := run(t, sim.Config{Horizon: time.Minute}, group, crash, func(w *sim.World, g *raft.Group) {
		w.At(59*sec, func() { terms = g.Node("n2").Term() })
	})
	require.Equal(t, []string{"0s n1"}, leaders(h))
	// From 2.001 on an election takes a second of patience, anew since the candidacy,
	// and a round of PreVote before the next: 57 terms by 59 s.
	require.Equal(t, 2+int64((59*sec-(2*sec+hop+2*hop))/(sec+2*hop)), terms)
}

// TestSafety lets a group live through random faults: whatever a client was
// answered stays, every node agrees, and there is one leader in a term.
func TestSafety(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(t *rapid.T) {
		n := rapid.SampledFrom([]int{3, 5}).Draw(t, "nodes")
		schedule := meet.Faults(t, n, 8, 10*sec, "restart N kill FOR", "restart N power-loss FOR", "pause N gc FOR", "pause N suspend FOR", "partition N|M FOR", "cut N>M FOR", "clock-rate N +20%")
		w := sim.New()
		defer w.Close()
		delays := []time.Duration{ms, 2 * ms, 5 * ms, 40 * ms}
		c := sim.Config{Seed: rapid.Uint64().Draw(t, "seed"), Horizon: 60 * sec, Latency: sim.Latency{Default: delays}}
		var answers []int
		var at [9]int
		h := play(t, w, c, raft.Config{Nodes: n}, schedule, func(g *raft.Group) {
			for i, node := range g.Nodes() {
				w.Go("c"+node.Name(), func(p *sim.Process) {
					for p.World().Now() < 25*sec {
						before := slicesMax(answers)
						if a, err := sim.Call[int](p, node.Server(), read{linearizable: true}, 300*ms); err == nil {
							require.GreaterOrEqual(t, a, before, "a read sees what was answered before it")
						}
						if a, err := sim.Call[int](p, node.Server(), add{1}, 700*ms); err == nil {
							answers = append(answers, a)
						}
						p.Sleep(100 * ms)
					}
				})
				w.At(59*sec, func() { at[i] = value(node) })
			}
		})
		seen := map[int]bool{}
		for _, a := range answers {
			require.False(t, seen[a], "two additions were answered %d", a)
			seen[a] = true
		}
		for i := range n {
			require.Equal(t, at[0], at[i], "n%d", i+1)
		}
		require.GreaterOrEqual(t, at[0], slicesMax(answers))
		leaderOf := map[int64]string{}
		for _, e := range h.Events {
			if e.Kind == history.Elected {
				require.Empty(t, leaderOf[e.Version], "term %d", e.Version)
				require.Empty(t, e.Why)
				leaderOf[e.Version] = e.Who
			}
		}
	})
}

func slicesMax(list []int) (m int) {
	for _, a := range list {
		m = max(m, a)
	}
	return m
}
