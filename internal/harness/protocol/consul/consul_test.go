package consul_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
	"locksim/trial"
)

func TestLockIsFreeAfterTwiceItsTTLAndItsLockDelay(t *testing.T) {
	simulate(t, "", func(p *guesttest.Process) {
		c := dial(t, p, "n2")
		require.Equal(t, "true", c.call("PUT /v1/kv/lock?acquire="+c.newSession(`{"TTL":"10s"}`)))
		rival := "PUT /v1/kv/lock?acquire=" + c.newSession("")
		p.Sleep(34 * time.Second)
		require.Equal(t, "false", c.call(rival))
		p.Sleep(2 * time.Second)
		require.Equal(t, "true", c.call(rival))
	})
}

// Heartbeats and probes for two days would exceed the bound on events.
func TestSessionOfADayExpires(t *testing.T) {
	simulate(t, "", func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		session := c.newSession(`{"TTL":"23h"}`)
		p.Sleep(46*time.Hour - time.Second)
		require.Contains(t, c.call("GET /v1/session/info/"+session), session)
		p.Sleep(2 * time.Second)
		require.Equal(t, "[]", c.call("GET /v1/session/info/"+session))
	})
}

func TestPartitionEndsOnlySessionsWithTheAgentsCheck(t *testing.T) {
	simulate(t, "at 1s partition c1|n1,n2,n3 9s", func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		checked, unchecked := c.newSession(""), c.newSession(`{"Checks":[]}`)
		c.call(`PUT /v1/agent/check/register {"Name":"k","TTL":"60s","Status":"passing"}`)
		added, replaced := c.newSession(`{"Checks":["k"]}`), c.newSession(`{"NodeChecks":["k"]}`)
		p.Sleep(11 * time.Second)
		require.Equal(t, "[]", c.call("GET /v1/session/info/"+added))
		require.Contains(t, c.call("GET /v1/session/info/"+replaced), replaced)
		require.Equal(t, "[]", c.call("GET /v1/session/info/"+checked))
		require.Contains(t, c.call("GET /v1/session/info/"+unchecked), unchecked)
	})
}

func TestMinorityServesOnlyStaleReads(t *testing.T) {
	thorough.Only(t)
	log := simulate(t, "at 0s partition n3|n1,n2", func(p *guesttest.Process) {
		require.Equal(t, "true", dial(t, p, "n1").call("PUT /v1/kv/a 1"))
		isolated := dial(t, p, "n3")
		require.Equal(t, "No cluster leader", isolated.call("PUT /v1/kv/a 2"))
		isolated.call("GET /v1/kv/a?stale")
		require.Equal(t, http.StatusNotFound, isolated.status)
	})
	require.True(t, log.Requests[1].Abandoned.Happened(), "the outcome of the write is unknown")
}

func TestOtherRequestsAreNamed(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		c.call("GET /v1/health/service/api")
		require.Equal(t, http.StatusInternalServerError, c.status)
	})
	require.Len(t, log.Misses, 1)
	require.Equal(t, "the Consul request GET /v1/health/service/api", log.Misses[0].What)
}

func TestHolderThatLooksAtItsKeyDoesNotAcquireAgain(t *testing.T) {
	options := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}
	log := wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		session := c.newSession(`{"TTL":"10s"}`)
		c.call("GET /v1/kv/lock")
		c.call("PUT /v1/kv/lock?acquire=" + session)
		p.Sleep(11 * time.Second)
		c.call("GET /v1/kv/lock")
		c.call("PUT /v1/kv/count 1")
	})
	require.Same(t, log.Holds[0], log.Requests[len(log.Requests)-1].Hold)
}

