package kubernetes_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models"
	"locksim/models/resource"
	"locksim/trial"
)

// kube-apiserver 1.34.3 refuses each of the changed requests.
func TestWhatARealServerRefusesIsUntested(t *testing.T) {
	const body = `{"metadata":{"name":"job","generateName":"job-","finalizers":["a.io/b"],"annotations":{"a":"short"},` +
		`"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"a","uid":"7"}]}}`
	for want, change := range map[string][]string{
		"": nil, "namespace": {"default", "My_NS"}, "finalizers": {"a.io/b", "a b"}, "generateName": {"job-", "A_"},
		"ownerReferences": {`,"uid":"7"`, ""}, "fieldValidation": {"Strict", "strict"},
		"metadata.ownerReferences": {`"7"`, `"7","controller":true},{"apiVersion":"v1","kind":"Pod","name":"b","uid":"8","controller":true`},
		"fieldManager":             {"worker", strings.Repeat("a", 129)}, "annotations": {"short", strings.Repeat("a", 256<<10)},
	} {
		changed := strings.NewReplacer(change...).Replace
		wiretest.RequireUntested(t, want, simulate(t, func(p *guesttest.Process) {
			send(p, "POST", changed(leases+"?fieldValidation=Strict&fieldManager=worker"), changed(body))
		}))
	}
}

// A new kube-apiserver 1.34.3 answers 404 only for the first.
func TestNamespaceThatMayNotExistIsListed(t *testing.T) {
	for namespace, want := range map[string]string{"locks": "nobody has created", "default": "", "kube-system": ""} {
		wiretest.RequireListed(t, want, simulate(t, func(p *guesttest.Process) {
			send(p, "POST", strings.Replace(leases, "default", namespace, 1), `{"metadata":{"name":"job"}}`)
		}))
	}
}

func TestEmptyMetadataIsDroppedAndKeepsTheVersion(t *testing.T) {
	for added, isKept := range map[string]bool{`"finalizers":[],"annotations":{}`: false, `"annotations":{"a":""}`: true} {
		simulate(t, func(p *guesttest.Process) {
			version := field(send(p, "POST", leases, `{"metadata":{"name":"job"}}`), "metadata.resourceVersion").Raw
			updated := send(p, "PUT", job, `{"metadata":{"name":"job","resourceVersion":`+version+","+added+"}}")
			require.Equal(t, isKept, field(updated, "metadata.resourceVersion").Raw != version)
			require.Equal(t, isKept, field(updated, "metadata.annotations").Exists())
		})
	}
}

func TestVersionThatTheProgramComputesIsUntested(t *testing.T) {
	for step, want := range []string{"", "resourceVersion"} {
		wiretest.RequireUntested(t, want, simulate(t, func(p *guesttest.Process) {
			version := field(send(p, "POST", leases, lease("a", "")), "metadata.resourceVersion").Int()
			send(p, "PUT", job, fmt.Sprintf(`{"metadata":{"name":"job","resourceVersion":"%d"}}`, version+int64(step)))
		}))
	}
}

func TestVersionsOfALeaseAreNotConsecutive(t *testing.T) {
	var consecutive []bool
	wiretest.SimulateTwice(t, trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}, func(p *guesttest.Process) {
		created := send(p, "POST", leases, lease("a", ""))
		renewed := send(p, "PUT", job, lease("a", created))
		consecutive = append(consecutive, field(renewed, "metadata.resourceVersion").Int() == field(created, "metadata.resourceVersion").Int()+1)
	})
	require.Equal(t, []bool{true, false}, consecutive)
}

func TestWhatDependsOnEarlierRequestsIsListed(t *testing.T) {
	const events = "/api/v1/namespaces/default/events"
	named, binary := `{"metadata":{"name":"job"}}`, "k8s\x00"+string(pb.Child(2, pb.Child(1, pb.Text(1, "job"))))
	for _, c := range []struct{ collection, body, method, path, want string }{
		{leases, binary, "GET", job, "JSON and protobuf"}, {leases, named, "GET", job, ""},
		{events, `{"metadata":{"name":"job"},"involvedObject":{"namespace":"other"}}`, "PATCH", events + "/job", "wrong namespace"},
		{events, named, "POST", events, "Event"}, {events, named, "PATCH", events + "/job", ""},
	} {
		log := simulate(t, func(p *guesttest.Process) {
			send(p, "POST", c.collection, c.body)
			send(p, c.method, c.path, c.body)
		})
		wiretest.RequireListed(t, c.want, log)
		if c.collection == events {
			wiretest.RequireUntested(t, "", log)
		}
	}
}

