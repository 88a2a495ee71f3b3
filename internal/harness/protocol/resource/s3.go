package resource

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
)

// A request that is signed for S3 gets what S3 adds to HTTP: its conditions always count, an object keeps its
// metadata, and an error has a code in XML. Operations on anything but a whole object are not simulated.

// isForS3 reports whether the scope of a request's signature names S3, or it has S3's own form of version 2, with which boto3
// presigns by default. The other services of AWS name that version in a parameter.
func isForS3(r *http.Request) bool {
	header, query := r.Header.Get("Authorization"), r.URL.Query()
	return strings.Contains(header+query.Get("X-Amz-Credential"), "/s3/aws4_request") || strings.HasPrefix(header, "AWS ") ||
		query.Has("AWSAccessKeyId") && query.Has("Expires") && !query.Has("SignatureVersion")
}

// isS3Noise reports whether a query parameter leaves the operation as it is.
func isS3Noise(name string) bool {
	signs := slices.Contains([]string{"Algorithm", "Content-Sha256", "Credential", "Expires", "Signature", "SignedHeaders"},
		strings.TrimPrefix(name, "X-Amz-"))
	signsInVersion2 := slices.Contains([]string{"AWSAccessKeyId", "Expires", "Signature", "content-type", "x-amz-security-token"}, name)
	return name == "x-id" || signsInVersion2 || strings.HasPrefix(name, "X-Amz-") && (signs || isServed(name))
}

// withQuery returns the headers of a request to S3, with those that a presigned URL has in its query.
func withQuery(r *http.Request) http.Header {
	header := r.Header.Clone()
	for name, values := range r.URL.Query() {
		if strings.HasPrefix(name, "X-Amz-") && isServed(name) {
			header[http.CanonicalHeaderKey(name)] = values
		}
	}
	return header
}

// isServed reports whether a header for S3 leaves a request as it is, whatever the result says about it.
func isServed(header string) bool {
	support := s3Headers.Support(header)
	return support == declared.Harmless || support == declared.Listed
}

const (
	encryption = "X-Amz-Server-Side-Encryption"
	kms        = "aws:kms"
	// customerKey has the key of SSE-C, which S3 does not store.
	customerKey = encryption + "-Customer-Key"
)

// keyStatus returns the error for a read that lacks the key of SSE-C with which its object was stored, or else 0.
func (c *conn) keyStatus(x *call) int {
	log := c.logOf(x)
	if x.http == nil || log.stored == nil || log.value == nil || c.state.plain[x.write.Object] {
		return 0
	}
	switch want, got := log.stored.http.Header.Get(customerKey), x.http.Header.Get(customerKey); {
	case want == got:
		return 0
	case want == "":
		behaviours.Check(declared.Use{Client: c.client, Request: x.request}, needlessKey)
		return 0
	case got == "":
		return http.StatusBadRequest
	}
	return http.StatusForbidden
}

// adaptToS3 completes a call that is signed for S3.
func (c *conn) adaptToS3(x *call) *call {
	protocol.Refines(c.client, storedChecksums)
	if protocol.Refines(c.client, exactReplies) {
		x.receipt = c.newReceipt(x)
	}
	if !c.admitToS3(x.http) {
		x.write.Object, x.format = "", func(any) string { return x.httpResponse(refusal{http.StatusNotImplemented}) }
		return x
	}
	x.write.Strict = true
	if strings.HasPrefix(x.http.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") { // The body has chunks of its own, with checksums.
		if err := x.decodeChunks(); err != nil {
			return c.fail("a malformed upload to S3 (" + err.Error() + ")")
		}
	}
	return x
}

var storedHeaders = []string{"Cache-Control", "Content-Disposition", "Content-Language", "Content-Type", "Expires"}

// lastModified returns the header that dates a write which has just taken effect.
func (c *conn) lastModified() http.Header {
	at := c.server.Now(clock.Wall)
	if c.client.Option(protocol.DistinctDates) {
		at = max(at, c.state.lastDate+time.Second)
		c.state.lastDate = at
	}
	return http.Header{"Last-Modified": {httpDate(at)}}
}

