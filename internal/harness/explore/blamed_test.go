package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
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