func TestLabelThatMayBecomeInvalidIsListed(t *testing.T) {
	for _, c := range []struct{ field, value, want string }{
		{"labels", "c1_7f3a", "longer host name"}, {"labels", "c1", ""}, {"labels", "ec1_7f3a", ""}, {"annotations", "c1_7f3a", ""},
		{"labels", "q3Xk9TfLw2zB0vRy7NhUcA", "random tokens"}, {"annotations", "q3Xk9TfLw2zB0vRy7NhUcA", ""},
		{"labels", "9f86d081884c7d659a2feaa0", ""}, {"labels", "nightlyReportJob", ""}, {"labels", "01ARZ3NDEKTSV4RRFFQ69G5FAV", ""},
	} {
		wiretest.RequireListed(t, c.want, simulate(t, func(p *guesttest.Process) {
			send(p, "POST", leases, fmt.Sprintf(`{"metadata":{"name":"job",%q:{"holder":%q}}}`, c.field, c.value))
		}))
	}
}

// A real API server refused 8 of 200 annotations that had 16 random bytes in URL-safe Base64 as their name.
func TestNameThatMayBecomeInvalidIsListed(t *testing.T) {
	for name, want := range map[string]string{"q3Xk9TfLw2zB0vRy7NhUcA": "random tokens", "9f86d081884c7d659a2feaa0": "", "lastRenewal": ""} {
		for _, field := range []string{"labels", "annotations"} {
			wiretest.RequireListed(t, want, simulate(t, func(p *guesttest.Process) {
				send(p, "POST", leases, fmt.Sprintf(`{"metadata":{"name":"job",%q:{"holders.example.com/%s":"x"}}}`, field, name))
			}))
		}
	}
}

func TestInjectedErrorNamesThoseThatAreLeftOut(t *testing.T) {
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	for schedule, want := range map[string]string{"": "", "at 1s error-reply n1>c1": "429", "at 1s partition n1|n2,n3": "504"} {
		log := wiretest.Simulate(t, servers, schedule, func(p *guesttest.Process) {
			p.Sleep(2 * time.Second)
			send(p, "GET", job, "")
		})
		wiretest.RequireListed(t, want, log)
		wiretest.RequireUntested(t, "", log)
	}
}

func TestDataInTheAnnotationsOfALockIsListed(t *testing.T) {
	const body = `{"metadata":{"name":"job","resourceVersion":%q,"annotations":{"n":"%d"}},"spec":{"holderIdentity":"a"}}`
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	options := process.Options{Lock: evidence.Patterns{"lease/*"}, Unmarked: true}
	for n, want := range []string{"", "lock itself"} {
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			created := send(p, "POST", leases, fmt.Sprintf(body, "", 0))
			send(p, "PUT", job, fmt.Sprintf(body, field(created, "metadata.resourceVersion").Str, n))
		}))
	}
}

func TestServerTellsItsTimeInWholeSeconds(t *testing.T) {
	var responses []string
	wiretest.SimulateTwice(t, trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}, func(p *guesttest.Process) {
		p.Sleep(2700 * time.Millisecond)
		send(p, "POST", leases+"?fieldManager=worker", lease("a", ""))
		p.Sleep(time.Second)
		responses = append(responses, send(p, "GET", job, ""))
	})
	require.NotRegexp(t, "Date|managedFields", responses[0], "a saved run lacks the option")
	require.Contains(t, responses[1], "\r\nDate: Thu, 01 Jan 2026 00:00:03 GMT\r\n")
	require.JSONEq(t, `["worker","2026-01-01T00:00:02Z"]`, field(responses[1], "metadata.managedFields.0.[manager,time]").Raw)
}