func TestSessionLastsWhileItsCheckIsPassed(t *testing.T) {
	options := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}
	log := wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
		c := dial(t, p, "n2")
		c.call(`PUT /v1/agent/service/register {"Name":"api","Check":{"TTL":"3s","Status":"passing"}}`)
		session := c.newSession(`{"ServiceChecks":[{"ID":"service:api"}]}`)
		c.call("PUT /v1/kv/lock?acquire=" + session)
		for range 3 {
			p.Sleep(2 * time.Second)
			c.call(`PUT /v1/agent/check/update/service:api {"Status":"passing"}`)
		}
		require.Contains(t, c.call("GET /v1/kv/lock"), session)
		p.Sleep(3100 * time.Millisecond)
		c.call("PUT /v1/agent/check/pass/service:api")
		require.NotContains(t, c.call("GET /v1/kv/lock"), session)
	})
	require.Equal(t, 3*time.Second, log.Holds[0].TTL)
}

func TestWhatIsNotSimulatedIsListed(t *testing.T) {
	const register = `PUT /v1/agent/service/register {"Name":"a","Port":1,"Check":{"TTL":"9s","Status":"passing","Novel":1}}`
	const reaped = `PUT /v1/agent/check/register {"Name":"k","TTL":"9s","Status":"passing","DeregisterCriticalServiceAfter":"1m"}`
	const agent = "the loss of a session's Consul agent"
	const lag = "the lag of Consul's stale reads"
	for requests, want := range map[string]map[string]bool{
		"GET /v1/kv/n|PUT /v1/kv/n 1":                 {},
		"GET /v1/kv/n?stale|PUT /v1/kv/n?cas=0 1":     {lag: false},
		"GET /v1/kv/n?stale|PUT /v1/kv/n 1":           {lag: false, "the write to n after a stale read": true},
		`PUT /v1/session/create {"Checks":[]}`:        {},
		`PUT /v1/session/create {}`:                   {agent: false},
		`PUT /v1/session/create {"Checks":["probe"]}`: {"the Consul check probe": true, agent: false},

		"PUT /v1/kv/n?token=secret&dc=a 1|GET /v1/kv/n?dc=a": {},
		"PUT /v1/kv/n?novel=secret 1":                        {"the Consul parameter novel": true},
		"GET /v1/status/leader?novel":                        {"the Consul parameter novel": false},
		"PUT /v1/kv/n?dc=a 1|GET /v1/kv/n?dc=b":              {"the use of several Consul datacenters": true},

		`PUT /v1/session/create {"checks":[],"Novel":1,"Unset":null}`:   {"the field Novel of a Consul session": true},
		`PUT /v1/session/create {"Checks":["a"],"NodeChecks":[]}`:       {"a Consul session with both Checks and NodeChecks": true},
		`PUT /v1/txn [{"KV":{"Verb":"get","Key":"n","Namespace":"a"}}]`: {"the field Namespace in a transaction of Consul": true},

		"PUT /v1/kv/n 1|GET /v1/kv/n?dc=dc1":   {},
		"PUT /v1/kv/n 1|GET /v1/kv/n?dc=b":     {"the use of several Consul datacenters": true},
		"GET /v1/kv/n?consistent&cached":       {"a consistent read of Consul that is also stale or cached": true},
		"PUT /v1/kv//n 1":                      {"a Consul key with an empty or relative segment": true},
		"PUT /v1/session/destroy/None":         {"a malformed ID of a Consul session": false},
		"PUT /v1/agent/check/pass/a":           {"an update of a Consul check that the program has not registered": false},
		`PUT /v1/session/create {"Node":"c1"}`: {agent: false},
		`PUT /v1/session/create {"Node":"db"}`: {agent: false, "a Consul session on another node": true},

		register + `|PUT /v1/agent/check/update/service:a {"Status":"passing"}`: {},
		register + `|PUT /v1/agent/check/update/service:a {"Status":"ok"}`:      {"an unknown status of a Consul check": false},

		`PUT /v1/session/create?dc=dc1 {"Checks":[]}`: {},
		`PUT /v1/session/create?dc=b {"Checks":[]}`:   {"a Consul session in another datacenter": false},

		reaped: {},
		reaped + `|PUT /v1/agent/check/pass/k|PUT /v1/session/create {"Checks":["k"]}`: {
			"the field DeregisterCriticalServiceAfter of a Consul check": false, agent: false,
		},

		register: {},
		register + `|PUT /v1/session/create {"Checks":["service:a"]}`: {
			"the field Novel of a Consul check": true, "a Consul check that an earlier run has left critical": false, agent: false,
		},
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			for request := range strings.SplitSeq(requests, "|") {
				c.call(request)
			}
		})
		require.Equal(t, want, wiretest.Omissions(beyondRestart(log)), requests)
	}
}

