package resource_test

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

func TestWhatDependsOnEarlierRequestsIsListed(t *testing.T) {
	t.Parallel()
	servers := trial.Spec{System: redis.SetNX{}, Latency: sim.Every(time.Millisecond)}
	servers.Cast.Resources = []models.Resource{resource.Store{Called: "doc"}}
	run := func(schedule string, steps []string) *evidence.Log {
		return wiretest.SimulateWith(t, servers, schedule, process.Options{Protocol: []string{"idle-connections"}}, func(p *guesttest.Process) {
			p.Sleep(2 * time.Second)
			for _, step := range steps {
				if step == "WAIT" {
					p.Sleep(time.Minute)
				} else {
					p.Exchange(host, step)
				}
			}
		})
	}
	get, put, post, remove := request("GET /o", ""), request("PUT /o", "a"), request("POST /o", "a"), request("DELETE /o", "")
	create, keyed := request("PUT /o", "a", "If-None-Match: *"), request("POST /o", "a", "Idempotency-Key: 7")
	presigned := request("GET /o?X-Amz-Credential=k/s3/aws4_request&X-Amz-Date=20260101T000000Z&X-Amz-Expires=30", "")
	inVersion2 := request("GET /o?AWSAccessKeyId=k&Expires=1767225630", "") // That is 30 s into the run.
	counted := func(body, n string) string { return request("PUT /o", body, signed, "X-Amz-Meta-N: "+n) }
	upload := func(name string) string { return request("PUT /log/"+name, "a", signed) }
	revalidate, long := request("GET /o", "", "If-Modified-Since: Thu, 01 Jan 2026 00:00:02 GMT"), strings.Repeat("a", 1500)
	load, peek, save := request("GET /o", "", signed), request("HEAD /o", "", signed), request("PUT /o", "a", signed)
	zippedFor := func(agent string) string {
		return request("GET /o", "", "Accept-Encoding: gzip, br", "User-Agent: "+agent)
	}
	zipped, update := zippedFor("python-requests/2.34"), request("PUT /o", "b", "If-Match: "+tagOfA)
	ifChanged := request("GET /o", "", "If-None-Match: "+tagOfA)
	bare := "If-Match: " + strings.Trim(tagOfA, `"`)
	const failing = "at 1s error-reply doc>c1 9s internal"
	assumed := func(schedule string, steps ...string) (all string) {
		for _, o := range run(schedule, steps).Omissions {
			if len(o.Faults) > 0 {
				all += o.Assumption + "\n"
			}
		}
		return all
	}
	assert.Contains(t, assumed(failing, put), "4xx")
	assert.Empty(t, assumed("", save, load))
	assert.NotContains(t, assumed(failing, load), "4xx")
	assert.Contains(t, assumed("", put, zipped, update), "ETags are strong")
	assert.Contains(t, assumed(failing, keyed, keyed), "repeated idempotency key")
	assert.Contains(t, assumed("", remove, remove), "404")
	assert.Contains(t, assumed("", put, "WAIT", put), "reconnects")
	head := request("HEAD /o", "")
	const checksum = "X-Amz-Checksum-Mode: ENABLED"
	const unmodified = "If-Unmodified-Since: Thu, 01 Jan 2026 00:00:02 GMT"
	wiretest.RequireListed(t, "to a write in S3", run(failing, []string{request("PUT /o", "a", signed)}))
	for want, last := range map[string]string{"Last-Modified": save, "": request("PUT /o", "b", signed, "If-Match: "+tagOfA)} {
		wiretest.RequireListed(t, want, withoutPuts(wiretest.Without("NoSuchBucket", run("", []string{load, save, peek, last}))))
	}
	for _, c := range []struct {
		want, schedule string
		steps, control []string
	}{
		{"lags behind", "", []string{post, get}, []string{put, get}},
		{"If-Modified-Since", "", []string{put, revalidate}, []string{put, request("GET /o", "", "If-None-Match: "+tagOfA)}},
		{"Last-Modified", "", []string{save, load, peek, save}, []string{save, load, peek, load, save}},
		{"NoSuchBucket", "", []string{load, save}, []string{save, load, save}},
		{"NoSuchBucket", "", []string{peek, save}, []string{get, put}},
		{"Last-Modified", "", []string{put, get, head, put}, []string{put, get, head, update}},
		{"If-Unmodified-Since", "", []string{put, request("PUT /o", "b", unmodified)},
			[]string{put, get, request("PUT /o", "b", unmodified, "If-Match: "+tagOfA)}},
		{"truncated", "", []string{request("PUT /o", long), get, put}, []string{request("PUT /o", `"`+long+`"`), get, put}},
		{"without quotes", "", []string{put, get, request("PUT /o", "b", bare)}, []string{put, request("PUT /o", "b", bare, signed)}},
		{"weak ETag", "", []string{put, zipped, update}, []string{put, request("GET /o", "", "Accept-Encoding: identity"), update}},
		{"weak ETag", "", []string{put, zipped, request("DELETE /o", "", "If-Match: "+tagOfA)},
			[]string{put, zipped, request("PUT /o", "b", "If-Match: *")}},
		{"Range", "", []string{request("GET /o", "", "Range: bytes=-64")}, []string{request("GET /o", "", "Range: bytes=0-")}},
		{"time and size", "", []string{put, ifChanged, put}, []string{put, ifChanged, get, put}},
		{"time and size", "", []string{put, ifChanged, update}, []string{save, request("GET /o", "", signed, "If-None-Match: "+tagOfA), save}},
		{"decode", "", []string{zippedFor("Python-urllib/3.14")}, []string{zipped}},
		{"decode", "", []string{zippedFor("")}, []string{get}},
		{"already deleted", "", []string{remove, remove}, []string{remove, put, remove}},
		{"idle", "", []string{put, "WAIT", put}, []string{"WAIT", put, put}},
		{"without a signature", "", []string{save, get}, []string{save, load}},
		{"SSE-C", "", []string{save, request("GET /o", "", signed, ownKey)},
			[]string{request("PUT /o", "a", signed, ownKey), request("GET /o", "", signed, ownKey)}},
		{"checksum", "", []string{request("HEAD /o", "", signed, checksum)}, []string{request("GET /o", "", signed, checksum)}},
		{"GLACIER", "", []string{request("PUT /o?X-Amz-Storage-Class=GLACIER", "a", signed)},
			[]string{request("PUT /o?X-Amz-Storage-Class=STANDARD", "a", signed)}},
		{"Content-Encoding", "", []string{request("PUT /o", "a", "Content-Encoding: gzip")},
			[]string{request("PUT /o", "a", "Content-Encoding: identity")}},
		{"has expired", "", []string{"WAIT", presigned}, []string{presigned}},
		{"has expired", "", []string{"WAIT", inVersion2}, []string{inVersion2}},
		{"method for which", "", []string{strings.Replace(inVersion2, "&", "&Signature=s&", 1)}, []string{request("GET /o", "", signed)}},
		{"method for which", "", []string{strings.Replace(presigned, "&", "&X-Amz-Signature=s&", 1)}, []string{get}},
		{"Skewed", "at 1s clock-step c1 +1h", []string{request("GET /o", "", signed, "X-Amz-Date: 20260101T010000Z")}, []string{get}},
		{"has been stored", failing, []string{create, create}, []string{put, put}},
		{"5xx for a write", failing, []string{put, request("DELETE /blob", "")}, []string{put, request("GET /blob", "")}},
		{"metadata", "", []string{counted("a", "1"), load, counted("a", "2")}, []string{counted("a", "1"), load, counted("b", "2")}},
		{"255 bytes", "", []string{upload(strings.Repeat("a", 256))}, []string{upload(strings.Repeat("a", 255) + "/b")}},
		{"name of a key", "", []string{upload("20260101-000001"), upload("20260101-000002")},
			[]string{upload("20260101-000001.a"), upload("20260101-000002.b")}},
		{"has taken effect", failing, []string{post, request("POST /o", "b")}, []string{post}},
		{"repeated idempotency key", failing, []string{keyed, keyed}, []string{keyed}},
	} {
		t.Run(c.want, func(t *testing.T) {
			wiretest.RequireListed(t, c.want, withoutPuts(without4xx(run(c.schedule, c.steps))))
			wiretest.RequireListed(t, "", withoutPuts(without4xx(run(c.schedule, c.control))))
		})
	}
}

