package resource_test

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/ensemble"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

const (
	host   = "store.example:80"
	signed = "Authorization: AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=00"
	// tagOfA is the MD5 digest of "a", from RFC 1321, A.5.
	tagOfA = `"0cc175b9c0f1b6a831c399e269772661"`
)

const conditionalPut = "a condition on a PUT outside Amazon's S3"

// withoutPuts drops the omission that nearly every test in S3 would have.
func withoutPuts(log *evidence.Log) *evidence.Log {
	log.Omissions = slices.DeleteFunc(log.Omissions, func(o evidence.Omission) bool { return o.What == conditionalPut })
	return log
}

func simulate(t *testing.T, check resource.Check, program guesttest.Program, options ...string) *evidence.Log {
	return withoutPuts(simulateWhole(t, check, program, options...))
}

// simulateWhole runs a program against a store with some check, and returns the evidence.
func simulateWhole(t *testing.T, check resource.Check, program guesttest.Program, options ...string) *evidence.Log {
	x, runner := process.Program{Path: "job", Runtime: program, Options: process.Options{Protocol: options}}, trial.NewRunner()
	t.Cleanup(runner.Close)
	_, err := runner.Run(&trial.Spec{System: redis.SetNX{}, Latency: sim.Every(time.Millisecond), Cast: trial.Cast{
		Resources: []models.Resource{resource.Store{Called: "doc", Check: check}},
		Programs:  []trial.Program{x},
		Clients:   []trial.Client{{Name: "c1", Script: trial.MustScript("program " + x.Name())}},
	}})
	require.NoError(t, err)
	return process.Evidence(runner.World())
}

// request returns the bytes of a request, given its method and target.
func request(line, body string, headers ...string) string {
	headers = append(headers, "Host: store.example", fmt.Sprint("Content-Length: ", len(body)))
	return line + " HTTP/1.1\r\n" + strings.Join(headers, "\r\n") + "\r\n\r\n" + body
}

// answers returns the responses to some requests on one connection.
func answers(t *testing.T, check resource.Check, requests ...string) (responses []string) {
	simulate(t, check, func(p *guesttest.Process) {
		for _, r := range requests {
			responses = append(responses, p.Exchange(host, r))
		}
	})
	return responses
}

// exactAnswers is answers for a copy that gets the whole replies of S3.
func exactAnswers(t *testing.T, requests ...string) (responses []string) {
	simulate(t, resource.Unchecked, func(p *guesttest.Process) {
		for _, r := range requests {
			responses = append(responses, p.Exchange(host, r))
		}
	}, "s3-exact-replies")
	return responses
}

func statuses(responses []string) string {
	var codes []string
	for _, response := range responses {
		codes = append(codes, strings.Fields(response)[1])
	}
	return strings.Join(codes, " ")
}

// RFC 9110, 9.3.5 and 13.1.
func TestDeletedObjectIsGone(t *testing.T) {
	t.Parallel()
	create := request("PUT /o", "a", "If-None-Match: *")
	responses := answers(t, resource.IfMatch, create, create, request("GET /o", "", "If-None-Match: "+tagOfA),
		request("DELETE /o", "", `If-Match: "other"`), request("DELETE /o", "", "If-Match: "+tagOfA),
		request("GET /o", ""), request("HEAD /o", ""), request("PUT /o", "a", "If-Match: *"), create)
	require.Equal(t, "200 412 304 412 204 404 404 404 200", statuses(responses))
	require.Equal(t, "HTTP/1.1 200 OK\r\nETag: "+tagOfA+"\r\nContent-Length: 0\r\n\r\n", responses[0])
}

func TestConditionsCountForS3WithAnyStore(t *testing.T) {
	t.Parallel()
	plain, forS3 := request("PUT /b/o", "a", "If-None-Match: *"), request("PUT /b/o", "a", "If-None-Match: *", signed)
	responses := answers(t, resource.Unchecked, plain, plain, forS3)
	require.Equal(t, "200 200 412", statuses(responses))
	require.Contains(t, responses[2], "<Code>PreconditionFailed</Code>")

	log := simulate(t, resource.Unchecked, func(p *guesttest.Process) { p.Exchange(host, plain) })
	require.Equal(t, "OK (only --store if-match checks If-None-Match)", log.Requests[0].Reply)
}

