package resource_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
	"locksim/models/resource"
)

// inS3 sends a signed request, and returns the status, the head and the body of its response. The status is 0 without one.
func inS3(p *guesttest.Process, line, body string, headers ...string) (status int, head, content string) {
	head, content, _ = strings.Cut(p.Exchange(host, request(line, body, append(headers, signed)...)), "\r\n\r\n")
	if fields := strings.Fields(head); len(fields) > 1 {
		status, _ = strconv.Atoi(fields[1])
	}
	return status, head, content
}

func locked(work guesttest.Program) guesttest.Program { return recipe.Job{Work: work}.Run }

func TestMetadataBeyondTheLimitIsUntested(t *testing.T) {
	t.Parallel()
	const names = len("X-Amz-Meta-A" + "X-Amz-Meta-B")
	for size, want := range map[int]string{2048: "", 2049: "2 KB"} {
		wiretest.RequireListed(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			inS3(p, "PUT /b/o", "a", "X-Amz-Meta-A: "+strings.Repeat("a", 1000), "X-Amz-Meta-B: "+strings.Repeat("b", size-1000-names))
		}))
	}
}

// By "Working with object metadata", Amazon encodes such a value before it returns it.
func TestMetadataThatIsNotASCIIIsUntested(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{"Mueller.csv": "", "Müller.csv": "not ASCII"} {
		wiretest.RequireUntested(t, want, simulate(t, resource.Unchecked, func(p *guesttest.Process) {
			inS3(p, "PUT /b/o", "a", "X-Amz-Meta-Batch: "+value)
		}))
	}
}

func TestGrowingMetadataIsAnAssumption(t *testing.T) {
	t.Parallel()
	for _, appends := range []bool{true, false} {
		_, text := wiretest.Result(t, wiretest.Target(locked(func(p *guesttest.Process) {
			_, head, _ := inS3(p, "HEAD /b/o", "")
			_, jobs, _ := strings.Cut(head, "x-amz-meta-jobs: ")
			if jobs, _, _ = strings.Cut(jobs, "\r\n"); !appends {
				jobs = ""
			}
			inS3(p, "PUT /b/o", p.Name(), fmt.Sprintf("X-Amz-Meta-Jobs: %s,%s", jobs, p.Name()))
		})))
		require.Equal(t, appends, strings.Contains(text, "no value outgrows the server's limit"), text)
	}
}

func TestConditionalDeleteOutsideAmazonIsAnAssumption(t *testing.T) {
	t.Parallel()
	release := func(endpoint, method string, headers ...string) guesttest.Program {
		return func(p *guesttest.Process) {
			p.Exchange(endpoint+":80", request("PUT /b/o", "a", signed, "If-None-Match: *"))
			p.Exchange(endpoint+":80", request(method+" /b/o", "", append(headers, signed)...))
		}
	}
	const ifOwn, listed = "If-Match: " + tagOfA, "If-Match on a DELETE"
	for endpoint, want := range map[string]string{
		"minio": listed, "s3.example": listed, "s3-gateway-1.us-east-1.elb.amazonaws.com": listed, "s3.amazonaws.com.example": listed,
		"s3.amazonaws.com": "", "b.s3.eu-west-1.amazonaws.com": "", "b.s3-fips.dualstack.us-gov-west-1.amazonaws.com": "",
		"b--x-s3.s3express-usw2-az1.us-west-2.amazonaws.com": "", "s3.cn-north-1.amazonaws.com.cn": "",
	} {
		wiretest.RequireListed(t, want, simulate(t, resource.Unchecked, release(endpoint, "DELETE", ifOwn)))
	}
	wiretest.RequireListed(t, conditionalPut, simulateWhole(t, resource.Unchecked, release("garage", "PUT", ifOwn)))
	wiretest.RequireListed(t, "", simulateWhole(t, resource.Unchecked, release("s3.amazonaws.com", "PUT", ifOwn)))
	wiretest.RequireListed(t, "", simulate(t, resource.Unchecked, release("minio", "DELETE")))
}
