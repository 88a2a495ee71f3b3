package zookeeper_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestPrefixesAreOneLockUnlessTheUserNamesThem(t *testing.T) {
	enqueue := func(lock string, prefixes ...string) *evidence.Log {
		return unusual(wiretest.SimulateWith(t, servers, "", process.Options{Lock: evidence.Patterns{lock}}, func(p *guesttest.Process) {
			for _, prefix := range prefixes {
				c := connect(t, p, "n1", longTimeout)
				c.call(creation(createContainer, "/locks", "", container))
				c.call(creation(create, "/locks/"+prefix, "", ephemeral|sequential))
				c.call(request{getChildren, "/locks", false})
			}
		}))
	}
	named := enqueue("/locks/*", "a-", "b-", "a-")
	require.Equal(t, []string{"list /locks: /locks/a-0000000000, TTL 40s"}, grants(named, "/locks/a-"))
	require.Equal(t, []string{"list /locks: /locks/b-0000000001, TTL 40s"}, grants(named, "/locks/b-"))
	require.Empty(t, named.Omissions)

	assumed := enqueue("/locks", "a-", "b-")
	require.Len(t, grants(assumed, "/locks"), 1)
	require.Len(t, assumed.Omissions, 1)

	require.Empty(t, enqueue("/locks", "0123456789abcdef0123456789abcdef__lock__", "fedcba9876543210fedcba9876543210__lock__").Omissions)
}

func TestOwnPrefixExcusesOnlyWritesToOwnData(t *testing.T) {
	for _, shared := range []bool{false, true} {
		job := guesttest.Program(func(p *guesttest.Process) {
			c, account := connect(t, p, "n1", longTimeout), "balance:"+p.Name()
			if shared {
				account = "balance"
			}
			c.call(creation(createContainer, "/locks", "", container))
			c.call(creation(create, "/locks/"+p.Name()+"-", "", ephemeral|sequential))
			c.call(request{getChildren, "/locks", false})
			balance := p.Redis("GET", account)
			p.Sleep(time.Second)
			p.Redis("SET", account, balance+"1")
			c.call(request{closeSession})
		})
		target := runner.Target{System: servers.System, Resources: servers.Cast.Resources, Program: process.Program{Path: "job", Runtime: job}}
		target.Program.Lock = evidence.Patterns{"/locks"}
		report, err := explore.Test(t.Context(), target, explore.Options{Profile: "pauses", Budget: 10})
		require.NoError(t, err)
		require.Equal(t, shared, len(report.Findings) > 0)
	}
}
