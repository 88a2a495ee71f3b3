package explore_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

func TestCheckThatARefusedRequestNeverReachesIsNotBlamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testRoute(t, "POST /a", func(p proc) int {
		isFirst := p.Redis("LLEN", "reservations") == "0" // looks for an earlier one
		inStock := isFirst && numberIn(p.Redis("GET", "stock")) > 0
		isTaken := inStock && numberIn(p.Redis("DECR", "stock")) > 0
		return statusIf(isTaken && numberIn(p.Redis("RPUSH", "reservations", "ann")) > 0)
	}, seededWith("SET", "stock", 100))
	o.requireBug(t, "accepts-twice", "looks for an earlier one")
	require.Len(t, o.Findings, 1)
}

func TestRequestsThatPassAThrottleAnHourApartMayBothSucceed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	selling := func(sell func(p proc, stock int64)) outcome {
		return testWith(t, experiment.Pauses, answering(func(p proc) bool {
			if p.Redis("SET", "attempt", 1, "NX", "EX", 3600) != "OK" {
				return false
			}
			stock := numberIn(p.Redis("GET", "stock"))
			return stock > 0 && underKey(p, "lock", func() { sell(p, stock) })
		}), requesting("POST /a"), seededWith("SET", "stock", 100))
	}
	require.Equal(t, testreport.Pass, selling(func(p proc, _ int64) { p.Redis("DECR", "stock") }).Status)
	require.Equal(t, testreport.Fail, selling(func(p proc, stock int64) { p.Redis("SET", "stock", stock-1) }).Status)
}

func countWithRetries(p proc) {
	for {
		p.Redis("WATCH", "count")
		next := numberIn(p.Redis("GET", "count")) + 1
		p.Redis("MULTI")
		p.Redis("SET", "count", next)
		if p.Redis("EXEC") != "nil" {
			return
		}
	}
}

func TestNameThatTwoNewRecordsShareIsBlamedBeforeACorrectRetry(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	store := func(p proc, name any) {
		p.Redis("SET", fmt.Sprint("event:", name), "paid") // stores the event
	}
	declared := func(target *runner.Target) { target.Program.Data = []string{"event:*", "count"} }
	byTime := func(p proc) int64 { return time.Duration(p.Wall()).Milliseconds() }
	for title, job := range map[string]func(proc){
		"before": func(p proc) { store(p, byTime(p)); countWithRetries(p) },
		"after":  func(p proc) { name := byTime(p); countWithRetries(p); store(p, name) },
	} {
		t.Run(title, func(t *testing.T) {
			o := testWith(t, experiment.Pauses, job, declared)
			o.requireBug(t, "lost-update", "stores the event")
			require.Contains(t, o.Findings[0].Detail, "In series, each gets a name of its own.")
		})
	}
	o := testWith(t, experiment.Pauses, func(p proc) { store(p, p.Redis("INCR", "events")); countWithRetries(p) }, declared)
	require.Empty(t, o.Findings)
}

func TestGetOrCreateIsNotExplainedAsASharedName(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Pauses, func(p proc) {
		isNew := p.Redis("EXISTS", "opened") == "0"
		countWithRetries(p)
		if isNew {
			p.Redis("SET", "account", "number "+p.Redis("GET", "count"))
			p.Redis("SET", "opened", "yes")
		}
	}, func(target *runner.Target) { target.Program.Data = []string{"account", "count"} })
	require.Equal(t, testreport.Fail, o.Status)
	require.NotContains(t, o.text, "a name of its own")
}