func TestS3KeepsAnUploadWithItsMetadata(t *testing.T) {
	t.Parallel()
	const chunks = "1;chunk-signature=00\r\na\r\n0\r\nx-amz-checksum-crc32:6Le+Qw==\r\n\r\n"
	upload := request("PUT /b/o?x-id=PutObject", chunks, signed,
		"X-Amz-Content-Sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER", "X-Amz-Meta-Owner: c1")
	got := answers(t, resource.Unchecked, upload, request("GET /b/o", "", signed))[1]
	require.Equal(t, "HTTP/1.1 200 OK\r\nETag: "+tagOfA+"\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\nx-amz-meta-owner: c1\r\n"+
		"Content-Length: 1\r\n\r\na", got)
}

func TestS3DatesAReplyByItsOwnClock(t *testing.T) {
	t.Parallel()
	var got string
	simulate(t, resource.Unchecked, func(p *guesttest.Process) {
		p.Exchange(host, request("PUT /b/o", "a", signed))
		p.Sleep(time.Minute)
		got = p.Exchange(host, request("HEAD /b/o", "", signed))
	}, "s3-exact-replies")
	require.Contains(t, got, "\r\nDate: Thu, 01 Jan 2026 00:01:00 GMT\r\n")
	require.Contains(t, got, "\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\n")
}

// SeaweedFS 4.18 answers each request with some words otherwise than the store, and its twin alike.
func TestWhatS3AnswersOtherwiseIsListed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ want, request, twin string }{
		{"empty tag", request("PUT /b/o", "a", signed, `If-Match: ""`), request("PUT /b/o", "a", signed, "If-Match: "+tagOfA)},
		{"quoted star", request("PUT /b/o", "a", signed, `If-Match: "*"`), request("PUT /b/o", "a", signed, "If-Match: *")},
		{"missing object", request("GET /b/p", "", signed, "If-Match: *"), request("GET /b/p", "", signed)},
		{"Content-MD5", request("PUT /b/o", "b", signed, "Content-MD5: DMF1ucDxtqgxw5niaXcmYQ=="),
			request("PUT /b/o", "a", signed, "Content-MD5: DMF1ucDxtqgxw5niaXcmYQ==")},
		{"1024", request("PUT /b/"+strings.Repeat("k", 1025), "a", signed), request("PUT /b/"+strings.Repeat("k", 255), "a", signed)},
		{"object tags", request("PUT /b/p", "a", signed, "X-Amz-Tagging: to=Smith+%26+Sons"),
			request("PUT /b/p", "a", signed, "X-Amz-Tagging: to=J%C3%BCrgen+a%40b.de&empty=")},
		{"object tags", request("PUT /b/p", "a", signed, "X-Amz-Tagging: a&b&c&d&e&f&g&h&i&j&k"),
			request("PUT /b/p", "a", signed, "X-Amz-Tagging: a&b&c&d&e&f&g&h&i&j")},
		{"storage class", request("PUT /b/p", "a", signed, "X-Amz-Storage-Class: STANDARD_IA"),
			request("PUT /b/p", "a", signed, "X-Amz-Storage-Class: STANDARD")},
		{"Storage-Class", request("PUT /b/p", "a", signed, "X-Amz-Storage-Class: STANDARD-IA"), request("PUT /b/p", "a", signed)},
		{"Encryption", request("PUT /b/p", "a", signed, "X-Amz-Server-Side-Encryption: AES-256"),
			request("PUT /b/p", "a", signed, "X-Amz-Server-Side-Encryption: AES256")},
		{"Acl", request("PUT /b/p", "a", signed, "X-Amz-Acl: public-read"),
			request("PUT /b/p", "a", signed, "X-Amz-Acl: bucket-owner-full-control")},
		{"slash", request("PUT /b/p/", "a", signed), request("PUT /b/p/", "", signed)},
		{"empty part", request("PUT /b/locks//p", "a", signed), request("PUT /b/locks/p", "a", signed)},
		{"a dot", request("PUT /b/locks/./p", "a", signed), request("PUT /b/locks/.p", "a", signed)},
		{"below another", request("PUT /b/o/.lock", "a", signed), request("PUT /b/o.lock", "a", signed)},
		{"metadata", request("PUT /b/p", "a", signed, "X-Amz-Meta-Owner:"), request("PUT /b/p", "a", signed, "X-Amz-Meta-Owner: c1")},
	} {
		for text, want := range map[string]string{c.request: c.want, c.twin: ""} {
			wiretest.RequireListed(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
				p.Exchange(host, request("PUT /b/o", "a", signed))
				p.Exchange(host, text)
			}))
		}
	}
}