func TestOnlyAConsistentReadOfDataNeedsNoAssumption(t *testing.T) {
	for key, omissions := range map[string]int{"count": 1, "count?consistent": 0, "lock": 0} {
		log := wiretest.SimulateWith(t, servers, "", process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call("PUT /v1/kv/lock?acquire=" + c.newSession(`{"Checks":[]}`))
			c.call("GET /v1/kv/" + key)
		})
		require.Len(t, beyondRestart(log).Omissions, omissions, key)
	}
}

func TestRegistrationWithAWrongTypeIsRefused(t *testing.T) {
	for field, want := range map[string]int{
		`"Port":80`: 200, `"Port":"80"`: 400, `"Meta":{"a":1}`: 400, `"Check":{"TTL":"9s"}`: 200, `"Check":{"TTL":"9"}`: 400,
	} {
		simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call(`PUT /v1/agent/service/register {"Name":"a",` + field + "}")
			require.Equal(t, want, c.status, field)
		})
	}
}

func TestWhatAHolderMayRelyOnIsListed(t *testing.T) {
	const service, check = `PUT /v1/agent/service/register {"Name":"a"`, `PUT /v1/agent/check/register {"Name":"k","TTL":"9s"`
	const released = "PUT /v1/kv/lock?release=SESSION 1|"
	const cursor = `PUT /v1/kv/lock?release=SESSION {"next":100,"by":"c1"}|GET /v1/kv/lock|PUT /v1/kv/lock?acquire=SESSION `
	const read, order = ` [{"KV":{"Verb":"get","Key":"n"}}]`, "order of lease or session IDs"
	withMeta := func(pairs, keyLength, valueLength int) string {
		var meta []string
		for i := range pairs {
			meta = append(meta, fmt.Sprintf(`"%0*d":"%0*d"`, keyLength, i, valueLength, 0))
		}
		return service + `,"Meta":{` + strings.Join(meta, ",") + "}}"
	}
	for _, c := range []struct{ listed, control, words string }{
		{"PUT /v1/kv/n SESSION", "PUT /v1/kv/lock?acquire=SESSION SESSION", order},
		{"PUT /v1/kv/n|PUT /v1/kv/nSESSION|GET /v1/kv/n?keys&consistent", "PUT /v1/kv/n|PUT /v1/kv/nn|GET /v1/kv/n?keys&consistent", order},
		{"GET /v1/kv/l?recurse&consistent", "GET /v1/kv/lock", "semaphore"},
		{"PUT /v1/kv/lock 1|PUT /v1/kv/lock?release=SESSION 2", "PUT /v1/kv/lock 1|PUT /v1/kv/lock?release=SESSION", "lock itself"},
		{released + "PUT /v1/kv/lock?acquire=SESSION 2", released + "PUT /v1/kv/lock?acquire=SESSION me", "lock itself"},
		{cursor + `{"next":200,"by":"c2"}`, cursor + `{"next":100,"by":"c2"}`, "lock itself"},
		{cursor + `{"next":99,"by":"c1"}`, cursor + `{"next":1700000000,"by":"c1"}`, "lock itself"},
		{cursor + "|PUT /v1/kv/lock?release=SESSION 2", "GET /v1/kv/lock|PUT /v1/kv/lock?release=SESSION me", "lock itself"},
		{cursor + `{"next":100,"by":"c1,c2"}`, cursor + `{"next":100,"by":"c12"}`, "lock itself"},
		{"GET /v1/session/node/c1", "GET /v1/session/info/SESSION", "share a Consul agent"},
		{"GET /v1/kv/n?index=99&wait=1s", "GET /v1/kv/lock?index=99&wait=1s", "missing"},
		{service + "}|GET /v1/catalog/services", "GET /v1/catalog/services", "catalog"},
		{`PUT /v1/txn [{"KV":{"Verb":"set"}}]`, `PUT /v1/txn [{"KV":{"Verb":"set","Key":"n"}}]`, "empty key"},
		{"PUT /v1/kv/n?ns=default", "PUT /v1/kv/n?dc=dc1", "parameter ns"},
		{`PUT /v1/session/create {"Checks":[]}|GET /v1/session/list`, "GET /v1/session/list", order},
		{"PUT /v1/txn" + read, "PUT /v1/txn?consistent" + read, "former leader"},
		{`PUT /v1/session/create {"Checks":[],"Node":"db"}`, `PUT /v1/session/create {"Checks":[],"Node":"c1"}`, "on a node"},
		{check + `,"ServiceID":"a"}`, service + "}|" + check + `,"ServiceID":"a"}`, "of a service"},
		{service + `,"Meta":{"app.version":"1"}}`, service + `,"Meta":{"app_version":"1"}}`, "invalid"},
		{withMeta(65, 2, 1), withMeta(64, 2, 1), "invalid"}, // Each limit is that of Consul 1.7.3.
		{withMeta(1, 129, 1), withMeta(1, 128, 1), "invalid"},
		{withMeta(1, 2, 513), withMeta(1, 2, 512), "invalid"},
		{service + `,"Address":"0.0.0.0"}`, service + `,"Address":"10.0.0.1"}`, "invalid"},
		{service + `,"Weights":{}}`, service + `,"Weights":{"Passing":1}}`, "invalid"},
		{service + `,"Novel":1}`, service + `,"Port":1}`, "Novel"},
	} {
		for requests, want := range map[string]string{c.listed: c.words, c.control: ""} {
			options := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}
			requireListed(t, want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
				client := dial(t, p, "n1")
				session := client.newSession(`{"Checks":[]}`)
				for request := range strings.SplitSeq("PUT /v1/kv/lock?acquire=SESSION|"+requests, "|") {
					client.call(strings.ReplaceAll(request, "SESSION", session))
				}
			}))
		}
	}
}

