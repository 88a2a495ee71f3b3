package resource

import (
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// This file checks a call against declared.go.

// checkInput is for a call that is served, and has its request.
func (c *conn) checkInput(x *call) {
	use := declared.Use{Client: c.client, Request: x.request}
	declared.CheckIDs(c.server.World(), use, true, strconv.FormatInt(x.write.Token, 10))
	declared.CheckIDs(c.server.World(), use, false, append(x.userMetadata(), x.write.Value)...)
	if x.hasOptions {
		behaviours.Check(use, setOption)
	}
	if x.http == nil {
		behaviours.CheckIf(c.state.redisKeys.Differs(c.host, x.redisKey), use, severalKeys)
		return
	}
	methods.Check(use, x.http.Method)
	c.checkPort(x, use)
	behaviours.CheckIf(!x.readOnly && kubernetesPath.MatchString(x.http.URL.Path), use, kubernetesAPI)
	behaviours.CheckIf(!x.readOnly && x.hasOtherTags(), use, tagList)
	behaviours.CheckIf(!x.readOnly && (x.write.IfMatch != "" || x.write.IfNoneMatch) && isForGoogleStorage(x.http), use, tagInGoogle)
	behaviours.CheckIf(x.hasImpossibleTag(), use, impossibleTag)
	behaviours.CheckIf(x.readOnly && x.write.Value != "", use, readWithBody)
	if x.write.Strict {
		checkHeaders(s3Headers, use, withQuery(x.http))
		// The SDKs ask with every GET, to check the body.
		behaviours.CheckIf(x.http.Method == http.MethodHead && x.asksForChecksum(), use, storedChecksum)
		behaviours.CheckIf(!isForObject(x.http), use, otherInS3)
		c.checkUpload(x, use)
		behaviours.CheckIf(x.write.Delete && x.write.IfMatch != "" && !amazonEndpoint.MatchString(c.host), use, ignoredInDelete)
		hasCondition := x.write.IfMatch != "" || x.write.IfNoneMatch
		behaviours.CheckIf(x.http.Method == http.MethodPut && hasCondition && !amazonEndpoint.MatchString(c.host), use, ignoredInPut)
		behaviours.CheckIf(c.state.endpoints.Differs(bucketAndKey(c.host, x.http.URL.Path), c.host), use, aliasInS3)
		return
	}
	checkHeaders(headers, use, x.http.Header)
	if x.idempotencyKey != "" && !x.readOnly {
		behaviours.CheckIf(c.state.idempotent.Differs(c.host+" "+x.idempotencyKey, x.text+" "+x.write.Value), use, reusedKey)
		isLate := c.ageOfKey(x, c.client.Process().Name()) >= keyRetention && x.http.Method == http.MethodPost
		behaviours.CheckIf(isLate, use, lateRepeat)
		behaviours.CheckIf(c.ageOfKey(x, "") >= keyRetention && !isLate, use, expiredKey)
	}
	path, query := c.host+x.http.URL.Path, x.http.URL.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		mayName := x.readOnly || c.state.readWith[argument{path, name, query.Get(name)}] || c.client.Option(namingOption(path, name))
		name = parameters.WithValue(name, query.Get(name))
		parameters.CheckIf(!mayName || parameters.Support(name) == declared.Untested, use, name)
	}
}

// amazonEndpoint is stricter than [amazonHost]: it leaves out a load balancer in AWS, behind which any store may run.
var amazonEndpoint = regexp.MustCompile(`(^|\.)s3[\w-]*(\.dualstack)?(\.[a-z]+(-[a-z]+)+-\d+)?(\.vpce)?\.amazonaws\.com(\.cn)?$`)

var googleStorageHost = regexp.MustCompile(`(^|\.)storage\.([\w.-]+\.)?googleapis\.com(:\d+)?$`)

// isForGoogleStorage goes by the endpoint, or by the prefix that Google's signatures and HMAC keys have.
func isForGoogleStorage(r *http.Request) bool {
	signature := r.Header.Get("Authorization")
	return googleStorageHost.MatchString(r.Host) || strings.HasPrefix(signature, "GOOG") || strings.Contains(signature, "Credential=GOOG")
}

// kubernetesPath matches the objects of Kubernetes in which programs keep locks and data.
var kubernetesPath = regexp.MustCompile(`^/(api/v1/namespaces/[^/]+/(configmaps|secrets|endpoints)|apis/[^/]+/v\w+/namespaces/)`)

func (c *conn) checkPort(x *call, use declared.Use) {
	if c.client.Role() != protocol.Subject {
		return
	}
	port := c.port
	if port == "443" { // It is the same server, with TLS.
		port = "80"
	}
	c.state.lastPorts[access{x.write.Object, x.readOnly}] = port
	other, known := c.state.lastPorts[access{x.write.Object, !x.readOnly}]
	behaviours.CheckIf(known && other != port, use, splitObject)
	behaviours.CheckIf(c.state.ports.Differs(x.write.Object, port), use, severalPorts)
}