// Amazon's list of error responses has 411 MissingContentLength. An SDK's own chunks come with their decoded length.
func TestChunkedUploadToS3IsListedUnlessItHasALength(t *testing.T) {
	t.Parallel()
	const format = "PUT /b/o HTTP/1.1\r\nHost: store.example\r\n%s\r\nTransfer-Encoding: chunked\r\n%s\r\n1\r\na\r\n0\r\n\r\n"
	for header, want := range map[string]string{"": "without a length", "X-Amz-Decoded-Content-Length: 1\r\n": ""} {
		wiretest.RequireListed(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			require.Contains(t, p.Exchange(host, fmt.Sprintf(format, signed, header)), "200 OK")
		}))
	}
}

func TestOtherOperationsOfS3AreMissed(t *testing.T) {
	t.Parallel()
	var response string
	log := simulate(t, resource.Unchecked, func(p *guesttest.Process) {
		response = p.Exchange(host, request("GET /b?list-type=2&prefix=locks", "", signed))
	})
	require.Contains(t, response, "<Code>NotImplemented</Code>")
	require.Empty(t, log.Requests)
	require.Equal(t, "GET ?list-type&prefix in S3", log.Misses[0].What)
}

// RFC 9110, 10.1.1.
func TestClientIsAskedForItsBody(t *testing.T) {
	t.Parallel()
	head := strings.TrimSuffix(request("PUT /o", "a", "Expect: 100-continue"), "a")
	require.Equal(t, "100 200 100 200", statuses(answers(t, resource.Unchecked, head, "a", head, "a")))
}

// RFC 9112, 9.3 and 9.6.
func TestServerClosesWhenItIsAskedTo(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]error{
		request("GET /o", "", "Connection: close"): io.EOF, "GET /o HTTP/1.0\r\n\r\n": io.EOF, request("GET /o", ""): guest.ErrAgain,
	} {
		var errs []error
		simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			conn := p.Dial(host)
			errs = append(errs, conn.Write([]byte(text), guest.Caller{}))
			for range 2 {
				p.Sleep(time.Second)
				_, err := conn.Read(make([]byte, 512))
				errs = append(errs, err)
			}
		})
		require.Equal(t, []error{nil, nil, want}, errs, text)
	}
}

func TestQueryNamesAnObjectIfReadsAndWritesShareIt(t *testing.T) {
	t.Parallel()
	program := func(p *guesttest.Process) {
		p.Exchange(host, request("GET /accounts?id=7&select=n", ""))
		p.Exchange(host, request("PATCH /accounts?id=7&token=3", "1"))
	}
	first := simulate(t, resource.Unchecked, program)
	require.Equal(t, "PATCH http://store.example/accounts?id=7&token=3", first.Requests[1].Text)
	var learned []string
	for _, readings := range first.LearnedOptions {
		learned = append(learned, readings[0].Option)
	}
	for _, q := range simulate(t, resource.Unchecked, program, learned...).Requests {
		require.Equal(t, "http://store.example/accounts?id=7", q.Effects[0].Key)
	}
}

func TestWritesSayWhatTheyAre(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ header, body, key, api string }{
		{header: "X-Idempotency-Key: k", key: "k"},
		{header: "PayPal-Request-Id: k", key: "k"},
		{header: "X-Request-Id: k"},
		{header: "X-Amz-Target: DynamoDB_20120810.PutItem", api: "DynamoDB"},
		{body: `{"query": "mutation { lock }"}`, api: "GraphQL"},
		{body: `{"query": "red shoes"}`},
		{body: `{"jsonrpc": "2.0", "method": "lock"}`, api: "JSON-RPC"},
		{body: "Action=SendMessage&Version=2012-11-05", api: "AWS"},
	} {
		post := request("POST /", c.body, cmp.Or(c.header, "Accept: */*"))
		write := simulate(t, resource.Unchecked, func(p *guesttest.Process) { p.Exchange(host, post) }).Requests[0].Effects[0]
		require.Equal(t, []string{c.key, c.api}, []string{write.IdempotencyKey, write.API}, post)
	}
}

func TestUndeclaredInputIsListed(t *testing.T) {
	t.Parallel()
	log := simulate(t, resource.Unchecked, func(p *guesttest.Process) {
		p.Exchange(host, request("PUT /o", "a", "Authorization: secret", "If-Match: "+tagOfA, "X-Shop: secret"))
		p.Exchange(host, request("PUT /o?ifGenerationMatch=0", "a", "If-Novel: 1"))
		p.Exchange(host, request("PUT /b/o", "a", signed, "X-Amz-Date: 1", "X-Amz-Novel: 1"))
		p.Exchange("doc:6379", "*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n$2\r\nNX\r\n")
	})
	require.Equal(t, map[string]bool{
		"the HTTP header X-Shop": false, "the HTTP header If-Novel": true, "the HTTP parameter ifGenerationMatch": true,
		"the header X-Amz-Novel in S3": true, "the options of SET on the store": true,
	}, wiretest.Omissions(log))
}

