package consul_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

// The texts are those of Consul 1.7.3 with three servers, when a client agent has asked a follower.
func TestAgentAndFollowerPrefixTheErrorsThatTheyRelay(t *testing.T) {
	var bodies []string
	wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		bodies = append(bodies, c.call("PUT /v1/kv/lock?acquire="), c.call("PUT /v1/kv/"))
	})
	require.Equal(t, []string{"missing session", "Missing key name", relayed + relayed + "missing session", "Missing key name"}, bodies)
	wiretest.SimulateWith(t, servers, "at 1s error-reply n1>c1", throughAgent, func(p *guesttest.Process) {
		p.Sleep(2 * time.Second)
		require.Equal(t, relayed+"No cluster leader", dial(t, p, "n1").call("PUT /v1/kv/n"))
	})
}

func TestOnlyContentLengthTellsAnAgentOfABody(t *testing.T) {
	for framing, want := range map[string][]string{"": {"30s", "413", "30s", "413"}, inChunks: {"30s", "413", "", "200"}} {
		var seen []string
		wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			info := c.call("GET /v1/session/info/" + c.newSession(framing+`{"TTL":"30s"}`))
			c.call("PUT /v1/kv/n " + framing + tooLarge)
			seen = append(seen, gjson.Get(info, "0.TTL").Str, strconv.Itoa(c.status))
		})
		require.Equal(t, want, seen, framing)
	}
}

const agentRestart = "a restart of a session's Consul agent"

// beyondRestart removes what is listed for every session.
func beyondRestart(log *evidence.Log) *evidence.Log {
	log.Omissions = slices.DeleteFunc(log.Omissions, func(o evidence.Omission) bool { return o.What == agentRestart })
	return log
}

func requireListed(t *testing.T, words string, log *evidence.Log) {
	t.Helper()
	wiretest.RequireListed(t, words, beyondRestart(log))
}

func TestRestartOfTheAgentIsListedForItsSessions(t *testing.T) {
	for settings, want := range map[string]bool{`{"Checks":[],"TTL":"120s"}`: true, "{}": true, `{"Checks":[],"Node":"db"}`: false} {
		_, listed := wiretest.Omissions(simulate(t, "", func(p *guesttest.Process) { dial(t, p, "n1").newSession(settings) }))[agentRestart]
		require.Equal(t, want, listed, settings)
	}
}

func TestSessionThatOnlyItsAgentCanEndAssumesThatTheMachineSurvives(t *testing.T) {
	for settings, want := range map[string]string{
		`{"NodeChecks":["k"]}`: evidence.MachineSurvives, `{"NodeChecks":["k"],"TTL":"1h"}`: evidence.MachineSurvives,
		`{"Checks":["k"]}`: "each copy has its own Consul agent", `{"Checks":[],"TTL":"10s"}`: "",
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call(`PUT /v1/agent/check/register {"Name":"k","TTL":"15s"}`)
			c.call("PUT /v1/agent/check/pass/k")
			c.newSession(settings)
		})
		assumed := ""
		for _, o := range beyondRestart(log).Omissions {
			assumed += o.Assumption
		}
		require.Equal(t, want, assumed, settings)
	}
}

func TestWaiterThatKeepsAnEndedSessionIsListed(t *testing.T) {
	for steps, want := range map[string]string{"end try try try": "has ended", "end try try new try end try": "", "try try try": ""} {
		requireListed(t, want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			session := c.newSession(`{"Checks":[]}`)
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "new":
					session = c.newSession(`{"Checks":[],"LockDelay":"0s"}`)
				case "end":
					c.call("PUT /v1/session/destroy/" + session)
				case "try":
					c.call("PUT /v1/kv/lock?acquire=" + session)
				}
			}
		}))
	}
}