func TestVersionThatIsStoredAsTextIsListed(t *testing.T) {
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	servers.Cast.Resources = []models.Resource{resource.Store{Called: "doc"}}
	for format, want := range map[string]string{`{"token":%q}`: "different lengths", `{"token":%s}`: "", `{"token":"%020s"}`: ""} {
		wiretest.RequireListed(t, want, wiretest.Simulate(t, servers, "", func(p *guesttest.Process) {
			body := fmt.Sprintf(format, field(send(p, "POST", leases, lease("a", "")), "metadata.resourceVersion").Str)
			p.Exchange("doc:80", fmt.Sprintf("PUT / HTTP/1.1\r\nHost: doc\r\nContent-Length: %d\r\n\r\n%s", len(body), body))
		}))
	}
}

func TestManagersAreInTheOrderOfTheirLastChange(t *testing.T) {
	for wait, want := range map[time.Duration]string{0: `["a","b"]`, time.Second: `["b","a"]`} {
		var updated string
		wiretest.RequireListed(t, "", refined(t, func(p *guesttest.Process) {
			created := send(p, "POST", leases+"?fieldManager=b", lease("b", ""))
			p.Sleep(wait)
			updated = send(p, "PUT", job+"?fieldManager=a", lease("a", created))
		}))
		require.Equal(t, want, field(updated, "metadata.managedFields.#.manager").Raw)
	}
}

func TestSavedRunKeepsItsReplies(t *testing.T) {
	var codes []string
	var hasMetadata []bool
	refined(t, func(p *guesttest.Process) {
		hasMetadata = append(hasMetadata, field(send(p, "GET", job, ""), "metadata").Exists())
		code, _, _ := simulatedServer(t, p).ask(`POST #Content-Type:application/json-patch+json {"metadata":{"name":"job"}}`)
		codes = append(codes, code)
	})
	require.Equal(t, []bool{false, true}, hasMetadata)
	require.Equal(t, []string{"201", "415"}, codes)
}

func TestProtobufIsAnsweredInProtobuf(t *testing.T) {
	var bodies []string
	object := pb.Child(1, pb.Text(1, "job")) + pb.Child(2, pb.Text(1, "a"))
	header := http.Header{"Content-Type": {"application/vnd.kubernetes.protobuf"}}
	wiretest.RequireListed(t, "", refined(t, func(p *guesttest.Process) {
		code, contentType, body := simulatedServer(t, p)("POST", leases, header, "k8s\x00"+string(pb.Child(2, object)))
		require.Equal(t, "201 "+header.Get("Content-Type"), code+" "+contentType)
		bodies = append(bodies, body)
	}))
	for _, body := range bodies {
		envelope := pb.Message(strings.TrimPrefix(body, "k8s\x00"))
		require.True(t, envelope.Valid())
		require.Equal(t, "a", envelope.Child(2).Child(2).Text(1))
	}
}

// kube-apiserver 1.34.3 answers the untested ones with a 406 or in YAML.
func TestAcceptIsMatchedByWholeTypes(t *testing.T) {
	for accepted, want := range map[string]string{
		"application/json-patch+json": "Accept", "text/*": "Accept", "application/yaml,application/json": "Accept",
		"application/json;q=0.9": "", "text/plain,*/*": "", "application/vnd.kubernetes.protobuf,application/json": "",
	} {
		log := simulate(t, func(p *guesttest.Process) { simulatedServer(t, p).ask("GET /job#Accept:" + accepted) })
		wiretest.RequireUntested(t, want, log)
	}
}

func TestReuseOfAnIdleConnectionIsListed(t *testing.T) {
	for idle, want := range map[time.Duration]string{80 * time.Second: "", 100 * time.Second: "idle connection"} {
		wiretest.RequireListed(t, want, refined(t, func(p *guesttest.Process) {
			for range 3 {
				send(p, "GET", job, "")
				p.Sleep(idle)
			}
		}))
	}
}

// refined returns the evidence of a run with the options that a first one has learned.
func refined(t *testing.T, program guesttest.Program) *evidence.Log {
	servers := trial.Spec{System: targetOf(nil).System, Horizon: 5 * time.Minute}
	var options process.Options
	for _, readings := range wiretest.Simulate(t, servers, "", program).LearnedOptions {
		options.Protocol = append(options.Protocol, readings[0].Option)
	}
	return wiretest.SimulateWith(t, servers, "", options, program)
}

