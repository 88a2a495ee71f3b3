package scenarios_test

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/faults"
	"locksim/history"
	"locksim/internal/testing/fuzzseed"
	"locksim/scenarios"
	"locksim/tell"
	"locksim/trial"
)

// FuzzFile checks that a scenario file is either refused or can be saved.
func FuzzFile(f *testing.F) {
	builtin, err := os.ReadFile(scenarios.Files()[0].Name)
	require.NoError(f, err)
	fuzzseed.Add(f, bareSpec, string(builtin),
		"-- params --\nk: a|b\nd: random 1s..2s\n-- spec --\n[k=a] horizon: $d\nclients: {c1..c3: &a work 1s, d: *a}\nlatency: {default: [1ms]}\n")
	f.Fuzz(func(t *testing.T, text string) {
		own, err := scenarios.Read("mine.txt", text, func(string) (trial.Program, error) { return nil, os.ErrNotExist })
		if err != nil {
			return
		}
		if spec, err := own[0].Spec(0); err == nil {
			_, err = scenarios.Write(spec)
			require.NoError(t, err)
		}
	})
}

// FuzzSchedule checks that a schedule is either refused or reads back from its canonical text.
func FuzzSchedule(f *testing.F) {
	fuzzseed.Add(f, "at 1s restart r3 power-loss 12s wall # why\nbefore c1.write#1 pause c1 gc 14s",
		"at 0s clock-rate c1 +1.5%\nafter c1.send#2 partition c1|r1,r2 1s\nat 2s clock-step r1 -4s\nat 3s delay c1>r1 1s")
	f.Fuzz(func(t *testing.T, text string) {
		if schedule, err := faults.Parse(text); err == nil {
			require.Equal(t, schedule.String(), faults.MustParse(schedule.String()).String())
		}
	})
}

// FuzzTrace checks that a trace is either refused or can be judged and shown.
func FuzzTrace(f *testing.F) {
	var traces []string
	for _, name := range []string{"redlock-restart", "async-failover", "clock-jump"} {
		var trace strings.Builder
		require.NoError(f, history.Encode(&trace, runOnce(f, scenarios.Find(name)).History))
		traces = append(traces, trace.String())
	}
	fuzzseed.Add(f, traces...)
	f.Fuzz(func(t *testing.T, text string) {
		if h, err := history.Decode(strings.NewReader(text)); err == nil {
			v := check.Verdict(h)
			tell.Explain(h, &v)
			require.NoError(t, tell.Timeline(io.Discard, h, tell.Options{}))
		}
	})
}
