package resource

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/declared"
)

// This file checks a call against declared.go.

// checkInput is for a call that is served, and has its request.
func (c *conn) checkInput(x *call) {
	use := declared.Use{Client: c.client, Request: x.request}
	declared.CheckIDs(c.server.World(), use, true, strconv.FormatInt(x.write.Token, 10))
	declared.CheckIDs(c.server.World(), use, false, x.write.Value)
	if x.hasOptions {
		behaviours.Check(use, setOption)
	}
	if x.http == nil {
		behaviours.CheckIf(c.state.redisKeys.Differs(c.host, x.redisKey), use, severalKeys)
		return
	}
	methods.Check(use, x.http.Method)
	behaviours.CheckIf(!x.readOnly && x.hasOtherTags(), use, tagList)
	behaviours.CheckIf(x.readOnly && x.write.Value != "", use, readWithBody)
	if x.write.Strict {
		checkHeaders(s3Headers, use, x.http.Header)
		behaviours.CheckIf(!isForObject(x.http), use, otherInS3)
		return
	}
	checkHeaders(headers, use, x.http.Header)
	if x.idempotencyKey != "" && !x.readOnly {
		behaviours.CheckIf(c.state.idempotent.Differs(c.host+" "+x.idempotencyKey, x.text+" "+x.write.Value), use, reusedKey)
	}
	path, query := c.host+x.http.URL.Path, x.http.URL.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		mayName := x.readOnly || c.state.readWith[argument{path, name, query.Get(name)}] || c.client.Option(namingOption(path, name))
		name = parameters.WithValue(name, query.Get(name))
		parameters.CheckIf(!mayName || parameters.Support(name) == declared.Untested, use, name)
	}
}

func checkHeaders(list *declared.List, use declared.Use, header http.Header) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		list.Check(use, list.WithValue(name, header.Get(name)))
	}
}

// hasOtherTags reports whether the conditions of a request say more than its write does.
func (x *call) hasOtherTags() bool {
	header := x.http.Header
	return strings.Contains(x.write.IfMatch, `"`) || len(header.Values("If-Match")) > 1 ||
		header.Get("If-None-Match") != "" && (!x.write.IfNoneMatch || x.write.Strict && x.write.Delete)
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
