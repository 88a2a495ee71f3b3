package consul_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/variants"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

func TestStoredIndexIsNotCompared(t *testing.T) {
	thorough.Only(t)
	wiretest.RequireTokenMayBeStored(t, servers, func(p *guesttest.Process) (string, string, func()) {
		c := dial(t, p, "n1")
		session := c.newSession(`{"TTL":"10s"}`)
		for c.call("PUT /v1/kv/lock?acquire="+session) != "true" {
			p.Sleep(300 * time.Millisecond)
		}
		index := gjson.Get(c.call("GET /v1/kv/lock?consistent"), "0.ModifyIndex").Raw
		return index, session, func() { c.call("PUT /v1/kv/lock?release=" + session) }
	})
}

func variantGapsOf(t *testing.T, program guesttest.Program) []runner.Gap {
	target := wiretest.Target(program)
	target.Resources = append(target.Resources, servers.Cast.Resources...)
	target = explore.Prepare(t.Context(), target, explore.Options{})
	found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
	require.NoError(t, err)
	return variants.Gaps(t.Context(), found)
}

func TestLockIndexAsATokenIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	const startsOver, unknown = "the LockIndex never starts over", "nothing depends on the LockIndex"
	for source, want := range map[string]string{"LockIndex": startsOver, "a poll for LockIndex 1": unknown, "ModifyIndex": "", "a counter": ""} {
		gaps := variantGapsOf(t, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			session := c.newSession(`{"TTL":"10s","Behavior":"delete"}`)
			if c.call("PUT /v1/kv/lock?acquire="+session) != "true" {
				return
			}
			for source == "a poll for LockIndex 1" && gjson.Get(c.call("GET /v1/kv/lock?consistent"), "0.LockIndex").Raw != "1" {
				p.Sleep(time.Second)
			}
			token := gjson.Get(c.call("GET /v1/kv/lock?consistent"), "0."+source).Raw
			if token == "" {
				token = p.Redis("INCR", "fence")
			}
			p.Exchange("store:80", "PUT /count HTTP/1.1\r\nHost: store\r\nFencing-Token: "+token+"\r\nContent-Length: 0\r\n\r\n")
			c.call("PUT /v1/kv/lock?release=" + session)
		})
		for _, assumption := range []string{startsOver, unknown} {
			isAssumed := func(gap runner.Gap) bool { return gap.Assumption == assumption }
			require.Equal(t, assumption == want, slices.ContainsFunc(gaps, isAssumed), "%s: %s", source, assumption)
		}
	}
}

func TestIndexesThatAreRankedAsTextAreInconclusive(t *testing.T) {
	thorough.Only(t)
	wiretest.RequireVersionsGainDigits(t, servers, func(p *guesttest.Process) string {
		c := dial(t, p, "n1")
		c.call(fmt.Sprint("PUT /v1/kv/doc?flags=", p.Wall().Milliseconds()))
		return gjson.Get(c.call("GET /v1/kv/doc?consistent"), "0.ModifyIndex").Raw
	})
}
