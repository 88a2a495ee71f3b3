package search

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/lease"
	"locksim/models/redis"
	"locksim/models/sql"
	"locksim/trial"
)

// TestBruteForce: every danger at every millisecond of a short run shows no class of break
// that Search, which strikes where something happens, has missed.
func TestBruteForce(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, c := range []struct {
		name   string
		system models.System
	}{
		{"lease", lease.Ideal{TTL: 50 * ms}},
		{"redis", redis.SetNX{TTL: 50 * ms}},
		{"redis with a replica", redis.SetNX{TTL: 50 * ms, Replicas: 1, Lag: 5 * ms, Deadline: true}},
		{"lease table", sql.Lease{TTL: 50 * ms}},
		{"redlock", redis.Redlock{TTL: 50 * ms, Nodes: 3}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			spec := cast(c.system, "acquire every 5ms; work 20ms; write doc; work 5ms; release", "until 1ms; acquire every 5ms; work 10ms; write doc; release")
			spec.Horizon, spec.Linger = 2*time.Second, 0
			r, err := Search(spec, Anything, Options{Together: 1})
			require.NoError(t, err)
			require.Equal(t, 1, r.Complete)
			for _, f := range brute(t, spec).Finds {
				require.Contains(t, found(r), f.Break.String(), f.Spec.Schedule)
			}
		})
	}
}

// brute tries every danger at every millisecond, and at hand every tenth of all that.
func brute(t *testing.T, spec trial.Spec) Report {
	s := &searcher{profile: Anything, runner: trial.NewRunner(), spec: spec}
	defer s.runner.Close()
	r, err := s.try(nil, true)
	require.NoError(t, err)
	var everywhere []point // at one instant: machines, and links that carry something
	for _, m := range s.runner.World().Machines() {
		everywhere = append(everywhere, point{machine: m.Name()})
	}
	for i := range r.History.Events {
		e := &r.History.Events[i]
		link := point{machine: e.Who, peer: e.Peer}
		if e.Kind == history.Send && e.Until > e.At && !slices.Contains(everywhere, link) {
			everywhere = append(everywhere, link)
		}
	}
	s.points = []point{at("", 0)}
	for now := time.Duration(0); now <= r.Virtual; now += time.Millisecond {
		for _, p := range everywhere {
			p.anchor, p.at = at("", now).anchor, now
			s.points = append(s.points, p)
		}
	}
	var all []move
	for i := range s.points {
		all = s.moves(i, all)
	}
	step := 10
	if thorough.On() {
		step = 1
	}
	for i := 0; i < len(all); i += step {
		_, err := s.try(all[i:i+1], false)
		require.NoError(t, err)
	}
	return s.report
}