func TestLockOfACheckIsFreeWhenARivalIsSent(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		c.call(`PUT /v1/agent/check/register {"Name":"k","TTL":"3s","Status":"passing"}`)
		c.call("PUT /v1/kv/lock?acquire=" + c.newSession(`{"Checks":["k"]}`))
		p.Sleep(5 * time.Second)
	})
	claim := log.Requests[1].Effects[1].Claim
	free := claim.Ended.At + claim.Embargo
	require.Greater(t, free, claim.Expires)
	require.Less(t, free, claim.Expires+runner.TakeoverSlack(claim))
}

func TestIndexesAreNotConsecutive(t *testing.T) {
	var consecutive []bool
	wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		c.call("PUT /v1/kv/n 1")
		c.call("GET /v1/kv/n")
		index, err := strconv.Atoi(c.index)
		require.NoError(t, err)
		c.call("PUT /v1/kv/n 2")
		consecutive = append(consecutive, c.call("PUT /v1/kv/n?cas="+strconv.Itoa(index+1)) == "true")
	})
	require.Equal(t, []bool{true, false}, consecutive)
}

func TestTransactionThatRequiresAMissingKeyAcquiresIt(t *testing.T) {
	for verb, want := range map[string]bool{"check-not-exists": true, "get-tree": false} {
		log := simulate(t, "", func(p *guesttest.Process) {
			dial(t, p, "n1").call(`PUT /v1/txn [{"KV":{"Verb":"` + verb + `","Key":"a"}},{"KV":{"Verb":"set","Key":"a"}}]`)
		})
		require.Equal(t, want, log.Requests[0].Has(evidence.Grant), verb)
	}
}

