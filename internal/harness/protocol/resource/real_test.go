package resource_test

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/models/resource"
)

var (
	realServer = flag.String("s3", "", "the address of an S3-compatible server that lets anyone write to its empty bucket /bucket")
	seed       = flag.Uint64("seed", 1, "the seed of the requests")
	count      = flag.Int("requests", 500, "their number")
)

// randomRequest returns a read, write or delete of one of two objects, often with a condition. There are few values, so that tags match.
func randomRequest(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	value := func() string { return pick("a", "b", "") }
	tag := strconv.Quote(resource.Tag(value()))
	line := pick("GET", "HEAD", "PUT", "PUT", "DELETE") + " /bucket/" + pick("x", "folder/y")
	switch strings.Fields(line)[0] {
	case "PUT":
		return request(line, value(), pick("Accept: */*", "If-None-Match: *", "If-Match: *", "If-Match: "+tag),
			"X-Amz-Meta-Owner: "+pick("c1", "c2"))
	case "DELETE":
		return request(line, "", pick("Accept: */*", "If-Match: *", "If-Match: "+tag))
	}
	return request(line, "", pick("Accept: */*", "If-Match: "+tag, "If-None-Match: "+tag))
}

var errorCode = regexp.MustCompile(`<Code>\w+</Code>`)

// gist returns what a client of S3 takes from a response.
func gist(t *testing.T, from *bufio.Reader, to string) string {
	response, body := parse(t, from, to)
	switch response.StatusCode {
	case http.StatusOK:
		return fmt.Sprintf("200 %s %q %s", response.Header.Get("ETag"), body, response.Header.Get("X-Amz-Meta-Owner"))
	case http.StatusNotModified:
		return "304 " + response.Header.Get("ETag")
	}
	return fmt.Sprint(response.StatusCode, " ", errorCode.FindString(body))
}

func TestSameAnswersAsARealServer(t *testing.T) {
	if *realServer == "" {
		t.Skip("it needs -s3; run .ci/steps/objects")
	}
	random := rand.New(rand.NewPCG(*seed, 0))
	var requests, withSignature []string
	for range *count {
		r := randomRequest(random)
		requests, withSignature = append(requests, r), append(withSignature, strings.Replace(r, "\r\n", "\r\n"+signed+"\r\n", 1))
	}
	conn, err := net.Dial("tcp", *realServer)
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	replies, seen := bufio.NewReader(conn), map[string]bool{}
	for i, simulated := range answers(t, resource.Unchecked, withSignature...) {
		_, err := conn.Write([]byte(requests[i]))
		require.NoError(t, err)
		want, got := gist(t, replies, requests[i]), gist(t, bufio.NewReader(strings.NewReader(simulated)), requests[i])
		seen[want[:3]] = true
		// For If-Match on an object that does not exist, Amazon documents 404, and SeaweedFS answers 412.
		if strings.Contains(requests[i], "\nIf-Match") && strings.HasPrefix(got, "404") {
			want = strings.NewReplacer("412", "404", "PreconditionFailed", "NoSuchKey").Replace(want)
		}
		require.Equal(t, want, got, "seed %d, request %d: %s", *seed, i, requests[i])
	}
	require.Len(t, seen, 5, "want 200, 204, 304, 404 and 412")
}

// parse returns the response to a request, with its body.
func parse(t *testing.T, from *bufio.Reader, to string) (*http.Response, string) {
	response, err := http.ReadResponse(from, &http.Request{Method: strings.Fields(to)[0]})
	require.NoError(t, err, to)
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err, to)
	return response, string(body)
}