func TestVersionInPlainTextIsListed(t *testing.T) {
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	servers.Cast.Resources = []models.Resource{resource.Store{Called: "doc"}}
	for form, want := range map[string]string{"V": "lengths", "V:done": "lengths", `{"token":V}`: "", "000V": "", "2": "", "3": ""} {
		wiretest.RequireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			created := send(p, "POST", leases, `{"metadata":{"name":"`+p.Name()+`"}}`)
			body := strings.ReplaceAll(form, "V", field(created, "metadata.resourceVersion").Str)
			p.Exchange("doc:80", fmt.Sprintf("PUT / HTTP/1.1\r\nHost: doc\r\nContent-Length: %d\r\n\r\n%s", len(body), body))
		}))
	}
}

func TestJSONIsIndentedOnRequestAndForCurl(t *testing.T) {
	for _, c := range []struct {
		query, agent string
		want         bool
	}{{"", "worker", false}, {"?pretty=true", "worker", true}, {"", "curl/8", true}, {"?pretty=false", "curl/8", false}} {
		var indented []bool
		refined(t, func(p *guesttest.Process) {
			send(p, "POST", leases, lease("a", ""))
			_, _, body := simulatedServer(t, p).ask("GET /job" + c.query + "#User-Agent:" + c.agent)
			indented = append(indented, strings.Contains(body, `"holderIdentity": "a"`))
		})
		require.Equal(t, []bool{false, c.want}, indented, c)
	}
}

func TestUnchangedUpdateOfDataIsAWrite(t *testing.T) {
	const body = `{"metadata":{"name":"job","resourceVersion":%q},"spec":{"leaseTransitions":41}}`
	log := refined(t, func(p *guesttest.Process) {
		created := send(p, "POST", leases, fmt.Sprintf(body, ""))
		send(p, "PUT", job, fmt.Sprintf(body, field(created, "metadata.resourceVersion").Str))
		send(p, "PUT", job, fmt.Sprintf(body, "1"))
	})
	unchanged, refused := log.Requests[1], log.Requests[2]
	require.True(t, unchanged.WritesData())
	require.Contains(t, unchanged.Effects[1].Value, "41")
	require.False(t, refused.WritesData())
}

// On Kubernetes 1.34, two copies that wrote back an old list lost a finalizer in 4 of 15 races.
func TestListsInTheMetadataAreData(t *testing.T) {
	for _, list := range []string{
		`"finalizers":["a.io/mine"]`, `"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"mine","uid":"7"}]`,
	} {
		log := refined(t, func(p *guesttest.Process) { send(p, "POST", leases, `{"metadata":{"name":"job",`+list+`}}`) })
		require.Contains(t, log.Requests[0].Effects[1].Value, "mine", list)
	}
}

// On Kubernetes 1.34, two holders both had the token 1 after the Lease was deleted.
func TestTransitionsAsATokenAreListed(t *testing.T) {
	const body = `{"metadata":{"name":"job","resourceVersion":%q},"spec":{"holderIdentity":%q,"leaseTransitions":%d}}`
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	servers.Cast.Resources = []models.Resource{resource.Plain("doc")}
	options := process.Options{Lock: evidence.Patterns{"lease/*"}, Unmarked: true}
	for sent, want := range map[[2]int]string{{1, 2}: "leaseTransitions", {1, 1}: "", {41, 42}: ""} {
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			last := send(p, "POST", leases, fmt.Sprintf(body, "", "", 0))
			for i, holder := range []string{"a", "b"} {
				last = send(p, "PUT", job, fmt.Sprintf(body, field(last, "metadata.resourceVersion").Str, holder, i+1))
				p.Post("doc", fmt.Sprintf("Fencing-Token: %d\r\n", sent[i]))
			}
		}))
	}
}

func TestWriteThatIsRefusedForItsTypeIsListed(t *testing.T) {
	for mediaType, want := range map[string]string{"application/json": "", "application/x-www-form-urlencoded": "415"} {
		wiretest.RequireListed(t, want, refined(t, func(p *guesttest.Process) {
			simulatedServer(t, p).ask("POST #Content-Type:" + mediaType + ` {"metadata":{"name":"job"}}`)
		}))
	}
}