func TestKeyThatIsSwappedAndSetBackIsListed(t *testing.T) {
	for last, listed := range map[string]bool{"free": true, "done": false} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call("PUT /v1/kv/a free")
			c.call("GET /v1/kv/a")
			c.call("PUT /v1/kv/a?cas=" + c.index + " busy")
			p.Sleep(time.Second)
			c.call("PUT /v1/kv/a " + last)
		})
		spec := outcome.Learn(outcome.Scope{Judges: func(string) bool { return true }}, outcome.Samples{Solo: []*evidence.Log{log}})
		require.Equal(t, listed, len(spec.Trace(log).Borrowed()) > 0, last)
	}
}

func TestAgentRefusesWhatDoesNotSuitACheck(t *testing.T) {
	const register, probe = `check/register {"Name":"k"`, `,"TCP":"a:1","Interval":"9s"`
	for requests, want := range map[string]int{
		register + "}": 400, register + probe + `,"TTL":"9s"}`: 400, register + probe + "}": 200,
		register + probe + "}|check/pass/k": 500, register + `,"TTL":"9s"}|check/pass/k`: 200,
		"service/maintenance/a": 400, `service/register {"Name":"a"}|service/maintenance/a?enable=true`: 200,
	} {
		simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			for request := range strings.SplitSeq(requests, "|") {
				c.call("PUT /v1/agent/" + request)
			}
			require.Equal(t, want, c.status, requests)
		})
	}
}

func TestSwapOfARivalsValueAcquiresOnlyALock(t *testing.T) {
	for key, want := range map[string]bool{"lock": true, "count": false} {
		job := process.Program{Path: "job", Options: process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}}
		job.Runtime = guesttest.Program(func(p *guesttest.Process) {
			c, index := dial(t, p, "n1"), "0"
			if p.Name() == "c2" {
				p.Sleep(time.Second)
				c.call("GET /v1/kv/" + key)
				index = c.index
			}
			require.Equal(t, "true", c.call("PUT /v1/kv/"+key+"?cas="+index+" "+p.Name()))
		})
		spec, script := servers, trial.Script{{Verb: "program", Object: job.Name()}}
		spec.Cast.Programs = []trial.Program{job}
		spec.Cast.Clients = []trial.Client{{Name: "c1", Script: script}, {Name: "c2", Script: script}}
		trials := trial.NewRunner()
		t.Cleanup(trials.Close)
		_, err := trials.Run(&spec)
		require.NoError(t, err)
		require.Equal(t, want, process.Evidence(trials.World()).Requests[2].Has(evidence.Grant), key)
	}
}

func TestTakeoverOfALockThatNobodyHasReportedIsAGrant(t *testing.T) {
	for _, test := range []struct {
		target  string
		granted bool
	}{{"lock?cas=", true}, {"lock?flags=", false}, {"count?cas=", false}} {
		key, _, _ := strings.Cut(test.target, "?")
		log := wiretest.SimulatePairWith(t, servers, process.Options{Protocol: []string{"consul-lock=lock"}}, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			if p.Name() == "c1" {
				c.call("PUT /v1/kv/" + key + "?cas=0 c1")
				return
			}
			p.Sleep(time.Second)
			c.call("GET /v1/kv/" + key)
			c.call("PUT /v1/kv/" + test.target + c.index + " c2")
			p.Log("lock: acquired job")
		})
		require.Equal(t, test.granted, log.Holds[0].Granted, test.target)
	}
}

