package fault_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/fault"
)

// The texts are those of docs/reference/faults.md. The grammar's errors are tested through package faults.
func TestTextAndValueAgree(t *testing.T) {
	const s = time.Second
	actions := map[string]fault.Action{
		"pause c1 gc 14s":              fault.Pause("c1", fault.GC, 14*s),
		"pause c1 suspend 0s":          fault.Pause("c1", fault.Suspend, 0),
		"kill c1":                      fault.Kill("c1"),
		"clock-step r3 +11s":           fault.ClockStep("r3", 11*s),
		"clock-step r3 -1m0s":          fault.ClockStep("r3", -60*s),
		"clock-rate r3 +10%":           fault.ClockRate("r3", 10*fault.Percent),
		"clock-rate r3 -200ppm":        fault.ClockRate("r3", -200_000),
		"clock-rate r3 +7ppb":          fault.ClockRate("r3", 7),
		"restart r3 power-loss":        fault.Restart("r3", fault.PowerLoss, 0),
		"restart r3 kill 2s wall":      {Kind: fault.KindRestart, Target: "r3", Mode: fault.ProcessCrash, Duration: 2 * s, Wall: true},
		"failover r1>r2 3s":            fault.Failover("r1", "r2", 3*s),
		"takeover r1>r2":               fault.Takeover("r1", "r2"),
		"fill r1":                      fault.Fill("r1", 0),
		"disk-stall r1 30s":            {Kind: fault.KindDiskStall, Target: "r1", Duration: 30 * s},
		"partition c1,r1|r2,r3 12s":    fault.Partition([]string{"c1", "r1"}, []string{"r2", "r3"}, 12*s),
		"partition c1|r1":              fault.Isolate("c1", []string{"r1"}, 0),
		"cut r1>r2 2s":                 fault.Cut("r1", "r2", 2*s),
		"delay c1>doc 5s":              fault.Delay("c1", "doc", 5*s),
		"drop c1>r1":                   fault.Drop("c1", "r1"),
		"duplicate c1>r1 1s":           {Kind: fault.KindDuplicate, Target: "c1", Peer: "r1", Duration: s},
		"lose-reply r1>c1":             {Kind: fault.KindLoseReply, Target: "r1", Peer: "c1"},
		"reset c1 db":                  fault.Reset("c1", "db"),
		"error-reply r1>c1 2s loading": fault.LoadingReply("r1", "c1", 2*time.Second),
		"sigterm c1 pid1":              fault.SigtermAsPID1("c1"),
		"sigterm c1":                   fault.Sigterm("c1"),
		"error-reply r1>c1 1h40m0.5s":  fault.ErrorReply("r1", "c1", 6000*s+s/2),
	}
	anchors := map[string]fault.Anchor{
		"at 500ms":              fault.At(s / 2),
		"before c1.write#1":     fault.Before("c1", "write", 1),
		"after c1/renew.send#5": fault.After("c1/renew", "send", 5),
	}
	covered := map[fault.Kind]bool{}
	for text, action := range actions {
		covered[action.Kind] = true
		require.Equal(t, action, fault.Recorded(text))
		for when, anchor := range anchors {
			line := when + "  " + text
			require.Equal(t, line, anchor.Do(action).String())
			parsed, err := fault.Parse(line)
			require.NoError(t, err)
			require.Equal(t, anchor.Do(action), parsed)
		}
	}
	require.Len(t, covered, len(fault.Kinds()), "every kind needs an example")
}

func TestRecordedAcceptsAnyText(t *testing.T) {
	for text, kind := range map[string]fault.Kind{
		"": fault.KindNone, fault.Panic: fault.KindNone, "down": fault.KindNone,
		"pause": fault.KindPause, "clock-step r1": fault.KindClockStep, "restart r1 gently 5s": fault.KindRestart,
	} {
		require.Equal(t, fault.Action{Kind: kind}, fault.Recorded(text), text)
		require.False(t, fault.Recorded(text).HasDuration(), text)
	}
}

func TestDurationIsSeparable(t *testing.T) {
	require.Equal(t, "pause c1 gc", fault.Pause("c1", fault.GC, time.Second).Head())
	require.True(t, fault.Pause("c1", fault.GC, 0).HasDuration())
	require.False(t, fault.Restart("r1", fault.PowerLoss, 0).HasDuration())
	require.True(t, fault.Restart("r1", fault.PowerLoss, 0).For(time.Second).HasDuration())
}

func TestJSONHoldsTheLines(t *testing.T) {
	const text = `["at 1s  kill c1"]`
	var s fault.Schedule
	require.NoError(t, json.Unmarshal([]byte(text), &s))
	require.Equal(t, fault.Schedule{fault.At(time.Second).Do(fault.Kill("c1"))}, s)
	again, err := json.Marshal(s)
	require.NoError(t, err)
	require.Equal(t, text, string(again))
	require.ErrorContains(t, json.Unmarshal([]byte(`["at 1s  kill"]`), &s), `fault "at 1s  kill": line 1, column 12: unexpected end`)
}
