package faults

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/sim"
)

func TestTypedFaultsParseAsTheirText(t *testing.T) {
	for want, action := range map[string]Action{
		"pause c1 gc 1s":                Pause{"c1", sim.GC, time.Second},
		"kill c1":                       KillProcess{"c1"},
		"clock-step r1 +1s":             ClockStep{"r1", time.Second},
		"clock-rate r1 -5ppm":           ClockRate{"r1", -5000},
		"restart r1 power-loss 1s wall": Restart{"r1", PowerLoss, time.Second, true},
		"failover r1>r2":                Failover{"r1", "r2", 0},
		"fill r1 1s":                    Fill{"r1", time.Second},
		"reset c1 db":                   Reset{"c1", "db"},
		"cut c1>r1,r2":                  Partition{[]string{"c1"}, []string{"r1", "r2"}, true, 0},
		"delay c1>r1 1s":                Message{Delay, "c1", "r1", time.Second},
		"duplicate c1>r1":               Message{Duplicate, "c1", "r1", 0},
	} {
		got, err := Fault{Anchor: After("c1", "write", 2), Action: action}.resolved()
		require.NoError(t, err)
		require.Equal(t, "after c1.write#2  "+want, got.String())
	}
	_, err := Fault{Anchor: At(-1), Action: KillProcess{"c1"}}.resolved()
	require.Error(t, err)
}
