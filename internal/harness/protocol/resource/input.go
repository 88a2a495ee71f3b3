package resource

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/declared"
)

// This file checks a call against declared.go.

// checkInput is for a call that is served, and has its request.
func (c *conn) checkInput(x *call) {
	use := declared.Use{Client: c.client, Request: x.request}
	if x.hasOptions {
		behaviours.Check(use, setOption)
	}
	if x.http == nil {
		return
	}
	methods.Check(use, x.http.Method)
	header, query := x.http.Header, x.http.URL.Query()
	otherTags := strings.Contains(x.write.IfMatch, `"`) || header.Get("If-None-Match") != "" && !x.write.IfNoneMatch
	if otherTags && !x.readOnly {
		behaviours.Check(use, tagList)
	}
	if x.write.Strict {
		s3Headers.Check(use, slices.Sorted(maps.Keys(header))...)
		return
	}
	headers.Check(use, slices.Sorted(maps.Keys(header))...)
	for _, name := range slices.Sorted(maps.Keys(query)) {
		parameters.Check(use, parameters.WithValue(name, query.Get(name)))
	}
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
