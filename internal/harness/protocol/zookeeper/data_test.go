package zookeeper_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
)

// testRounds tests a job that creates its data if that is missing, and then tries its lock twice.
func testRounds(t *testing.T, update func(value string) request) *findings.Report {
	job := guesttest.Program(func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		if c.call(request{getData, "/data", false}) == c.call(request{getData, "/missing", false}) {
			c.call(creation(create, "/data", "", persistent))
		}
		for range 2 {
			if c.call(creation(create, "/lock", "", ephemeral)) == "/lock" {
				value := c.call(request{getData, "/data", false})
				p.Sleep(time.Second)
				c.call(update(strings.Repeat("#", strings.Count(value, "#")+1)))
				c.call(request{remove, "/lock", -1})
			}
			p.Sleep(2 * time.Second)
		}
		c.call(request{closeSession})
	})
	target := runner.Target{System: servers.System, Resources: servers.Cast.Resources, Program: process.Program{Path: "job", Runtime: job}}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: "pauses", Budget: 20})
	require.NoError(t, err)
	return report
}

func TestReadUnderTheLockCountsAlthoughItRenewsTheSession(t *testing.T) {
	require.Empty(t, testRounds(t, func(value string) request { return request{setData, "/data", value, -1} }).Findings)
}

func TestNodeThatATransactionReplacesIsNoLock(t *testing.T) {
	report := testRounds(t, func(value string) request {
		return transaction(request{remove, "/data", -1}, creation(create, "/data", value, persistent))
	})
	require.Equal(t, []string{"/lock"}, report.Lock.Keys)
}
