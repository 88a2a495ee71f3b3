package consul_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
)

func TestSemaphoreIsNotJudgedByItsContendersKeys(t *testing.T) {
	for key, isSemaphore := range map[string]bool{"sem/.lock": true, "owner": false} {
		program := guesttest.Program(func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			session := c.newSession(`{"TTL":"10s"}`)
			c.call("PUT /v1/kv/sem/" + session + "?acquire=" + session)
			c.call("PUT /v1/kv/" + key + `?cas=0 {"Limit":1,"Holders":{"` + session + `":true}}`)
			c.call("PUT /v1/session/destroy/" + session)
		})
		target := runner.Target{Program: process.Program{Path: "job", Runtime: program},
			System: servers.System, Resources: servers.Cast.Resources}
		var report findings.Report
		found, err := discover.Program(t.Context(), target, discover.Options{}, &report)
		require.NoError(t, err)
		require.Equal(t, !isSemaphore, found.Testable)
		names := func(g runner.Gap) bool { return g.What == "the semaphore sem/" && g.Blocking }
		require.Equal(t, isSemaphore, slices.ContainsFunc(report.Gaps, names))
	}
}
