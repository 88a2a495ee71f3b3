package kubernetes

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/pb"
)

// This file checks a request for a Lease against declared.go.

// schema gives the fields of generated.proto the names that they have in JSON.
var schema = pb.Schema{
	"envelope": {1: "typeMeta", 2: "Lease", 3: "contentEncoding", 4: "contentType"},
	"Lease":    {1: "metadata", 2: "spec"},
	"metadata": {1: "name", 2: "generateName", 3: "namespace", 4: "selfLink", 5: "uid", 6: "resourceVersion", 7: "generation",
		8: "creationTimestamp", 9: "deletionTimestamp", 10: "deletionGracePeriodSeconds", 11: "labels", 12: "annotations",
		13: "ownerReferences", 14: "finalizers", 17: "managedFields"},
	"spec": {1: "holderIdentity", 2: "leaseDurationSeconds", 3: "acquireTime", 4: "renewTime", 5: "leaseTransitions", 6: "strategy",
		7: "preferredHolder"},
}

// checkInput is for a request that is served. Its Lease is nil for a get.
func (c *conn) checkInput(r *evidence.Request, request *http.Request, body []byte, l *lease) {
	use, query := declared.Use{Client: c.Client, Request: r}, request.URL.Query()
	parameters.Check(use, slices.Sorted(maps.Keys(query))...)
	headers.Check(use, slices.Sorted(maps.Keys(request.Header))...)
	_, err := time.ParseDuration(cmp.Or(query.Get("timeout"), "0"))
	values.CheckIf(err != nil, use, "timeout")
	accepted := cmp.Or(request.Header.Get("Accept"), jsonType)
	values.CheckIf(!servedType.MatchString(accepted) || strings.Contains(accepted, "as="), use, "Accept")
	if l == nil {
		return
	}
	values.CheckIf(!strings.HasPrefix(cmp.Or(request.Header.Get("Content-Type"), l.mediaType), l.mediaType), use, "Content-Type")
	for name, value := range l.labels {
		values.CheckIf(!isQualified(name) || value != "" && !label.MatchString(value), use, "metadata.labels")
	}
	for name := range l.annotations {
		values.CheckIf(!isQualified(strings.ToLower(name)), use, "metadata.annotations")
	}
	if envelope, isProtobuf := strings.CutPrefix(string(body), protobufMagic); isProtobuf {
		fields.Check(use, schema.Names("envelope", pb.Message(envelope))...)
		return
	}
	object := gjson.ParseBytes(body)
	fields.Check(use, namesIn(object, "")...)
	values.CheckIf(!slices.Contains([]string{"", "coordination.k8s.io/v1"}, object.Get("apiVersion").String()), use, "apiVersion")
	values.CheckIf(!slices.Contains([]string{"", "Lease"}, object.Get("kind").String()), use, "kind")
}

var (
	servedType = regexp.MustCompile(`application/(json|vnd\.kubernetes\.protobuf)|/\*`)
	// label matches the value of a label, and its name without the prefix.
	label = regexp.MustCompile(`^[[:alnum:]]([-\w.]{0,61}[[:alnum:]])?$`)
)

func isQualified(name string) bool {
	if prefix, rest, found := strings.Cut(name, "/"); found {
		return subdomain.MatchString(prefix) && label.MatchString(rest)
	}
	return label.MatchString(name)
}

// namesIn returns the fields that are set in a Lease in JSON.
func namesIn(object gjson.Result, prefix string) (names []string) {
	for name, value := range object.Map() {
		if prefix == "" && (name == "metadata" || name == "spec") {
			names = append(names, namesIn(value, name+".")...)
		} else if !slices.Contains([]string{"null", `""`, "[]", "{}"}, value.Raw) {
			names = append(names, prefix+name)
		}
	}
	slices.Sort(names)
	return names
}