func TestOtherStatusesOfSuccessAreListed(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]bool{"Accept: */*": true, signed: false} {
		job := recipe.Job{Work: func(p *guesttest.Process) { p.Exchange(host, request("PUT /o", "a", header)) }}
		_, text := wiretest.Result(t, wiretest.Target(job.Run))
		require.Equal(t, want, strings.Contains(text, "201, 202 or 204"), text)
		require.Equal(t, want, strings.Contains(text, "redirect"), text)
	}
}

func TestFailedPostThatAnotherCopyRepeatsIsAnAssumption(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"Accept: */*": `5xx and a POST[^.]*server error`, "Idempotency-Key: 7": `5xx and half-done[^.]*server error`,
	} {
		wiretest.RequireResult(t, want, wiretest.Target(recipe.Job{Work: func(p *guesttest.Process) {
			if p.Redis("SADD", "paid", 7) == "1" && strings.HasPrefix(p.Exchange(host, request("POST /o", "a", header)), "HTTP/1.1 5") {
				p.Redis("SREM", "paid", 7)
			}
		}}.Run))
	}
}

func TestUndoOnAnotherServerIsAnAssumption(t *testing.T) {
	t.Parallel()
	for reaction, listed := range map[[2]string]bool{{"INCR", "stock"}: true, {"INCR", "refunds"}: true, {"GET", "stock"}: false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			p.Redis("DECR", "stock")
			if strings.HasPrefix(p.Exchange(host, request("PUT /b/o", "a", signed)), "HTTP/1.1 5") {
				p.Redis(reaction[0], reaction[1])
			}
		}))
		require.Equal(t, listed, strings.Contains(text, "a write that gets a 5xx has had no effect"), text)
	}
}