// keyRetention is how long Stripe promises to keep an idempotency key.
const keyRetention = 24 * time.Hour

// ageOfKey notes the idempotency key of a call, and returns the time since its first use by a client, or by any for "".
func (c *conn) ageOfKey(x *call, client string) time.Duration {
	key, now := reader{client, c.host + " " + x.idempotencyKey}, c.server.World().Now()
	if _, known := c.state.keyedAt[key]; !known {
		c.state.keyedAt[key] = now
	}
	return now - c.state.keyedAt[key]
}

// checkRetry marks a POST that repeats a failed one, unless the receiver can tell. An injected error has no effect
// on the store. But a real 500 may follow one, so --once counts the repeat, unless the program has asked the host in between.
func (c *conn) checkRetry(x *call, rejected bool) {
	if x.http == nil || x.http.Method != http.MethodPost || x.condition() != "" {
		return
	}
	id := reader{x.request.Client, x.write.Object}
	if failed := c.state.failedPosts[id]; failed != nil && failed.write.Value == x.write.Value {
		isRecognized := x.idempotencyKey != "" && x.idempotencyKey == failed.idempotencyKey
		asks := func(r *evidence.Request) bool {
			return r.Client == id.client && r.Server == x.request.Server && failed.request.Sent.Before(r.Sent) && r.Has(evidence.Read)
		}
		if !isRecognized && failed.request.Reply == internalError && !slices.ContainsFunc(c.client.Log().Requests, asks) {
			x.request.Duplicates = failed.request
		}
	}
	delete(c.state.failedPosts, id)
	if rejected {
		c.state.failedPosts[id] = x
	}
}

func checkHeaders(list *declared.List, use declared.Use, header http.Header) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if name == "If-Unmodified-Since" && header.Get("If-Match") != "" { // A server ignores it then: RFC 9110, 13.1.4.
			continue
		}
		list.Check(use, list.WithValue(name, header.Get(name)))
	}
}

// hasOtherTags reports whether the conditions of a request say more than its write does.
func (x *call) hasOtherTags() bool {
	header := x.http.Header
	return strings.Contains(x.write.IfMatch, `"`) || len(header.Values("If-Match")) > 1 ||
		header.Get("If-None-Match") != "" && (!x.write.IfNoneMatch || x.write.Strict && x.write.Delete)
}

// hasImpossibleTag reports whether a tag means something else once the store has removed its quotes.
func (x *call) hasImpossibleTag() bool {
	header := x.http.Header
	return slices.Contains([]string{`""`, `"*"`}, header.Get("If-Match")) || x.readOnly && header.Get("If-None-Match") == `"*"`
}

// checkUpload reports a PUT to S3 that a real server may not store as it is.
func (c *conn) checkUpload(x *call, use declared.Use) {
	const longestKey, longestSegment, largestMetadata, storageClass = 1024, 255, 2048, "X-Amz-Storage-Class"
	if x.http.Method != http.MethodPut {
		return
	}
	behaviours.CheckIf(x.hasWrongChecksum(), use, wrongDigest)
	behaviours.CheckIf(x.http.ContentLength < 0 && x.http.Header.Get("X-Amz-Decoded-Content-Length") == "", use, unsizedInS3)
	_, key := splitPath(bucketAndKey(c.host, x.http.URL.Path))
	behaviours.CheckIf(len(key) > longestKey, use, longKey)
	hasLongSegment := slices.ContainsFunc(strings.Split(key, "/"), func(segment string) bool { return len(segment) > longestSegment })
	behaviours.CheckIf(hasLongSegment && len(key) <= longestKey && !amazonEndpoint.MatchString(c.host), use, longSegment)
	isOdd := func(segment string) bool { return segment == "" || segment == "." || segment == ".." }
	hasOddSegment := key != "" && slices.ContainsFunc(strings.Split(strings.TrimSuffix(key, "/"), "/"), isOdd)
	behaviours.CheckIf(hasOddSegment && !amazonEndpoint.MatchString(c.host), use, oddSegment)
	isFolder := strings.HasSuffix(x.http.URL.Path, "/")
	behaviours.CheckIf(isFolder && x.write.Value != "" && !amazonEndpoint.MatchString(c.host), use, folderKey)
	behaviours.CheckIf(!isFolder && !amazonEndpoint.MatchString(c.host) && key != "" && c.nests(x.write.Object), use, nestedKey)
	size := 0
	for name, values := range x.http.Header { // The order cannot show.
		if strings.HasPrefix(name, "X-Amz-Meta-") {
			behaviours.CheckIf(len(values) > 1 || values[0] == "", use, oddMetadata)
			behaviours.CheckIf(strings.ContainsFunc(values[0], func(r rune) bool { return r > unicode.MaxASCII }), use, encodedMetadata)
			size += len(name) + len(strings.Join(values, ",")) // The stricter reading of the limit counts the prefix too.
		}
	}
	behaviours.CheckIf(size > largestMetadata, use, largeMetadata)
	header := withQuery(x.http)
	behaviours.CheckIf(!areValidTags(header.Get("X-Amz-Tagging")), use, invalidTags)
	class := header.Get(storageClass)
	isCommon := slices.Contains([]string{"", "STANDARD", "REDUCED_REDUNDANCY"}, class)
	hasOwnEntry := s3Headers.Support(s3Headers.WithValue(storageClass, class)) != declared.Harmless
	behaviours.CheckIf(!isCommon && !hasOwnEntry && !amazonEndpoint.MatchString(c.host), use, foreignClass)
}