func TestWhatTheStoreWouldMisreadIsListed(t *testing.T) {
	t.Parallel()
	const key = "Idempotency-Key: 1"
	for want, requests := range map[string][]string{
		"": {request("GET /o?id=1", "", "Upgrade: h2c"), request("PUT /o?id=1", "a", key), request("PUT /o?id=1", "a", key),
			request("PUT /b/o", "a", signed, "X-Amz-Storage-Class: STANDARD")},
		"parameter ttl":       {request("PUT /o?ttl=1", "a")},
		"parameter _method":   {request("GET /o?_method=PUT", "")},
		"Upgrade":             {request("GET /o", "", "Upgrade: websocket")},
		"X-Amz-Copy-Source":   {request("PUT /o", "", "X-Amz-Copy-Source: a")},
		"Fencing-Token in S3": {request("PUT /b/o", "a", signed, "Fencing-Token: 1")},
		"GLACIER":             {request("PUT /b/o", "a", signed, "X-Amz-Storage-Class: GLACIER")},
		"one object":          {request("GET /", "", signed)},
		"body":                {request("GET /o", "a")},
		"other tags":          {request("PUT /o", "a", "If-Match: a", "If-Match: b")},
		"idempotency key":     {request("POST /o", "a", key), request("POST /o", "b", key)},
	} {
		wiretest.RequireListed(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			for _, text := range requests {
				p.Exchange(host, text)
			}
		}))
	}
	for second, want := range map[string]string{"a": "", "b": "several Redis keys"} {
		wiretest.RequireUntested(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			p.Exchange("doc:6379", resp.Strings("GET", "a"))
			p.Exchange("doc:6379", resp.Strings("GET", second))
		}))
	}
}

func TestBatchIsAsOpaqueAsItsCalls(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{`[{"jsonrpc":"2.0"}]`: "JSON-RPC", `[{"operationName":"Pay"}]`: "GraphQL", `[{"n":1}]`: ""} {
		log := simulate(t, resource.Unchecked, func(p *guesttest.Process) { p.Exchange(host, request("POST /o", body)) })
		require.Equal(t, want, log.Requests[0].Effects[0].API)
	}
}

func TestHoldersGetOfAnUnwrittenPathIsAnAssumption(t *testing.T) {
	t.Parallel()
	for path, assumed := range map[string]bool{"/send": true, "/o": false} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			p.Exchange(host, request("GET /settings", ""))
			if p.Redis("SET", "lock", p.Name(), "NX", "EX", 10) == "OK" {
				p.Exchange(host, request("GET "+path, ""))
				p.Exchange(host, request("PUT /o", "a"))
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
			}
		})}
		report, err := explore.Test(t.Context(), harness.Deployment{System: redis.SetNX{}}.Target(job), explore.Options{Profile: "crashes"})
		require.NoError(t, err)
		assumes := func(g runner.Gap) bool { return g.Assumption == "a GET has no side effects" }
		require.Equal(t, assumed, slices.ContainsFunc(report.NotTested(), assumes), path)
	}
}

func TestSessionIDInAStoreIsNotTested(t *testing.T) {
	t.Parallel()
	servers := trial.Spec{System: redis.SetNX{}, Cast: trial.Cast{Resources: []models.Resource{resource.Plain("doc"), ensemble.Consul{}}}}
	for want, use := range map[string]func(p *guesttest.Process, id string){
		"":               func(p *guesttest.Process, _ string) { p.Exchange(host, request("PUT /o", "a", "Fencing-Token: 1")) },
		"order of lease": func(p *guesttest.Process, id string) { p.Exchange(host, request("PUT /o", id)) },
		"fencing token":  func(p *guesttest.Process, id string) { p.Redis("EVAL", "return ARGV[1] > '0'", 1, "k", id) },
	} {
		log := wiretest.Simulate(t, servers, "", func(p *guesttest.Process) {
			_, id, _ := strings.Cut(p.Exchange("n1:8500", request("PUT /v1/session/create", `{"Checks":[]}`)), `"ID":"`)
			use(p, id[:36])
		})
		if want == "fencing token" { // The ID is a UUID too.
			wiretest.RequireListed(t, "UUIDs", wiretest.Without(want, wiretest.Without("Consul agent", log)))
			log = wiretest.Without("UUIDs", log)
		}
		wiretest.RequireListed(t, want, wiretest.Without("Consul agent", log))
	}
}