func TestWaiterThatSleepsThroughALockDelayIsListed(t *testing.T) {
	for steps, want := range map[string]string{"try 5m": "lock-delay", "try 9s 9s 9s": "lock-delay", "try 9s try 9s try 5m": ""} {
		requireListed(t, want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			holder, waiter := c.newSession(`{"Checks":[]}`), c.newSession(`{"Checks":[]}`)
			c.call("PUT /v1/kv/lock?acquire=" + holder)
			c.call("PUT /v1/session/destroy/" + holder)
			for step := range strings.FieldsSeq(steps) {
				if step == "try" {
					c.call("PUT /v1/kv/lock?acquire=" + waiter)
				} else {
					query := "GET /v1/kv/lock?index=999&wait=" + step + " HTTP/1.1\r\nHost: consul\r\n\r\n"
					_, err := dial(t, p, "n1").conn.Write([]byte(query))
					require.NoError(t, err)
					p.Sleep(10 * time.Second)
				}
			}
		}))
	}
}

func TestOnlyOpenConnectionsCountTowardsTheLimit(t *testing.T) {
	for header, want := range map[string]string{"keep-alive": "200 connections", "close": ""} {
		requireListed(t, want, simulate(t, "", func(p *guesttest.Process) {
			for range 201 {
				c := dial(t, p, "n1")
				_, err := c.conn.Write([]byte("GET /v1/status/leader HTTP/1.1\r\nHost: consul\r\nConnection: " + header + "\r\n\r\n"))
				require.NoError(t, err)
				_, err = c.reader.ReadByte()
				require.NoError(t, err)
			}
		}))
	}
}

func TestCheckThatPassesWhileItsSessionCanEndIsListed(t *testing.T) {
	for session, want := range map[string]bool{`"Checks":["k"]`: true, `"NodeChecks":["k"],"TTL":"20s"`: true, `"NodeChecks":["k"]`: false} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call(`PUT /v1/agent/check/register {"Name":"k","TTL":"9s","Status":"passing"}`)
			c.newSession("{" + session + "}")
			c.call("PUT /v1/agent/check/pass/k")
		})
		_, listed := wiretest.Omissions(log)["a Consul check that passes during a partition"]
		require.Equal(t, want, listed, session)
	}
}

func TestStaleReadQualifiesOnlyWhatItReads(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		dial(t, p, "n1").call("GET /v1/kv/done?stale")
		dial(t, p, "n1").call("GET /v1/kv/other")
	})
	require.Contains(t, log.Omissions[0].Faults, "contention")
	require.Equal(t, evidence.Reach{Requests: log.Requests[:1]}, log.Omissions[0].Reach)
}

func TestFenceThatEndsWithASessionIsListed(t *testing.T) {
	const swap, write = `{"KV":{"Verb":"cas","Key":"fence","Index":INDEX}},`, `{"KV":{"Verb":"set","Key":"n"}}`
	for _, c := range []struct{ want, behavior, guards string }{
		{"the expiry of data", "delete", swap},
		{"", "release", swap},
		{"", "delete", ""},
		{"", "delete", swap + `{"KV":{"Verb":"check-session","Key":"lock","Session":"SESSION"}},`},
	} {
		options := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}
		requireListed(t, c.want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			client := dial(t, p, "n1")
			session := client.newSession(`{"Checks":[],"Behavior":"` + c.behavior + `"}`)
			client.call("PUT /v1/kv/lock?acquire=" + session)
			client.call("PUT /v1/kv/fence?acquire=" + session)
			index := gjson.Get(client.call("GET /v1/kv/fence?consistent"), "0.ModifyIndex").Raw
			client.call("PUT /v1/txn [" + strings.NewReplacer("INDEX", index, "SESSION", session).Replace(c.guards) + write + "]")
			require.Equal(t, http.StatusOK, client.status)
		}))
	}
}

func TestFlagsThatEndWithASessionAreListed(t *testing.T) {
	for _, c := range []struct{ want, behavior, flags string }{
		{"Flags", "delete", "7"}, {"", "release", "7"}, {"", "delete", "0"}, {"", "delete", "3304740253564472344"},
	} {
		requireListed(t, c.want, simulate(t, "", func(p *guesttest.Process) {
			client := dial(t, p, "n1")
			client.call("PUT /v1/kv/lock?flags=" + c.flags + "&acquire=" + client.newSession(`{"Checks":[],"Behavior":"`+c.behavior+`"}`))
		}))
	}
}