// userMetadata returns the values that an upload to S3 stores beside its body.
func (x *call) userMetadata() (values []string) {
	if !x.write.Strict {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(x.http.Header)) {
		if strings.HasPrefix(name, "X-Amz-Meta-") {
			values = append(values, x.http.Header[name]...)
		}
	}
	return values
}

// These match what S3 allows in the tags of an object.
var (
	tagKey   = regexp.MustCompile(`^[\pL\pZ\pN_.:/=+@-]{1,128}$`)
	tagValue = regexp.MustCompile(`^[\pL\pZ\pN_.:/=+@-]{0,256}$`)
)

func areValidTags(query string) bool {
	const mostTags = 10
	tags, err := url.ParseQuery(query)
	for key, values := range tags { // The order cannot show.
		if len(values) > 1 || !tagKey.MatchString(key) || !tagValue.MatchString(values[0]) {
			return false
		}
	}
	return err == nil && len(tags) <= mostTags
}

// checkNewName is for a call that has created an object.
func (c *conn) checkNewName(x *call) {
	if c.client.Role() == protocol.Subject {
		now := time.Unix(0, int64(protocol.Epoch+c.client.Process().Machine().Read(clock.Wall)))
		declared.CheckNewName(c.server.World(), declared.Use{Client: c.client, Request: x.request}, x.write.Object, now)
	}
}

// checkMissing is for a call that the server has just handled without a change.
func (c *conn) checkMissing(x *call) {
	isMissing := x.write.Strict && x.write.IfMatch != "" && c.logOf(x).value == nil
	use := declared.Use{Client: c.client, Request: x.request}
	behaviours.CheckIf(isMissing, use, missingInS3)
	behaviours.CheckIf(isMissing && x.http.Method == http.MethodPut && !amazonEndpoint.MatchString(c.host), use, revivedInS3)
}

// isForObject reports whether a request to S3 without a query is one that an object can answer.
func isForObject(r *http.Request) bool {
	isBucket := r.URL.Path == "/" || strings.HasPrefix(r.Host, "s3.") && !strings.Contains(strings.Trim(r.URL.Path, "/"), "/")
	return r.Method != http.MethodPost && r.Method != http.MethodPatch && (r.Method != http.MethodGet || !isBucket)
}

// admitToS3 reports whether a request is for one whole object. If not, it names what else that asks for.
func (c *conn) admitToS3(r *http.Request) bool {
	use := declared.Use{Client: c.client, Caller: c.caller, Need: guest.Need{Name: c.host}}
	if names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.URL.Query())), isS3Noise); len(names) > 0 {
		return s3Queries.Check(use, r.Method+" ?"+strings.Join(names, "&"))
	}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if r.Header.Get(name) != "" && s3Headers.Support(name) == declared.Refused {
			return s3Headers.Check(use, name)
		}
	}
	if tag := r.Header.Get("If-None-Match"); r.Method == http.MethodPut && tag != "" && tag != anyVersion {
		return behaviours.Check(use, tagInS3)
	}
	return true
}

// layout holds the keys that a run has uploaded, and the folders that those are in.
type layout struct{ keys, folders map[string]bool }

// nests notes an upload, and reports whether its key is above or below an earlier one.
func (c *conn) nests(key string) bool {
	l := sim.PerRun[layout](c.server.World())
	if l.keys == nil {
		l.keys, l.folders = map[string]bool{}, map[string]bool{}
	}
	l.keys[key] = true
	nests := l.folders[key]
	for i := range key {
		if key[i] == '/' {
			l.folders[key[:i]], nests = true, nests || l.keys[key[:i]]
		}
	}
	return nests
}
