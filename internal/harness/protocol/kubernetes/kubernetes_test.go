package kubernetes_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/kubernetes"
	"locksim/trial"
)

const (
	leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
	job    = leases + "/job"
)

func send(p *guesttest.Process, method, path, body string) string {
	return p.Exchange("kubernetes.default.svc:443", fmt.Sprintf("%s %s HTTP/1.1\r\nHost: api\r\nContent-Length: %d\r\n\r\n%s", method, path, len(body), body))
}

func field(response, path string) gjson.Result {
	_, body, _ := strings.Cut(response, "\r\n\r\n")
	return gjson.Get(body, path)
}

// lease returns a Lease with the resourceVersion of an earlier response.
func lease(holder, basedOn string) string {
	const format = `{"metadata":{"name":"job","resourceVersion":%q},"spec":{"holderIdentity":%q,"leaseDurationSeconds":2,` +
		`"leaseTransitions":7,"renewTime":"2026-01-01T00:00:00.%06d+00:00"}}`
	version := field(basedOn, "metadata.resourceVersion")
	return fmt.Sprintf(format, version.Str, holder, version.Int())
}

func targetOf(program guesttest.Program) *runner.Target {
	return &runner.Target{System: kubernetes.LeaderElection{}, Program: process.Program{Path: "job", Runtime: program}}
}

func simulate(t *testing.T, program guesttest.Program) *evidence.Log {
	spec, err := targetOf(program).Spec(runner.Case{Starts: []time.Duration{0}, Horizon: time.Second})
	require.NoError(t, err)
	runner := trial.NewRunner()
	defer runner.Close()
	_, err = runner.Run(&spec)
	require.NoError(t, err)
	return process.Evidence(runner.World())
}

func TestOptimisticConcurrency(t *testing.T) {
	log := simulate(t, func(p *guesttest.Process) {
		send(p, "GET", job, "")
		created := send(p, "POST", leases, lease("a", ""))
		send(p, "POST", leases, lease("b", ""))
		renewed := send(p, "PUT", job, lease("a", created))
		require.Contains(t, send(p, "PUT", job, lease("b", created)), "409 Conflict")
		send(p, "PUT", job, lease("b", ""))
		require.Contains(t, send(p, "GET", job, ""), `"leaseTransitions":7`)
		send(p, "PUT", job, lease("", renewed))
	})
	var replies []string
	for _, r := range log.Requests {
		replies = append(replies, r.Reply)
	}
	require.Equal(t, []string{"NotFound", "Created", "AlreadyExists", "OK", "Conflict", "Invalid", `holder="a"`, "OK"}, replies)
	require.True(t, log.Requests[1].Has(evidence.Grant))
	require.True(t, log.Requests[3].Has(evidence.Renew))
	require.False(t, log.Requests[4].Has(evidence.Write))
	require.True(t, log.Requests[7].Has(evidence.Remove))
}

func TestOtherRequestsAreUnsupported(t *testing.T) {
	for _, r := range [][3]string{
		{"GET", "/api/v1/pods"}, {"GET", leases}, {"GET", job + "?watch=1"}, {"DELETE", job}, {"PATCH", job, "{}"},
		{"PUT", job, "null"}, {"PUT", job, "k8s\x00\xff"},
	} {
		log := simulate(t, func(p *guesttest.Process) { require.Contains(t, send(p, r[0], r[1], r[2]), "501 Not Implemented") })
		if r[1] == "/api/v1/pods" { // The others may be a part of the lock.
			require.Len(t, log.Misses, 1)
		} else {
			require.Len(t, log.Unsupported, 1)
		}
	}
}

// testHolder tests a program that takes a lease of 2 s, and writes no data.
func testHolder(t *testing.T, work func(*guesttest.Process)) *findings.Report {
	report, err := explore.Test(t.Context(), *targetOf(func(p *guesttest.Process) {
		if field(send(p, "POST", leases, lease(p.Name(), "")), "spec").Exists() {
			work(p)
		}
	}), explore.Options{Profile: "pauses"})
	require.NoError(t, err)
	return report
}

func TestMarkersShowWorkBeyondTheLease(t *testing.T) {
	for work, findings := range map[time.Duration]int{time.Second: 0, 3 * time.Second: 1} {
		report := testHolder(t, func(p *guesttest.Process) {
			p.Log("lock: acquired job")
			p.Sleep(work)
			p.Log("lock: release job")
		})
		require.Len(t, report.Findings, findings)
		require.Len(t, report.FindingsOf(rules.OutlivesLease), findings)
	}
}

// A cluster's heartbeats of a whole day are too many events for one run.
func TestHolderWithOnlyMarkersNeedsNoRunOnTheNextDay(t *testing.T) {
	report := testHolder(t, func(p *guesttest.Process) {
		p.Log("lock: acquired job")
		p.Sleep(time.Second)
		p.Log("lock: release job")
	})
	require.NotEmpty(t, report.Gaps)
	require.NotContains(t, fmt.Sprint(report.Gaps), "a run at another time")
}

