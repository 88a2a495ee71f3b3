package scenarios_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/testing/thorough"
	"locksim/scenarios"
	"locksim/trial"
)

// TestLawsSayWhatTheFilesSay of the settings that they have.
func TestLawsSayWhatTheFilesSay(t *testing.T) {
	t.Parallel()
	held := 0
	for _, f := range scenarios.Files() {
		for i := range f.Runs {
			r := &f.Runs[i]
			law := f.Law(r.Settings)
			if law == nil {
				continue
			}
			held++
			name := fmt.Sprint(r.Name, " ", r.With)
			if law.Share == nil {
				require.ElementsMatch(t, r.Expected.Lines, law.Lines, name)
				continue
			}
			require.InDelta(t, r.Expected.Share.Want, law.Share.Want, 0.0005, name)
			require.Equal(t, r.Expected.Share.Hits, law.Share.Hits, name)
		}
	}
	require.Greater(t, held, 20)
}

// TestLawsAreSilentWhereTheyAreNotTrue: then --set shows what comes out, and expects nothing.
func TestLawsAreSilentWhereTheyAreNotTrue(t *testing.T) {
	t.Parallel()
	for name, all := range map[string][]string{
		"gc-pause":          {"pause=1h"},
		"gc-pause-fenced":   {"pause=1h"},
		"consul-lock-delay": {"pause=1h", "pause=95s"},
		"pause-odds":        {"ttl=1s", "pause=3s"},
		"failover-odds":     {"lag=1.5s", "lag=100h", "dies=1.1s"},
		"redlock-drift":     {"c2-asks-at=0s", "c2-asks-at=2h", "ttl=2h", "ttl=12ms"},
	} {
		for _, settings := range all {
			s, err := scenarios.Find(name).With(settings)
			require.NoError(t, err)
			require.Nil(t, s.Expected(), "%s %s", name, settings)
		}
	}
}

// TestLawsHoldForAnySettings: a formula that is a claim is true of every setting, not only
// of those that somebody has written down.
func TestLawsHoldForAnySettings(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		settings map[string][2]int // from and to, in milliseconds
	}{
		{"gc-pause", map[string][2]int{"ttl": {1, 30_000}, "pause": {0, 60_000}}},
		{"gc-pause-fenced", map[string][2]int{"ttl": {1, 30_000}, "pause": {0, 60_000}}},
		{"consul-lock-delay", map[string][2]int{"ttl": {10_000, 20_000}, "pause": {0, 90_000}}},
		{"redlock-drift", map[string][2]int{"ttl": {1000, 30_000}, "allowance": {0, 500}, "c2-asks-at": {0, 40_000}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			runner := trial.NewRunner()
			defer runner.Close()
			thorough.Check(t, func(t *rapid.T) {
				s := scenarios.Find(c.name)
				for _, p := range s.Params {
					value := fmt.Sprintf("%dms", rapid.IntRange(c.settings[p.Name][0], c.settings[p.Name][1]).Draw(t, p.Name))
					if len(p.Words) > 1 {
						value = rapid.SampledFrom(p.Words).Draw(t, p.Name)
					}
					require.NoError(t, s.Set(p.Name, value))
				}
				want := s.Expected()
				if want == nil {
					return // the law does not say
				}
				spec, err := s.Spec(0)
				require.NoError(t, err)
				r, err := runner.Run(&spec)
				require.NoError(t, err)
				require.Empty(t, want.Differences(&r), "%v\n%s", s.Settings(), want.Because)
			})
		})
	}
}