// date keeps up with the dates of the objects, which may be ahead under [protocol.DistinctDates].
func (c *conn) date() string { return httpDate(max(c.server.Now(clock.Wall), c.state.lastDate)) }

func httpDate(wall time.Duration) string {
	return time.Unix(0, int64(protocol.Epoch+wall)).UTC().Format(http.TimeFormat)
}

// s3Metadata returns the headers that S3 returns with the object that a call has just written.
func (c *conn) s3Metadata(x *call) http.Header {
	metadata := c.lastModified()
	for name, values := range x.http.Header {
		if lower := strings.ToLower(name); strings.HasPrefix(lower, "x-amz-meta-") { // S3 stores these names in lower case.
			metadata[lower] = values
		} else if slices.Contains(storedHeaders, name) {
			metadata[name] = values
		}
	}
	// The chunks belong to the upload, not to the object.
	encoding := strings.Trim(strings.ReplaceAll(x.http.Header.Get("Content-Encoding"), "aws-chunked", ""), ", ")
	if encoding != "" {
		metadata.Set("Content-Encoding", encoding)
	}
	return metadata
}

// storeMetadata is for a write to S3 that has taken effect.
func (c *conn) storeMetadata(x *call) {
	object, metadata := x.write.Object, c.s3Metadata(x)
	before, after := maps.Clone(c.state.metadata[object]), maps.Clone(metadata)
	before.Del("Last-Modified")
	after.Del("Last-Modified")
	log := c.logOf(x)
	if last := log.stored; last != nil && !last.write.Delete && !x.write.Delete && last.write.Value == x.write.Value {
		isUpdate := c.client.Role() == protocol.Subject && (x.write.IfMatch != "" || c.hasRead(x.request.Client, object, nil))
		differs := !maps.EqualFunc(before, after, slices.Equal)
		behaviours.CheckIf(isUpdate && differs, declared.Use{Client: c.client, Request: x.request}, onlyMetadata)
	}
	behaviours.CheckIf(c.replacesUnseenMetadata(x), declared.Use{Client: c.client, Request: x.request}, lostMetadata)
	change := raftconn.Write{Key: keyOf(object), Before: userMetadata(before), After: userMetadata(after)}
	behaviours.CheckIf(raftconn.KeepsGrowing(c.client, change), declared.Use{Client: c.client, Request: x.request}, growingMetadata)
	c.state.metadata[object], log.stored = metadata, x
}

// userMetadata returns the names and values that a program has chosen, out of a result of [conn.s3Metadata].
func userMetadata(metadata http.Header) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(metadata)) {
		if strings.HasPrefix(name, "x-amz-meta-") {
			text.WriteString(name + " " + strings.Join(metadata[name], ",") + "\n")
		}
	}
	return text.String()
}

// replacesUnseenMetadata reports whether a rival has stored user metadata between a client's read and its write.
// Under a lock, that is already judged as a stale write.
func (c *conn) replacesUnseenMetadata(x *call) bool {
	r, object, last := x.request, x.write.Object, c.logOf(x).stored
	if last == nil || last.request.Client == r.Client || r.Hold != nil || x.write.Delete {
		return false
	}
	if userMetadata(c.state.metadata[object]) == "" {
		return false
	}
	for _, q := range slices.Backward(c.client.Log().Requests) {
		if q.Client == r.Client && q.HasOn(func(key string) bool { return key == keyOf(object) }, evidence.Read) {
			return q.Executed.Before(last.request.Executed)
		}
	}
	return false
}

// virtualHost matches an endpoint that begins with the name of a bucket.
var virtualHost = regexp.MustCompile(`^(.+)\.s3[.-]`)

// bucketAndKey names an object in the same way for each endpoint and addressing style.
func bucketAndKey(host, path string) string {
	if match := virtualHost.FindStringSubmatch(host); match != nil {
		return "/" + match[1] + path
	}
	return path
}

// splitPath takes a result of [bucketAndKey] apart.
func splitPath(path string) (bucket, key string) {
	bucket, key, _ = strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return bucket, key
}