func TestWhatARealHostMayAnswerOtherwiseIsListed(t *testing.T) {
	t.Parallel()
	const fails = "at 0s error-reply doc>c1"
	servers := trial.Spec{System: redis.SetNX{}, Cast: trial.Cast{Resources: []models.Resource{resource.Plain("doc")}}}
	servers.Horizon = 48 * time.Hour
	post, keyed := request("POST /o", "a"), request("POST /o", "a", "Idempotency-Key: 1")
	for _, c := range []struct {
		want, request, fault, secondHost string
		gap                              time.Duration
	}{
		{want: "5xx", request: post, fault: fails},
		{request: keyed, fault: fails},
		{want: "ports", request: post, secondHost: "store.example:81"},
		{request: post},
		{want: "409", request: request("PUT /b/o", "a", signed, "If-None-Match: *")},
		{request: request("PUT /b/o", "a", signed)},
		{want: "after a day", request: keyed, gap: 25 * time.Hour},
		{want: "expiry", request: request("PUT /o", "a", "Idempotency-Key: 1"), gap: 25 * time.Hour},
		{request: keyed, gap: 23 * time.Hour},
	} {
		log := wiretest.Simulate(t, servers, c.fault, func(p *guesttest.Process) {
			p.Sleep(time.Second)
			p.Exchange(host, c.request)
			p.Sleep(c.gap)
			p.Exchange(cmp.Or(c.secondHost, host), c.request)
		})
		wiretest.RequireListed(t, c.want, withoutPuts(without4xx(log)))
	}
}

func TestConditionsOfOtherObjectStoresAreUntested(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		request("PUT /b/o", "a", "x-goog-if-generation-match: 0"):                "Generation-Match",
		request("DELETE /b/o", "", signed, "x-goog-if-metageneration-match: 1"):  "Metageneration-Match",
		request("PUT /b/o?x-goog-if-generation-match=0", "a"):                    "generation-match",
		request("POST /b/o/rewriteTo/b/p?ifSourceGenerationMatch=1", ""):         "ifSourceGenerationMatch",
		request("PUT /b/o", "", signed, "x-goog-copy-source: b/p"):               "Copy-Source",
		request("PUT /b/o", "a", signed, "x-oss-forbid-overwrite: true"):         "Forbid-Overwrite",
		request("PUT /b/o", "a", "x-oss-forbid-overwrite: true"):                 "Forbid-Overwrite",
		request("PUT /b/o", "a", signed, "x-goog-project-id: 1"):                 "",
		request("PUT /b/o?iframe=1", "a", "x-goog-api-client: gl-python/3.14.0"): "",
	} {
		wiretest.RequireUntested(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) { p.Exchange(host, text) }))
	}
}

// Google's page "Request preconditions" has If-Match and If-None-Match only for requests that retrieve data.
func TestTagOnAWriteToGoogleCloudStorageIsUntested(t *testing.T) {
	t.Parallel()
	toGoogle := strings.NewReplacer("store.example", "b.storage.googleapis.com").Replace
	const creates, want = "If-None-Match: *", "Google Cloud Storage"
	for text, want := range map[string]string{
		toGoogle(request("PUT /o", "a", signed, creates)):                       want,
		toGoogle(request("DELETE /o", "", "If-Match: "+tagOfA)):                 want,
		request("PUT /b/o", "a", "Authorization: GOOG4-HMAC-SHA256 x", creates): want,
		toGoogle(request("GET /o", "", signed, "If-Match: "+tagOfA)):            "",
		toGoogle(request("PUT /o", "a", signed)):                                "",
		request("PUT /b/o", "a", signed, creates):                               "",
	} {
		wiretest.RequireUntested(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) { p.Exchange(host, text) }))
	}
}

// MinIO of 2025-01-20 accepts such a PUT.
func TestPutWithIfMatchOnAMissingObjectIsNamedUnlessItGoesToAmazon(t *testing.T) {
	t.Parallel()
	for address, isNamed := range map[string]bool{"minio:9000": true, "s3.amazonaws.com:80": false} {
		log := simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			p.Exchange(address, request("PUT /b/o", "a", signed, "If-Match: "+tagOfA))
		})
		_, found := wiretest.Omissions(log)["a PUT with If-Match that finds its object deleted"]
		require.Equal(t, isNamed, found, address)
	}
}
