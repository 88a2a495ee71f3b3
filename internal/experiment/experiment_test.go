package experiment_test

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/fault"
)

// The lists are those of 5dc75cf, whose JSON has these IDs.
func TestProfilesKeepTheirReleasedFaults(t *testing.T) {
	everyday := []string{"contention", "short-pause", "kill", "client-restart", "sigterm", "reset", "lost-reply", "server-error", "together"}
	want := map[experiment.Profile]struct{ search, test []string }{
		experiment.Everyday: {[]string{"pause", "hang", "late", "lost", "death", "drift"}, nil},
		experiment.Pauses: {[]string{"pause", "suspend", "late"},
			[]string{"pause", "stall", "suspend", "late-request", "late-reply", "call-timeout"}},
		experiment.Clocks:  {[]string{"ahead", "back", "my-ahead", "my-back", "drift"}, []string{"server-clock", "client-clock", "drift"}},
		experiment.Crashes: {[]string{"restart", "power", "rolling", "blackout", "failover"}, []string{"restart", "power-loss", "failover"}},
		experiment.Cuts: {
			[]string{"unreachable", "cut", "hang", "replaced"}, []string{"split-brain", "leader-loss", "partition", "hang", "error-outage"},
		},
	}
	for profile, ids := range want {
		var search, test []string
		for _, class := range experiment.Classes() {
			if profile.SearchLimit(class) > 0 {
				search = append(search, class.Break.ID)
			}
			if profile.AllowsInTest(class) {
				test = append(test, class.Test.ID)
			}
		}
		require.ElementsMatch(t, ids.search, search, profile)
		require.ElementsMatch(t, slices.Concat(everyday, ids.test), slices.Compact(test), profile)
	}
	require.Equal(t, 500*time.Millisecond, experiment.Everyday.SearchLimit(experiment.Pause))
	require.EqualValues(t, 10*fault.Percent, experiment.Anything.SearchLimit(experiment.Drift))
}

func TestCatalogueIsConsistent(t *testing.T) {
	for _, class := range experiment.Classes() {
		require.NotEmpty(t, class.Doc)
		require.Contains(t, experiment.Profiles(), class.Profile, class.Doc)
		require.Equal(t, class.Break.Text != "", slices.Contains(experiment.BreakRows(), class), class.Doc)
		if class.Break.ID != "" {
			require.Same(t, class, experiment.ByBreakID(class.Break.ID))
		}
		if class.Test.ID != "" {
			require.Equal(t, class.Test, experiment.ByTestID(class.Test.ID).Test)
		}
	}
	require.Nil(t, experiment.ByBreakID(""))
}

func TestOnlyAFlawlessOrHarmfulRunCounts(t *testing.T) {
	for run, want := range map[experiment.Run]experiment.Flaw{
		{Contended: true}:                experiment.NoFlaw,
		{}:                               experiment.NoContender,
		{Missed: true}:                   experiment.FaultMissed,
		{Unfinished: true, Missed: true}: experiment.Unfinished,
		{Harmful: true, Unfinished: true, Missed: true}: experiment.NoFlaw,
	} {
		require.Equal(t, want, run.Flaw(), "%+v", run)
	}
}

func TestCoverageMergesAndKeepsItsFileFormat(t *testing.T) {
	var a, b experiment.Coverage
	a.Count("", 3)
	a.Count("y", 1)
	require.NoError(t, json.Unmarshal([]byte(`{"Tested":1,"Untested":{"y":2,"x":4}}`), &b))
	a.Merge(b)
	require.Equal(t, experiment.Reasons{{Reason: "x", Runs: 4}, {Reason: "y", Runs: 3}}, a.Untested)
	text, err := json.Marshal(a)
	require.NoError(t, err)
	require.Equal(t, `{"Tested":4,"Untested":{"x":4,"y":3}}`, string(text))
}

func TestPoolRunsEachJobOnce(t *testing.T) {
	runs, progress := make([]int, 100), []int(nil)
	pool := experiment.Pool{Progress: func(finished int) { progress = append(progress, finished) }}
	pool.Run(t.Context(), len(runs), func(jobs iter.Seq[int]) {
		for job := range jobs {
			runs[job]++
		}
	})
	require.Equal(t, slices.Repeat([]int{1}, 100), runs)
	require.Len(t, progress, 100)
	require.True(t, slices.IsSorted(progress))
}

func TestPoolStopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var workers, ran atomic.Int32
	experiment.Pool{MaxWorkers: 1}.Run(ctx, 100, func(jobs iter.Seq[int]) {
		workers.Add(1)
		for job := range jobs {
			if ran.Add(1); job == 4 {
				cancel()
			}
		}
	})
	require.EqualValues(t, 1, workers.Load())
	require.EqualValues(t, 5, ran.Load())
}

func TestShardsKeepTheirNumbering(t *testing.T) {
	var s experiment.Shard
	require.True(t, s.Owns(7))
	require.NoError(t, s.Set("2/3"))
	owned := slices.DeleteFunc([]int{0, 1, 2, 3, 4, 5, 6, 7}, func(piece int) bool { return !s.Owns(piece) })
	require.Equal(t, []int{1, 4, 7}, owned)
	for _, text := range []string{"", "0/3", "4/3", "1/33", "1/0", "1/3x", "+1/3"} {
		require.ErrorContains(t, s.Set(text), "want a shard such as 3/16", text)
	}
}

func TestMinimizeKeepsWhatTheFailureNeeds(t *testing.T) {
	const s = time.Second
	start := fault.Schedule{
		fault.At(1234 * time.Millisecond).Do(fault.Kill("c2")),
		fault.At(2500 * time.Millisecond).Do(fault.ClockStep("r1", -13777*time.Millisecond)),
		fault.Before("c1", "write", 1).Do(fault.Pause("c1", fault.GC, 450*time.Millisecond)),
	}
	fails := func(variant fault.Schedule) bool {
		jump := func(f fault.Fault) bool { return f.Anchor.At >= s && f.Action.Duration < -10*s }
		pause := func(f fault.Fault) bool { return f.Action.Duration > 300*time.Millisecond }
		return slices.ContainsFunc(variant, jump) && slices.ContainsFunc(variant, pause)
	}
	require.Equal(t, "at 1s  clock-step r1 -11s\nbefore c1.write#1  pause c1 gc 450ms\n",
		experiment.Minimize(start, fails, experiment.SimplifySchedule).String(), "the pause must not be rounded up")
}

func TestEffectOf(t *testing.T) {
	both, overlap := experiment.Harm{TwoHolders: true, Damaged: true}, experiment.Harm{TwoHolders: true}
	require.Equal(t, experiment.Prevented, experiment.EffectOf(both, experiment.Harm{}))
	require.Equal(t, experiment.DataSafe, experiment.EffectOf(both, overlap))
	require.Equal(t, experiment.NoHelp, experiment.EffectOf(overlap, overlap))
	require.Equal(t, experiment.NoHelp, experiment.EffectOf(both, both))
}
