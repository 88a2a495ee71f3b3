package explore_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/thorough"
)

func TestMinimizingDoesNotLetAKilledCopyWorkForADay(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const period = 30 * time.Second
	var workedAllDay atomic.Bool
	o := testWith(t, experiment.Everyday, func(p proc) {
		for worked := time.Duration(0); worked < judge.Eternity/2; p.Sleep(period) {
			if p.Redis("SET", "lock", p.Name(), "NX") == "OK" {
				p.Redis("INCR", "n")
				p.Redis("DEL", "lock")
				worked += period
			}
		}
		workedAllDay.Store(true)
	})
	require.Contains(t, o.rules(rules.Error), "never-expires")
	require.False(t, workedAllDay.Load())
}
