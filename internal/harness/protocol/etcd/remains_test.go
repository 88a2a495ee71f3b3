package etcd_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/models/etcd"
)

// locked returns a job that does some work under a lock with a lease, if it is wanted.
func locked(name string, isWanted func(*client) bool, work func(c *client, lease int64)) process.Program {
	return process.Program{Path: name, Options: process.Options{Title: name}, Runtime: guesttest.Program(func(p *guesttest.Process) {
		c := dial(exitOnError{p}, p, "n1")
		if !isWanted(c) {
			return
		}
		lease := c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
		if c.call("KV/Txn", ifMissing("lock")+thenPut(pair("lock", p.Name())+leased(lease))).message.Int(2) != 0 {
			work(c, lease)
		}
		c.call("Lease/LeaseRevoke", pb.Int(1, lease))
	})}
}

func always(*client) bool { return true }

// hasKeys reports whether a folder has any.
func hasKeys(c *client, folder string) bool {
	return c.call("KV/Range", pair(folder+"/", folder+"0")).message.Int(4) > 0
}

func testEveryday(t *testing.T, target runner.Target) *findings.Report {
	target.System = etcd.Etcd{}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday})
	require.NoError(t, err)
	return report
}

func TestFlagOfADeadClientKeepsOutAnotherProgram(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	yielding := locked("routine", func(c *client) bool { return !hasKeys(c, "urgent") }, func(c *client, _ int64) {
		c.call("KV/Put", pair("report", "routine"))
	})
	for _, expires := range []bool{false, true} {
		urgent := locked("repair", always, func(c *client, lease int64) {
			name, flag := fmt.Sprint("urgent/", lease), pb.Message("")
			if expires {
				flag = leased(lease)
			}
			c.call("KV/Put", pair(name, "1")+flag)
			c.call("KV/Put", pair("report", "repair"))
			c.call("KV/DeleteRange", key(name))
		})
		blocks := func(f findings.Finding) bool { return f.Rule == "never-expires" }
		report := testEveryday(t, runner.Target{Program: yielding, Others: []process.Program{urgent}})
		require.Equal(t, !expires, slices.ContainsFunc(report.Findings, blocks))
	}
}

func TestJobThatIsDeletedBeforeItsWorkMayBeLost(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, deletesFirst := range []bool{true, false} {
		worker := locked("worker", always, func(c *client, _ int64) {
			steps := []func(){func() { c.call("KV/Put", pair("result", "1")) }, func() { c.call("KV/DeleteRange", key("jobs/1")) }}
			if deletesFirst {
				slices.Reverse(steps)
			}
			if hasKeys(c, "jobs") {
				steps[0]()
				steps[1]()
			}
		})
		seed := guesttest.Program(func(p *guesttest.Process) { dial(t, p, "n1").call("KV/Put", pair("jobs/1", "mail")) })
		report := testEveryday(t, runner.Target{Program: worker, Setup: []process.Program{{Path: "seed", Runtime: seed}}})
		assumesLoss := func(g runner.Gap) bool { return g.Assumption == "a job may be lost" }
		require.Equal(t, deletesFirst, slices.ContainsFunc(report.Gaps, assumesLoss))
	}
}

func TestSmallRangeIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for read, want := range map[pb.Message]bool{pair("orders/", "orders0"): true, key("orders/0"): false} {
		report := testEveryday(t, runner.Target{Program: locked("job", always, func(c *client, _ int64) {
			c.call("KV/Put", pair("orders/0", "a"))
			c.call("KV/Put", pair("orders/1", "b"))
			c.call("KV/Range", read)
			c.call("KV/Put", pair("report", "done"))
		})})
		require.Equal(t, want, slices.ContainsFunc(report.Gaps, func(g runner.Gap) bool { return g.What == "larger results of a read" }))
	}
}