func TestMetadataThatIsOverwrittenUnseenIsListed(t *testing.T) {
	t.Parallel()
	for header, listed := range map[string]bool{"X-Amz-Meta-N: 1": true, "Content-Type: text/plain": false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			p.Exchange(host, request("GET /b/o", "", signed))
			p.Exchange(host, request("PUT /b/o", "a", signed, header))
		}))
		require.Equal(t, listed, strings.Contains(text, "an update of metadata may be lost"), text)
	}
}

func TestGetAfterACheckMayHaveSideEffects(t *testing.T) {
	t.Parallel()
	for first, listed := range map[string]bool{"GET": true, "INCR": false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			p.Redis(first, "sent")
			p.Exchange(host, request("GET /send", ""))
			p.Redis("INCR", "sent")
		}))
		require.Equal(t, listed, strings.Contains(text, "side effects of a GET"), text)
	}
}

func TestObjectThatServesAsAnInnerLockIsNamed(t *testing.T) {
	for condition, named := range map[string]bool{"If-None-Match: *": true, "Accept: */*": false} {
		_, text := wiretest.Result(t, wiretest.Target(recipe.Job{Work: func(p *guesttest.Process) {
			for _, method := range []string{"PUT /o HTTP/1.1\r\n" + condition, "DELETE /o HTTP/1.1"} {
				conn := wiretest.Dial(p, "api:80")
				if _, err := io.WriteString(conn, method+"\r\nHost: api\r\nContent-Length: 0\r\n\r\n"); err != nil {
					return
				}
				if _, err := conn.Read(make([]byte, 1000)); err != nil {
					return
				}
				p.Sleep(time.Second)
			}
		}}.Run))
		require.Equal(t, named, strings.Contains(text, "no data serves as a lock"), text)
	}
}

func TestCheckOfAnotherPathIsAnAssumption(t *testing.T) {
	t.Parallel()
	for checked, listed := range map[string]bool{host: true, "other.example:80": false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			p.Exchange(checked, request("GET /orders/7", ""))
			recipe.Job{Work: func(p *guesttest.Process) { p.Exchange(host, request("POST /orders/7/pay", "")) }}.Run(p)
		}))
		const claim = "only its own path and an outdated read does no harm) by: concurrent"
		require.Equal(t, listed, strings.Contains(text, claim), text)
		require.Equal(t, listed, strings.Contains(text, "only its own path"), text)
	}
}

func TestS3ObjectUnderTwoAddressesIsListed(t *testing.T) {
	t.Parallel()
	for bucket, listed := range map[string]bool{"b": true, "other": false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			p.Exchange("s3.example:80", request("GET /b/o", "", signed))
			p.Exchange(bucket+".s3.example:80", request("PUT /o", "a", signed))
		}))
		require.Equal(t, listed, strings.Contains(text, "under several addresses"), text)
	}
}

func TestS3KeepsStandardHeaders(t *testing.T) {
	t.Parallel()
	const expires = "Expires: Fri, 02 Jan 2026 00:00:00 GMT"
	upload := request("PUT /b/o", "a", signed, expires, "Content-Encoding: gzip,aws-chunked", "Accept: */*")
	got := answers(t, resource.Unchecked, upload, request("GET /b/o", "", signed))[1]
	require.Contains(t, got, expires)
	require.Contains(t, got, "Content-Encoding: gzip\r\n")
	require.NotContains(t, got, "Accept")
}

func TestPlainHostSendsLastModified(t *testing.T) {
	t.Parallel()
	var got []string
	program := func(p *guesttest.Process) {
		got = []string{p.Exchange(host, request("GET /o", "")), p.Exchange(host, request("PUT /o", "a")), p.Exchange(host, request("GET /o", ""))}
	}
	learned := learnedOptions(simulate(t, resource.Unchecked, program))
	require.NotContains(t, got[2], "Last-Modified", "a saved run of an earlier release has none")
	simulate(t, resource.Unchecked, program, learned...)
	require.NotContains(t, got[0], "Last-Modified")
	require.Contains(t, got[2], "Last-Modified: Thu, 01 Jan 2026 00:00:00 GMT")
	require.Contains(t, got[2], "Date: Thu, 01 Jan 2026 00:00:00 GMT")
}

func learnedOptions(log *evidence.Log) (options []string) {
	for _, readings := range log.LearnedOptions {
		options = append(options, readings[0].Option)
	}
	return options
}

// without4xx drops the omission that comes with any injected error.
func without4xx(log *evidence.Log) *evidence.Log {
	log.Omissions = slices.DeleteFunc(log.Omissions, func(o evidence.Omission) bool { return strings.Contains(o.What, "4xx") })
	return log
}