func TestInvisibleWorkIsInconclusive(t *testing.T) {
	blocking := map[string]bool{}
	for _, gap := range testHolder(t, func(p *guesttest.Process) { p.Sleep(time.Second) }).Gaps {
		blocking[gap.What] = gap.Blocking
	}
	require.True(t, blocking["whether the holder stops in time"])
}

func TestUndeclaredInputIsListed(t *testing.T) {
	log := simulate(t, func(p *guesttest.Process) {
		send(p, "POST", leases+"?timeout=5s", lease("a", ""))
		send(p, "GET", job+"?novel=secret", "")
		send(p, "PUT", job, `{"kind":"Lease","metadata":{"name":"job","uid":null},"spec":{"HolderIdentity":"a"}}`)
		object := pb.Child(1, pb.Text(1, "job")+pb.Child(5, "")) + pb.Child(2, pb.Text(7, "b"))
		send(p, "PUT", job, "k8s\x00"+string(pb.Child(2, object)+pb.Child(3, "")))
	})
	require.Equal(t, map[string]bool{
		"the Kubernetes parameter novel":                       true,
		"the field spec.HolderIdentity of a Kubernetes Lease":  true,
		"the field spec.preferredHolder of a Kubernetes Lease": true,
	}, wiretest.Omissions(log))
}

func TestHeadersAndValuesThatAreNotSimulated(t *testing.T) {
	const head = "POST " + leases + "?timeout=5s HTTP/1.1\r\nHost: api\r\nUser-Agent: a\r\nAccept: */*\r\nContent-Type: application/json"
	const body = `{"apiVersion":"coordination.k8s.io/v1","kind":"Lease",` +
		`"metadata":{"name":"job","labels":{"a.io/by":"c1"},"annotations":{"note":"a b"},"creationTimestamp":null}}`
	for want, change := range map[string][]string{
		"": nil, "header If-Match": {"User-Agent", "If-Match"}, "Accept": {"*/*", "application/yaml"}, "timeout": {"5s", "5"},
		"Content-Type": {"json", "x-www-form-urlencoded"}, "apiVersion": {`"coordination.k8s.io/`, `"`}, "kind": {"Lease", "Lock"},
		"labels": {"c1", "c1:80"}, "annotations": {"note", "a note"}, "generation": {`"creationTimestamp":null`, `"generation":2`},
	} {
		changed := strings.NewReplacer(change...).Replace
		request := fmt.Sprintf("%s\r\nContent-Length: %d\r\n\r\n%s", changed(head), len(changed(body)), changed(body))
		wiretest.RequireUntested(t, want, simulate(t, func(p *guesttest.Process) { p.Exchange("kubernetes.default.svc:443", request) }))
	}
}

func TestLeaseKeepsTheIdentityThatTheServerAssigns(t *testing.T) {
	var created, foreign, updated, binary string
	log := simulate(t, func(p *guesttest.Process) {
		created = send(p, "POST", leases, lease("a", ""))
		update := func(uid string) string {
			metadata := `"creationTimestamp":"2001-01-01T00:00:00Z","uid":"` + uid + `","name"`
			return send(p, "PUT", job, strings.Replace(lease("b", created), `"name"`, metadata, 1))
		}
		foreign, updated = update("other"), update(field(created, "metadata.uid").Str)
		object := pb.Child(1, pb.Text(1, "job")+pb.Text(6, field(updated, "metadata.resourceVersion").Str))
		binary = send(p, "PUT", job, "k8s\x00"+string(pb.Child(2, object)))
	})
	require.Empty(t, log.Omissions)
	require.Contains(t, foreign, "409 Conflict")
	for _, path := range []string{"metadata.uid", "metadata.creationTimestamp"} {
		require.NotEmpty(t, field(created, path).Str)
		require.Equal(t, field(created, path).Str, field(updated, path).Str)
	}
	require.Contains(t, binary, string(pb.Text(5, field(created, "metadata.uid").Str)))
	require.Contains(t, binary, string(pb.Child(8, pb.Int(1, field(created, "metadata.creationTimestamp").Time().Unix()))))
}

func TestLeaseWithoutADurationNeverExpires(t *testing.T) {
	for duration, isPermanent := range map[string]bool{"": true, `"leaseDurationSeconds":2,`: false} {
		report, err := explore.Test(t.Context(), *targetOf(func(p *guesttest.Process) {
			write := func(method, path, holder, basedOn string) string {
				return send(p, method, path, strings.Replace(lease(holder, basedOn), `"leaseDurationSeconds":2,`, duration, 1))
			}
			send(p, "POST", leases, lease("", ""))
			found := send(p, "GET", job, "")
			if field(found, "spec.holderIdentity").Str != "" {
				if isPermanent {
					return
				}
				p.Sleep(3 * time.Second)
			}
			if own := write("PUT", job, p.Name(), found); field(own, "spec").Exists() {
				p.Sleep(100 * time.Millisecond)
				write("PUT", job, "", own)
			}
		}), explore.Options{Profile: "crashes"})
		require.NoError(t, err)
		isOrphan := func(f findings.Finding) bool { return f.Rule == "never-expires" }
		require.Equal(t, isPermanent, slices.ContainsFunc(report.Findings, isOrphan), report.Findings)
	}
}
